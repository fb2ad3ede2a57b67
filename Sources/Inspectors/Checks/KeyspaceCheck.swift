public import Model

extension FindingCode {
    /// A key with its value is almost as large as the largest request that etcd accepts.
    static let valueNearLimit: FindingCode = "ValueNearLimit"
    /// Very many keys have the same prefix.
    static let prefixCrowded: FindingCode = "PrefixCrowded"
    /// One key is written very often.
    static let keyHot: FindingCode = "KeyHot"
    /// Much data was not written for a long time.
    static let dataCold: FindingCode = "DataCold"
    /// Much data was neither read nor watched through the gateway for a long time.
    static let dataUnread: FindingCode = "DataUnread"
    /// Very many keys expire at the same moment, because they have the same lease.
    static let leaseCrowded: FindingCode = "LeaseCrowded"
    /// The data has grown much since the last report.
    static let dataGrew: FindingCode = "DataGrew"
}

/// Finds what fills the database, from a snapshot of a member that is read once a day.
public struct KeyspaceCheck: Check {
    public let name = "keyspace"
    public let summary = "what fills the database: large and often written keys, crowded prefixes and leases, cold data"
    public let limits = [
        CheckLimit(
            "valueKibibytes", 1200, 1...1_000_000,
            "a warning if a key with its value is larger; 80 % of --max-request-bytes if members have it"),
        CheckLimit("prefixKeys", 100000, 1...1_000_000_000, "a finding if a prefix has more keys"),
        CheckLimit("writesPerMinute", 600, 1...10_000_000, "a finding if a key is written more often"),
        CheckLimit("leaseKeys", 2000, 1...1_000_000_000, "a finding if a lease has more keys"),
        CheckLimit("coldDays", 30, 1...3650, "data without a write for this time is cold"),
        CheckLimit("coldMebibytes", 512, 1...1_000_000, "a finding if more data is cold"),
        CheckLimit("unreadMebibytes", 64, 0...1_000_000, "a finding if prefixes with more data are unread"),
        CheckLimit("growthPercent", 100, 1...1_000_000, "a finding if the data has grown more since the last report"),
        CheckLimit("refreshHours", 24, 1...8760, "a new snapshot is read after this time"),
    ]
    /// One round is enough: the figures are those of one moment, and a second round would find the same.
    public let isSteady = true

    public init() {}

    /// Growth of less data is no finding.
    private static let smallGrowth = ByteCount.mebibytes(100)
    /// The largest request that etcd accepts without `--max-request-bytes`.
    private static let largestRequest = ByteCount(1536 << 10)

    /// The age of figures at which a new snapshot is read, and the age at which a key is cold.
    public static func ages(_ settings: CheckSettings?) -> (refresh: Duration, cold: Duration) {
        let limits = CheckLimits(of: KeyspaceCheck(), settings)
        return (.seconds(limits["refreshHours"] * 3600), .seconds(limits["coldDays"] * 86_400))
    }

    /// Judges the figures of the newest snapshot.
    public func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let report: KeyspaceReport
        switch evidence.keyspace {
        case .notAsked:
            let command = evidence.cluster.map { $0.metadata.command("inspect \($0.metadata.name) keyspace") }
            return .notApplicable(
                "no snapshot was read" + (command.map { " yet; run \($0) to read one now" } ?? "; use --only keyspace"))
        case .failed(let failure): return .unknown("the data could not be read: \(failure.message)")
        case .answered(let answer): report = answer
        }
        let findings = [
            large(report, evidence, limits), crowded(report, limits), hot(report, limits), leased(report, limits),
            cold(report, limits), unread(report, limits), grown(report, limits),
        ]
        let largest = report.prefixes.first.map {
            "; most in \($0.label), \($0.versionBytes.rounded) with old versions"
        }
        return CheckOpinion(
            "\(report.keys.counted("key")) with \(report.bytes.rounded) at \(report.time)\(largest ?? "")",
            findings.compactMap(\.self))
    }

    private func large(_ report: KeyspaceReport, _ evidence: CheckupEvidence, _ limits: CheckLimits) -> Finding? {
        let accepted = evidence.observation.members.compactMap { evidence.flags(of: $0) }.map { flags in
            flags["max-request-bytes"].flatMap { Int64($0) }.map { ByteCount($0) } ?? Self.largestRequest
        }
        // A member with a smaller limit rejects what the others accept.
        let request = accepted.min() ?? Self.largestRequest
        var limit = limits["valueKibibytes"] * 1024
        // A limit that the user has changed counts.
        if request != Self.largestRequest, limits["valueKibibytes"] == CheckLimits(of: self)["valueKibibytes"] {
            limit = Double(request.bytes) * 0.8
        }
        let found = report.largestKeys.filter { Double($0.bytes.bytes) > limit }
        guard let largest = found.first else { return nil }
        let others = found.count > 1 ? "; \(found.count - 1) more are above the limit" : ""
        return Finding(
            .valueNearLimit, .warning,
            "a value is close to the size limit: the key \"\(largest.key.inert)\" has \(largest.bytes.rounded); etcd rejects requests above \(request.rounded)"
                + (request == Self.largestRequest ? " unless --max-request-bytes is higher" : "") + others,
            remedy: "Split the value into several keys, or store it outside of etcd and keep only a reference.")
    }

    private func crowded(_ report: KeyspaceReport, _ limits: CheckLimits) -> Finding? {
        let lists = [report.namespaces, report.prefixes.filter { !$0.prefix.isEmpty }]
        let found = lists.lazy.compactMap { list in
            list.filter { Double($0.keys) > limits["prefixKeys"] }.max { $0.keys < $1.keys }
        }.first
        guard let found else { return nil }
        return Finding(
            .prefixCrowded, .info,
            "one prefix has very many keys: \(found.label) has \(found.keys) of \(report.keys) keys; lists of it are slow and use much memory",
            remedy: "Delete the keys that are not needed any more, and let their client remove old ones by itself.")
    }

    private func hot(_ report: KeyspaceReport, _ limits: CheckLimits) -> Finding? {
        guard let previous = report.previous, report.time > previous.time else { return nil }
        let minutes = (report.time - previous.time).seconds / 60
        // The previous report lists the keys with the most writes, so all others had no more than these.
        let bound = report.mostWrittenKeys.compactMap(\.previousWrites).min()
        let rates = report.mostWrittenKeys.compactMap { key in
            (key.previousWrites ?? bound).map { (key: key, rate: Double(key.writes - $0) / minutes) }
        }
        guard let most = rates.max(by: { $0.rate < $1.rate }), most.rate > limits["writesPerMinute"] else { return nil }
        return Finding(
            .keyHot, .info,
            "one key is written very often: the key \"\(most.key.key.inert)\" was written \(most.key.previousWrites == nil ? "at least " : "")"
                + "\(most.rate.whole) times a minute since \(previous.time); every write stores a new version",
            remedy: "Find the client that writes the key, and let it write only changed values or less often.")
    }

    private func leased(_ report: KeyspaceReport, _ limits: CheckLimits) -> Finding? {
        let leases = report.leases
        guard Double(leases.largestKeys) > limits["leaseKeys"] else { return nil }
        return Finding(
            .leaseCrowded, .info,
            "one lease has very many keys: lease \(leases.largest) has \(leases.largestKeys) keys; when it ends, etcd deletes all of them at once and "
                + "other requests wait",
            remedy: "Let the client create a lease for every few hundred keys.")
    }

    private func cold(_ report: KeyspaceReport, _ limits: CheckLimits) -> Finding? {
        guard let cold = report.cold, Double(cold.bytes.bytes) > limits["coldMebibytes"] * 1_048_576 else { return nil }
        let place = cold.largestPrefix.isEmpty ? "" : ", most of it in \"\(cold.largestPrefix.inert)\""
        return Finding(
            .dataCold, .info,
            "much data is old: \(cold.keys.counted("key")) with \(cold.bytes.rounded) were not written since \(cold.since)\(place)",
            remedy: "Check whether the keys are still needed, and delete those that are not.")
    }

    private func unread(_ report: KeyspaceReport, _ limits: CheckLimits) -> Finding? {
        let found = report.prefixes.filter { $0.use == .unread && $0.keys > 0 }
        let bytes = ByteCount(found.reduce(0) { $0 + $1.bytes.bytes })
        guard let reads = report.reads, let largest = found.max(by: { $0.bytes < $1.bytes }),
            Double(bytes.bytes) > limits["unreadMebibytes"] * 1_048_576
        else { return nil }
        return Finding(
            .dataUnread, .info,
            "much data is unused: \((found.reduce(0) { $0 + $1.keys }).counted("key")) with \(bytes.rounded) were neither read nor watched through the "
                + "gateway for \(reads.coldAfter.ageText), \(found.count == 1 ? "all" : "most") of it in \(largest.label)",
            remedy: """
                Ask the owners whether the keys are still needed; rare reads directly from members are not noticed. \
                Make a backup before you delete keys.
                """)
    }

    private func grown(_ report: KeyspaceReport, _ limits: CheckLimits) -> Finding? {
        guard let previous = report.previous else { return nil }
        let added = report.bytes.bytes - previous.bytes.bytes
        guard added > Self.smallGrowth.bytes,
            Double(added) > Double(previous.bytes.bytes) * limits["growthPercent"] / 100
        else { return nil }
        let growths = report.prefixes.compactMap { prefix in
            prefix.previousBytes.map { (prefix: prefix, bytes: prefix.bytes.bytes - $0.bytes) }
        }
        let place = growths.max { $0.bytes < $1.bytes }.map {
            ", \(ByteCount($0.bytes).rounded) of it in \($0.prefix.label)"
        }
        return Finding(
            .dataGrew, .info,
            "the data has grown from \(previous.bytes.rounded) to \(report.bytes.rounded) since \(previous.time)"
                + (place ?? ""),
            remedy: "Find the client that writes the new keys, before the database reaches its quota.")
    }
}

extension KeyspacePrefix {
    var label: String { prefix.isEmpty ? "keys without a common prefix" : "\"\(prefix.inert)\"" }
}
