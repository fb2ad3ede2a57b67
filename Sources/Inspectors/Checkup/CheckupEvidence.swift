public import Model

/// Everything that the checks of a checkup may judge.
public struct CheckupEvidence: Sendable {
    /// The newest observation of the members.
    public var observation: CheckupObservation
    /// The round that counters are compared with; nil for the first round, which judges counters since the start of the
    /// members.
    var earlier: CheckupObservation?
    /// What earlier rounds of the same checkup found.
    var past = CheckupMemory()
    /// The cluster's record; nil if the cluster is checked without one.
    public var cluster: EtcdCluster?
    /// The user of a check without a record.
    package var login: CommandLogin?
    /// The cluster's backups, in any order; nil if they are unknown.
    public var backups: [EtcdBackup]?
    /// The machines that run members; nil if they are unknown.
    public var hosts: [EtcdHost]?
    /// The versions of etcd that each machine of a Local cluster has or can fetch; nil if they are unknown.
    public var installedVersions: [EtcdVersion]?
    /// The architectures of those machines.
    public var architectures: [String] = []
    /// The certificates with which the controller connects to an Imported cluster, by their names in the Secret.
    public var secretCertificates: [String: ServedCertificate] = [:]
    /// What fills the database, from the newest snapshot that was read for this purpose.
    public var keyspace: Evidence<KeyspaceReport> = .notAsked
    /// Which keys are written, as the last watch on all of them has seen it.
    public var writes: Evidence<WriteReport> = .notAsked
    /// The last reads that the cluster's gateways have seen; nil if it has none.
    public var gateways: ReadJudge.Gateways?

    public init(_ observation: CheckupObservation, cluster: EtcdCluster? = nil) {
        self.observation = observation
        self.cluster = cluster
    }

    /// A member whose `/metrics` were read.
    struct Reading {
        var member: CheckupMember
        var metrics: MetricReading
        /// The earlier metrics of the same process; nil if there are none.
        var earlier: MetricReading?

        var name: String { member.name }

        subscript(series: MetricSeries) -> Double? { metrics[series] }

        /// How much a counter grew since the earlier round, or since the process started if there is none.
        func growth(of series: MetricSeries) -> Double? {
            guard let value = metrics[series] else { return nil }
            return value - (earlier?[series] ?? 0)
        }
    }

    /// The members whose `/metrics` were read.
    var readings: [Reading] {
        observation.members.compactMap { member in
            guard let metrics = member.metrics.answer else { return nil }
            let before = earlier?.members.first { $0.name == member.name && $0.id == member.id }?.metrics.answer
            let isSameProcess = before.map { $0[.processStart] == metrics[.processStart] } ?? false
            return Reading(member: member, metrics: metrics, earlier: isSameProcess ? before : nil)
        }
    }

    /// How long the process of a member has run, in seconds; nil if that is unknown.
    func uptime(of reading: Reading) -> Double? {
        reading[.processStart].map { Double(observation.takenAt.secondsSinceEpoch) - $0 }
    }

    /// How much a counter grew in a second: since the earlier round, or else since the process started.
    ///
    /// It is nil for a time that is so short that a burst would count as a load, such as the start of the process.
    func rate(of series: MetricSeries, at reading: Reading) -> Double? {
        guard let value = reading[series] else { return nil }
        if let before = reading.earlier?[series], let earlier, observation.takenAt - earlier.takenAt >= .seconds(10) {
            return (value - before) / (observation.takenAt - earlier.takenAt).seconds
        }
        return uptime(of: reading).flatMap { $0 >= 300 ? value / $0 : nil }
    }

    /// Why figures of `/metrics` are missing.
    var metricsFailure: String {
        let reason = observation.members.lazy.compactMap { $0.metrics.failure?.message }.first
        return "no member sent the figures of /metrics" + (reason.map { ": \($0)" } ?? "")
    }

    /// The members' Status answers.
    var samples: [(name: String, status: StatusSample)] {
        observation.members.compactMap { member in member.status.answer.map { (member.name, $0) } }
    }

    /// Writes the commands of remedies.
    var remedies: Remedies {
        Remedies(
            cluster: cluster, members: observation.members.map { .init(name: $0.name, endpoint: $0.endpoint) },
            login: login)
    }

    /// Whether a finding is open with a severity or a higher one, so that its lower edge counts.
    func isOpen(_ code: FindingCode, as severity: Severity = .info) -> Bool {
        past.severity(of: code).map { $0 >= severity } ?? false
    }

    /// The limit for a finding, or for one of its severities: a fifth easier to reach while it is open with that
    /// severity, so that it does not change again and again.
    func edge(
        _ limit: Double, of code: FindingCode, as severity: Severity = .info, isLowerWorse: Bool = false
    ) -> Double {
        isOpen(code, as: severity) ? limit * (isLowerWorse ? 1.25 : 0.8) : limit
    }

    /// The flags of a member by name, without dashes; nil if its command line is unknown.
    func flags(of member: CheckupMember) -> [String: String]? {
        guard let arguments = member.process.answer?.arguments else { return nil }
        var flags: [String: String] = [:]
        var last: String?
        for argument in arguments.dropFirst() {
            guard argument.hasPrefix("-") else {
                if let name = last { flags[name] = argument }
                last = nil
                continue
            }
            let parts = argument.drop { $0 == "-" }.split(separator: "=", maxSplits: 1)
            guard let name = parts.first.map({ String($0) }) else { continue }
            flags[name] = parts.count > 1 ? String(parts[1]) : "true"
            last = parts.count > 1 ? nil : name
        }
        return flags
    }
}

extension CheckupMember {
    /// Whether another member answers at its URL, so that its own evidence may never come.
    var isMisdirected: Bool { status.failure?.failureClass == .otherMember }
}

extension MetricSeries {
    /// When the process started; counters begin at 0 then.
    static let processStart = MetricSeries("process_start_time_seconds")
}

extension CheckupEvidence {
    /// The newest revision of a member.
    var revision: Int64 { samples.map(\.status.revision).max() ?? 0 }

    /// The smallest quota of a member in bytes; negative if all members have switched it off, nil if it is unknown.
    var quota: Double? {
        let quotas = readings.compactMap { $0[QuotaCheck.quota] }
        return quotas.filter { $0 >= 0 }.min() ?? quotas.min()
            ?? cluster?.appliedSpec.storage.quota.map { Double($0.bytes) }
    }
}

extension CheckupEvidence {
    /// How the cluster is used, as far as the evidence shows it.
    var advisoryUse: AdvisoryUse {
        var use = AdvisoryUse()
        use.members = observation.members.count { !$0.isLearner }
        use.hasLearner = observation.members.contains(where: \.isLearner)
        use.hasAuthentication = cluster.flatMap { AdvisoryUse(of: $0).hasAuthentication }
        if observation.members.contains(where: { $0.endpoint.hasPrefix("https://") }) { use.tls.insert("client") }
        if observation.members.contains(where: { $0.peerCertificate != .notAsked }) { use.tls.insert("peer") }
        let seen = observation.members.compactMap { flags(of: $0) }
        for flags in seen { use.flags.merge(flags) { first, _ in first } }
        // Other members can have settings from the environment or from a file, which nothing shows.
        use.showsAllFlags = cluster?.spec.provider == .local && !seen.isEmpty
        use.alarms = Set(samples.flatMap(\.status.alarms).map(\.kind.rawValue))
        return use
    }
}
