public import Model

/// A known defect of released etcd versions.
public struct Advisory: Sendable, Equatable {
    public enum Severity: Int, Sendable, Comparable, CaseIterable {
        /// It rarely matters.
        case low
        /// It disturbs clients, or needs a rare condition.
        case medium
        /// It can damage data, end members or open them to attackers.
        case high
        /// It loses or damages data, or stops a cluster.
        case critical

        /// Orders by weight.
        public static func < (left: Severity, right: Severity) -> Bool { left.rawValue < right.rawValue }
    }

    /// The releases of one minor version that have a defect.
    public struct Releases: Sendable, Equatable {
        /// The first one.
        public let first: EtcdVersion
        /// The first release without the defect; nil if there is none.
        public let fixed: EtcdVersion?

        public func contains(_ version: EtcdVersion) -> Bool {
            version.line == first.line && version >= first && fixed.map { version < $0 } ?? true
        }
    }

    /// What must be true for a defect to matter, as a name and a value.
    struct Condition: Sendable, Equatable {
        var name: String
        var value: String
    }

    /// The name, which never changes; a CVE number if there is one.
    public let id: String
    public let severity: Severity
    /// What it causes, such as `data-loss` or `start-failure`.
    public let kind: String
    /// The releases that have it, for each minor version.
    public let releases: [Releases]
    /// What triggers it, such as `restart` or `defrag`; empty if it needs no event.
    public let triggers: Set<String>
    /// The defect in one or two sentences.
    public let summary: String
    /// What helps besides a fixed release; empty if nothing else does.
    public let remedy: String
    /// All conditions must hold.
    let conditions: [Condition]

    /// The conditions as they stand in the table, such as `auth` or `tls=client`.
    public var conditionNames: [String] { conditions.map { $0.value.isEmpty ? $0.name : "\($0.name)=\($0.value)" } }

    /// Whether it matters only during an upgrade between two minor versions.
    public var concernsUpgrades: Bool { conditions.contains { $0.name == "upgrade" } }

    /// Whether all conditions are known to hold for a cluster; nil if one is known not to hold.
    func applies(in use: AdvisoryUse) -> Bool? {
        let answers = conditions.map(use.meets)
        return answers.contains(false) ? nil : !answers.contains(nil)
    }

    /// The releases around a version that have the defect; nil if this version does not have it.
    public func releases(around version: EtcdVersion) -> Releases? { releases.first { $0.contains(version) } }
}

extension EtcdVersion {
    /// The minor version, such as `3.5`.
    public var line: String { "\(major).\(minor)" }
}
