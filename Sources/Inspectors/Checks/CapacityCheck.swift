import Model

extension FindingCode {
    /// If one member fails, the others cannot take its clients.
    static let capacityShort: FindingCode = "CapacityShort"
    /// If one member fails, the others get more requests than the limit of the check.
    static let capacityRequestsShort: FindingCode = "CapacityRequestsShort"
    /// If one member fails, the others may lack CPU time.
    static let capacityCPUShort: FindingCode = "CapacityCPUShort"
    /// If one member fails, the others may reach their memory limit.
    static let capacityMemoryShort: FindingCode = "CapacityMemoryShort"
}

/// Reports whether the other members can take the clients of one that fails.
///
/// etcd accepts 150 connections less than it may open files. Beyond that it answers no new client, also not its own
/// health check, and logs nothing.
struct CapacityCheck: Check {
    let name = "capacity"
    let summary = "too few open files, too many requests, or too little CPU or memory if one member fails"
    let causedByWork: Set<FindingCode> = [
        .capacityShort, .capacityRequestsShort, .capacityCPUShort, .capacityMemoryShort,
    ]
    let limits: [CheckLimit] = [
        CheckLimit("requestsPerSecond", 25000, 1...10_000_000, "a finding if each member would get more requests"),
        CheckLimit("cpuPercent", 90, 1...1000, "a finding if each member would need more of its CPU"),
        CheckLimit("memoryPercent", 100, 1...1000, "a finding if each member would need more of its memory limit"),
    ]
    let series = [SkewCheck.files, Self.limit, SkewCheck.requests, Self.cpu, Self.processors, SkewCheck.memory]
    /// Without an earlier round, the counters since the start of the members are judged.
    let comparesCounters: Bool = false

    static let cpu: MetricSeries = MetricSeries("process_cpu_seconds_total")
    /// Only newer releases have this series.
    static let processors: MetricSeries = MetricSeries("go_sched_gomaxprocs_threads")
    private static let limit = MetricSeries("process_max_fds")
    private static let reserve = 150.0
    /// About as many files are open without any client: the log, the database and connections to other members.
    private static let ownFiles = 30.0

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let members = evidence.readings.compactMap { reading -> (name: String, clients: Double, limit: Double)? in
            guard !reading.member.isLearner, let open = reading[SkewCheck.files], let limit = reading[Self.limit]
            else { return nil }
            return (reading.name, max(open - Self.ownFiles, 0), limit - Self.reserve)
        }
        guard let tightest = members.min(by: { $0.limit < $1.limit }) else { return .unknown(evidence.metricsFailure) }
        // The others may already have the clients of a member that is down.
        let silent = evidence.observation.members.filter { member in
            !member.isLearner && !members.contains { $0.name == member.name }
        }
        guard silent.isEmpty else {
            return .unknown(
                "the number of clients is unknown for \(silent.map(\.name).listed)",
                clearsFindings: silent.allSatisfy(\.isMisdirected))
        }
        let rest = Double(max(members.count - 1, 1))
        let forecast = members.map(\.clients).reduce(0, +) / rest
        let isAlone = members.count == 1
        let loads = [requests(evidence, limits), processorTime(evidence, limits), heap(evidence, limits)]
            .compactMap(\.self)
        let figures = ["\(forecast.whole) of \(tightest.limit.whole.counted("connection"))"] + loads.map(\.figure)
        let message = figures.listed + (isAlone ? "" : " for each member if one fails")
        var findings = loads.compactMap(\.finding)
        if forecast > evidence.edge(tightest.limit, of: .capacityShort) {
            let problem =
                isAlone
                ? "\(tightest.name) has \(forecast.whole) connections and accepts \(tightest.limit.whole)"
                : "if one member fails, each other one gets \(forecast.whole) connections, but "
                    + "\(tightest.name) accepts \(tightest.limit.whole)"
            findings.insert(
                Finding(
                    .capacityShort, .warning, members: [tightest.name],
                    "the limit of open files is too low: \(problem)",
                    remedy: "Raise the limit of open files (ulimit -n) of the etcd processes."), at: 0)
        }
        return CheckOpinion(message, findings)
    }

    private typealias Load = (figure: String, finding: Finding?)

    /// The load of each voting member if one fails, with the start of a sentence about it; nil if a figure is missing.
    ///
    /// It is an upper bound for CPU and memory, because all members already apply the writes and hold the index.
    private func forecast(
        _ evidence: CheckupEvidence, _ load: (CheckupEvidence.Reading) -> Double?
    ) -> (amount: Double, subject: String)? {
        let voters = evidence.readings.filter { !$0.member.isLearner }
        let loads = voters.compactMap(load)
        guard loads.count == voters.count, let most = loads.max() else { return nil }
        guard loads.count > 1 else { return (most, "\(voters[0].name) has") }
        return (max(most, loads.reduce(0, +) / Double(loads.count - 1)), "if one member fails, another one has up to")
    }

    /// The smallest limit with which a voting member runs.
    private func least<Amount: Comparable>(_ evidence: CheckupEvidence, _ limit: (ClusterResources) -> Amount?)
        -> Amount?
    {
        evidence.cluster?.status.members.filter(\.isVoter).compactMap { $0.settings?.resources.flatMap(limit) }.min()
    }

    /// The severity of a limit that is too low: it harms only where a machine enforces it.
    private func severity(_ evidence: CheckupEvidence) -> Severity {
        evidence.cluster?.status.members.contains { $0.resources?.enforced ?? false } ?? false ? .warning : .info
    }

    private func requests(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Load? {
        guard let (rate, subject) = forecast(evidence, { evidence.rate(of: SkewCheck.requests, at: $0) }) else {
            return nil
        }
        let (figure, limit) = ("\(rate.whole) requests a second", limits["requestsPerSecond"])
        guard rate > evidence.edge(limit, of: .capacityRequestsShort) else { return (figure, nil) }
        let finding = Finding(
            .capacityRequestsShort, .info,
            "the load is high: \(subject) \(figure); the limit of this check is \(Int64(limit))",
            remedy: """
                If most requests are reads, add members. Otherwise move a part of the keys to another cluster. If you \
                have measured that a member answers more, raise the limit requestsPerSecond of the check capacity.
                """)
        return (figure, finding)
    }

    private func processorTime(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Load? {
        guard let (cores, subject) = forecast(evidence, { evidence.rate(of: Self.cpu, at: $0) }) else { return nil }
        let limit = least(evidence, \.cpu)
        let machines = (evidence.cluster?.status.members ?? []).filter { $0.isVoter && !$0.host.isEmpty }.map(\.host)
        let sizes =
            evidence.readings.filter { !$0.member.isLearner }.compactMap { $0[Self.processors] }
            + (evidence.hosts ?? []).filter { machines.contains($0.metadata.name) }.compactMap(\.status.cpu?.cores)
        guard let available = limit?.cores ?? sizes.min() else { return ("\(cores.tenths) CPU", nil) }
        let figure = "\(cores.tenths) of \(available.tenths) CPU"
        guard cores > evidence.edge(available * limits["cpuPercent"] / 100, of: .capacityCPUShort) else {
            return (figure, nil)
        }
        let raise = limit.flatMap { _ in
            evidence.remedies.patch(["resources": ["cpu": CPUCount.step(above: cores * 1.5).encoded]])
        }
        // A machine that is busy for a while is no fault of the cluster's settings.
        let finding = Finding(
            .capacityCPUShort, limit == nil ? .info : severity(evidence),
            "CPU time is short: \(subject) \(figure) in use; requests then wait",
            remedy: raise.map { "Run \($0)." } ?? "Give the members more processors, or reduce the requests.")
        return (figure, finding)
    }

    private func heap(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Load? {
        guard let (bytes, subject) = forecast(evidence, { $0[SkewCheck.memory] }), bytes < 1e18 else { return nil }
        let amount = ByteCount(bytes.whole).rounded
        // The check `host` judges the memory of machines.
        guard let limit = least(evidence, \.memory) else { return ("\(amount) of heap", nil) }
        let figure = "\(amount) of \(limit.rounded) of memory"
        guard bytes > evidence.edge(Double(limit.bytes) * limits["memoryPercent"] / 100, of: .capacityMemoryShort)
        else { return (figure, nil) }
        let raise = evidence.remedies.patch(["resources": ["memory": ByteCount.step(above: bytes * 1.5).encoded]])
        let finding = Finding(
            .capacityMemoryShort, severity(evidence),
            "memory is short: \(subject) \(figure) in use; at an enforced limit, it is killed",
            remedy: raise.map { "Run \($0)." } ?? "Give the members more memory.")
        return (figure, finding)
    }
}
