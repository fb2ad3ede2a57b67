import Model

extension FindingCode {
    /// One member has far more connections, requests, goroutines or memory than the others.
    static let loadUneven: FindingCode = "LoadUneven"
}

/// Finds members that carry far more than the others.
struct SkewCheck: Check {
    let name = "skew"
    let summary = "members with far more connections, requests, goroutines or memory than the others"
    let causedByWork: Set<FindingCode> = [.loadUneven]
    let limits = [
        CheckLimit("factor", 4, 2...1000, "a finding if a member has this many times the average of the others"),
        CheckLimit("connections", 150, 1...1_000_000, "no finding if the member has fewer connections"),
        CheckLimit("requestsPerSecond", 1000, 1...10_000_000, "no finding if the member answers fewer requests"),
        CheckLimit("goroutines", 5000, 1...100_000_000, "no finding if the member has fewer goroutines"),
        CheckLimit("memoryMebibytes", 1024, 1...1_000_000_000, "no finding if the member needs less memory"),
    ]
    let series = [Self.files, Self.requests, Self.goroutines, Self.memory, .processStart]

    /// Each connection is an open file.
    static let files = MetricSeries("process_open_fds")
    static let requests = MetricSeries("grpc_server_handled_total", RequestKind.calls)
    static let goroutines = MetricSeries("go_goroutines")
    /// The memory without the database file, of which a member maps as much as was read lately.
    static let memory = MetricSeries("go_memstats_heap_inuse_bytes")

    /// Clients need some time to return to a member that has restarted, in seconds.
    private static let settlingTime = 900.0

    /// A figure by which members are compared.
    private struct Measure {
        let unit: String
        /// The name of the limit below which a difference is harmless.
        let limit: String
        /// Whether it shows which member the clients use; each client also needs goroutines and memory.
        var isOfClients = false
        let value: (CheckupEvidence.Reading) -> Double?
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let files = evidence.readings.compactMap { $0[Self.files] }
        guard let most = files.max() else { return .unknown(evidence.metricsFailure) }
        guard files.count > 1 else { return CheckOpinion(most.whole.counted("open file")) }
        let rest = Self.averageOfOthers(files, without: most).whole
        let message = "at most \(most.whole) open files, \(rest) on the other members"

        let seconds = evidence.earlier.map { (evidence.observation.takenAt - $0.takenAt).seconds } ?? 0
        let measures = [
            Measure(unit: "open files", limit: "connections", isOfClients: true) { $0[Self.files] },
            Measure(unit: "requests a second", limit: "requestsPerSecond", isOfClients: true) { reading in
                guard reading.earlier != nil, seconds >= 1 else { return nil }
                return reading.growth(of: Self.requests).map { $0 / seconds }
            },
            Measure(unit: "goroutines", limit: "goroutines") { $0[Self.goroutines] },
            Measure(unit: "MiB of memory", limit: "memoryMebibytes") { $0[Self.memory].map { $0 / 1_048_576 } },
        ]
        let peers = Self.peers(evidence)
        let factor = evidence.edge(limits["factor"], of: .loadUneven)
        var problems: [(member: String, isOfClients: Bool, text: String)] = []
        for measure in measures {
            let figures = peers.compactMap { peer in measure.value(peer).map { (name: peer.name, count: $0) } }
            guard figures.count > 1, let worst = figures.max(by: { $0.count < $1.count }) else { continue }
            let average = Self.averageOfOthers(figures.map(\.count), without: worst.count)
            guard worst.count >= evidence.edge(limits[measure.limit], of: .loadUneven), worst.count > average * factor
            else { continue }
            let figure = "\(worst.count.whole) \(measure.unit)"
            let text = "\(worst.name) has \(figure), the other members \(average.whole) on average"
            problems.append((worst.name, measure.isOfClients, text))
        }
        guard !problems.isEmpty else { return CheckOpinion(message) }
        let members = peers.map(\.name).filter { name in problems.contains { $0.member == name } }
        let isByClients = problems.contains { $0.isOfClients }
        let busiest = evidence.observation.connections.filter { members.contains($0.member) }.compactMap { member in
            member.clients.first.map {
                "; \($0.connections.counted("connection")) to \(member.member) from \($0.address)"
            }
        }
        let isLeftBehind = isByClients && Self.wasRestartedInTurn(peers, before: members)
        let cause =
            (isLeftBehind
                ? ": the members started one after the other, and most clients have stayed at one that started earlier"
                : ": most clients use one member") + busiest.joined()
        let spread: Remedy =
            isLeftBehind
            ? """
            Give the clients the URLs of all members, and restart them one after the other: a client keeps its \
            connection until it breaks. A restart of \(members.listed) only moves them all to another member.
            """
            : "Give the clients the URLs of all members."
        var finding: Finding = Finding(
            .loadUneven, .info, members: members,
            "the load is uneven: " + problems.map(\.text).joined(separator: "; ") + (isByClients ? cause : ""),
            remedy: isByClients
                ? spread
                : "Find the clients of \(members.listed) that open many watches or read many keys at once, and "
                    + "give them the URLs of all members.")
        finding.leakingMembers = members.filter { name in problems.contains { $0.member == name && !$0.isOfClients } }
        return CheckOpinion(message, [finding])
    }

    /// Whether the members started in turn, as in a rolling restart, and none of the busy ones was the last.
    private static func wasRestartedInTurn(_ peers: [CheckupEvidence.Reading], before busy: [String]) -> Bool {
        let starts = peers.compactMap { peer in peer[.processStart].map { (name: peer.name, time: $0) } }
            .sorted { $0.time < $1.time }
        guard starts.count > 1, let last = starts.last, !busy.contains(last.name) else { return false }
        return zip(starts, starts.dropFirst()).allSatisfy { (1...3600).contains($1.time - $0.time) }
    }

    private static func averageOfOthers(_ figures: [Double], without most: Double) -> Double {
        (figures.reduce(0, +) - most) / Double(max(figures.count - 1, 1))
    }

    /// The members that should have similar figures.
    ///
    /// Learners serve few clients, and a member that restarted later than the others has fewer clients for some time.
    private static func peers(_ evidence: CheckupEvidence) -> [CheckupEvidence.Reading] {
        let readings = evidence.readings.filter { !$0.member.isLearner }
        let now = Double(evidence.observation.takenAt.secondsSinceEpoch)
        guard let first = readings.compactMap({ $0[.processStart] }).min() else { return readings }
        return readings.filter { reading in
            guard let start = reading[.processStart] else { return true }
            return now - start >= settlingTime || start - first < settlingTime
        }
    }
}
