import Inspectors
import Model

/// What etcd's known defects mean for a change of the version: a pure function of the path and of the cluster.
struct UpgradeReview: Equatable {
    /// Why a version must not be used; nil if all can be.
    var refusal: ChangeRefusal?
    /// What users should know before the change, in sentences.
    var warnings: [String] = []

    /// What happens to members during a change of the version anyway.
    private static let ownTriggers: Set<String> = ["restart", "crash", "power-loss", "upgrade"]

    /// Reviews a change.
    ///
    /// - Parameters:
    ///   - path: The versions that the members get.
    ///   - present: The version that they run.
    ///   - spec: The desired state of the cluster.
    init(of path: UpgradePath, from present: EtcdVersion, for spec: EtcdClusterSpec) {
        var former = present
        for version in path.steps {
            var use = AdvisoryUse(of: spec)
            if former.line != version.line { use.upgrade = "\(former.line):\(version.line)" }
            refusal = refusal ?? Self.refusal(of: version, after: former, in: use)
            warnings += Self.traps(from: former, in: use)
            former = version
        }
        guard let target = path.steps.last else { return }
        let fixed = AdvisoryTable.defects(of: target, in: AdvisoryUse(of: spec)).filter { advisory, isCertain in
            isCertain && advisory.severity >= .high && advisory.releases(around: target)?.fixed != nil
        }
        if let line = ReleaseLine.of(target), !fixed.isEmpty {
            let defects = fixed.count == 1 ? "a serious known defect" : "\(fixed.count) serious known defects"
            warnings.append("etcd \(target) has \(defects) that \(line.newest) fixes")
        }
        if let line = ReleaseLine.of(target), !line.isSupported {
            warnings.append("etcd \(target.line) gets no more fixes")
        }
    }

    /// Refuses a version that can damage the data or stop the cluster by the change itself.
    private static func refusal(
        of version: EtcdVersion, after former: EtcdVersion, in use: AdvisoryUse
    ) -> ChangeRefusal? {
        for (advisory, isCertain) in AdvisoryTable.defects(of: version, in: use) {
            guard isCertain, advisory.severity >= .high, let fixed = advisory.releases(around: version)?.fixed,
                !advisory.triggers.isEmpty, advisory.triggers.isSubset(of: ownTriggers),
                advisory.releases(around: former) == nil
            else { continue }
            let newest = ReleaseLine.of(version)?.newest ?? fixed
            return ChangeRefusal(
                reason: "VersionUnsafe",
                description: "etcd \(version) has a defect that \(fixed) fixes; use \(newest). \(advisory.summary)")
        }
        return nil
    }

    /// What can go wrong because of the version that the members leave.
    private static func traps(from version: EtcdVersion, in use: AdvisoryUse) -> [String] {
        guard !use.upgrade.isEmpty else { return [] }
        return AdvisoryTable.defects(of: version, in: use).compactMap { advisory, _ in
            guard advisory.concernsUpgrades else { return nil }
            return advisory.remedy.isEmpty ? advisory.summary : "\(advisory.summary) \(advisory.remedy)"
        }
    }
}
