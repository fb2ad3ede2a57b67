import Model

extension FindingCode {
    /// The disk of a member stores its write-ahead log slowly.
    static let logDiskSlow: FindingCode = "LogDiskSlow"
    /// A member writes its database slowly, although its log is fast.
    static let databaseSlow: FindingCode = "DatabaseSlow"
    /// Messages between members take long.
    static let networkSlow: FindingCode = "NetworkSlow"
    /// The election timeout is shorter than ten round trips between the voting members.
    static let heartbeatUnfit: FindingCode = "HeartbeatUnfit"
}

/// Finds the layer that makes a cluster slow: the disk of the log, the database, the network between members, or the
/// CPU of one member.
struct LatencyCheck: Check {
    let name = "latency"
    let summary = "slow disks, a slow network between members and busy CPUs; names the layer at fault"
    let causedByWork: Set<FindingCode> = [.logDiskSlow, .databaseSlow, .networkSlow, .heartbeatUnfit]
    let limits = [
        LatencyCheck.fsyncLimit,
        CheckLimit("commitMilliseconds", 256, 1...8192, "a warning if 1 % of the writes to the database take longer"),
        CheckLimit(
            "roundTripMilliseconds", 50, 1...3276,
            "a finding if half of the messages to members take longer, and longer than half a heartbeat interval"),
    ]
    var series: [MetricSeries] { Self.fsync.series + Self.commit.series + Self.roundTrip.series }

    static let fsyncLimit: CheckLimit = CheckLimit(
        "fsyncMilliseconds", 128, 1...8192, "a warning if 1 % of the writes to the log take longer")
    private static let diskEdges = [
        "0.001", "0.002", "0.004", "0.008", "0.016", "0.032", "0.064", "0.128", "0.256", "0.512", "1.024", "2.048",
        "4.096", "8.192",
    ]
    static let fsync = LatencyHistogram("etcd_disk_wal_fsync_duration_seconds", edges: diskEdges)
    static let commit = LatencyHistogram("etcd_disk_backend_commit_duration_seconds", edges: diskEdges)
    static let roundTrip = LatencyHistogram(
        "etcd_network_peer_round_trip_time_seconds",
        edges: [
            "0.0001", "0.0002", "0.0004", "0.0008", "0.0016", "0.0032", "0.0064", "0.0128", "0.0256", "0.0512",
            "0.1024", "0.2048", "0.4096", "0.8192", "1.6384", "3.2768",
        ])

    /// Fewer slow writes say nothing: one in an idle cluster would be 100 %.
    ///
    /// The number of all writes does not count, because the slower a disk is, the fewer there are.
    static let fewestSlowWrites = 10.0
    /// etcd takes two samples in 30 s for each peer, each one already an average.
    private static let fewestSlowRoundTrips = 4.0
    /// In a cluster of three, half of what a fast member measures are messages to the slow one.
    private static let mostSlowRoundTripsToOne = 0.75

    private typealias Slow = (name: String, window: LatencyHistogram.Window)

    /// One slow write is a sign; round trips are measured too rarely to show in seconds.
    func seesSigns(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> Bool {
        let layers: [(LatencyHistogram, String)] = [
            (Self.fsync, "fsyncMilliseconds"), (Self.commit, "commitMilliseconds"),
        ]
        return evidence.readings.contains { reading in
            layers.contains { $0.window(of: reading)?.share(above: limits[$1] / 1000) ?? 0 > 0 }
        }
    }

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        let readings = evidence.readings
        guard readings.contains(where: { Self.fsync.window(of: $0) != nil }) else {
            return .unknown(evidence.metricsFailure)
        }
        func slow(
            _ histogram: LatencyHistogram, _ limit: Double, share: Double, fewest: Double, _ code: FindingCode
        ) -> [Slow] {
            readings.compactMap { reading in
                guard let window = histogram.window(of: reading), window.share(above: limit) * window.samples >= fewest,
                    window.share(above: limit) > evidence.edge(share, of: code)
                else { return nil }
                return (reading.name, window)
            }
        }
        // Clusters over long distances have a longer heartbeat interval.
        let heartbeats = evidence.observation.members.compactMap { member in
            evidence.flags(of: member)?["heartbeat-interval"].flatMap { UInt32($0) }.map { Double($0) }
        }
        let (fsyncLimit, commitLimit) = (limits["fsyncMilliseconds"] / 1000, limits["commitMilliseconds"] / 1000)
        let tripLimit = max(limits["roundTripMilliseconds"], (heartbeats.max() ?? 0) / 2) / 1000
        let log = slow(Self.fsync, fsyncLimit, share: 0.01, fewest: Self.fewestSlowWrites, .logDiskSlow)
        let commits = slow(Self.commit, commitLimit, share: 0.01, fewest: Self.fewestSlowWrites, .databaseSlow)
        // A slow disk delays the database too, and is one problem.
        let database = commits.filter { one in !log.contains { $0.name == one.name } }
        let network = slow(
            Self.roundTrip, tripLimit, share: 0.5, fewest: Self.fewestSlowRoundTrips, .networkSlow)
        var findings: [Finding] = []
        if let busy = Self.busyMember(log, commits, network, tripLimit) {
            findings.append(
                finding(
                    .logDiskSlow, log, fsyncLimit, evidence,
                    "the CPU of \(busy) is probably too busy: unlike those of the other members, its messages, its "
                        + "database and its write-ahead log are slow",
                    remedy:
                        "Check the CPU load of \(busy), and the CPU limit of its container or virtual machine. If the "
                        + "CPU is idle, check the disk and the network."))
        } else if !log.isEmpty {
            findings.append(
                finding(
                    .logDiskSlow, log, fsyncLimit, evidence,
                    "the disk stores the write-ahead log slowly, which delays every write",
                    remedy: evidence.remedies.checkDisk(of: log.map(\.name))))
        }
        if !database.isEmpty {
            findings.append(
                finding(
                    .databaseSlow, database, commitLimit, evidence,
                    "the database is written slowly while the log is fast",
                    remedy:
                        "Check whether another program uses the disk of \(database.map(\.name).listed), and whether "
                        + "the database is very large."))
        }
        // A machine that is too busy answers its peers late too.
        if !network.isEmpty, log.isEmpty, database.isEmpty {
            var late = finding(
                .networkSlow, network, tripLimit, evidence,
                "messages to other members take long while the disks are fast",
                remedy: "Check the network between \(readings.map(\.name).listed), and the CPU load of the machines.")
            // An interval from the environment or from a file is not visible, and may suit a long distance.
            if heartbeats.isEmpty, evidence.cluster?.spec.provider != .local { late.severity = .info }
            findings.append(late)
        }
        if log.isEmpty, database.isEmpty { findings += Self.unfitHeartbeat(evidence) }
        return CheckOpinion(message(readings), findings)
    }

    /// The finding on times that are too short for the distance; it is for information, because `NetworkSlow` warns.
    ///
    /// etcd's guide to tuning asks for an election timeout of at least ten round trips.
    private static func unfitHeartbeat(_ evidence: CheckupEvidence) -> [Finding] {
        let voters = evidence.readings.filter { !$0.member.isLearner }
        func setting(_ name: String) -> Double? {
            voters.compactMap { evidence.flags(of: $0.member)?[name].flatMap { UInt32($0) } }.min().map {
                Double($0) / 1000
            }
        }
        let (beat, timeout) = (setting("heartbeat-interval") ?? 0.1, setting("election-timeout"))
        let share = evidence.edge(0.5, of: .heartbeatUnfit)
        // The longest edge that most samples of a member exceed; the round trip is between it and the next one.
        let far = voters.compactMap { reading -> (name: String, seconds: Double)? in
            guard let window = roundTrip.window(of: reading), window.samples >= fewestSlowRoundTrips,
                let edge = roundTrip.edges.last(where: { window.share(above: $0.seconds) > share }),
                edge.seconds * 10 > timeout ?? 1
            else { return nil }
            return (reading.name, edge.seconds)
        }
        guard let trip = far.map(\.seconds).max() else { return [] }
        // Twice the upper edge also ends `NetworkSlow`; etcd accepts no timeout above 50 s.
        let wanted = min((trip * 40).rounded(.up).whole * 100, 5000)
        let tuning: Value = [
            "heartbeatInterval": Duration.milliseconds(wanted).encoded,
            "electionTimeout": Duration.milliseconds(wanted * 10).encoded,
        ]
        let flags = "--heartbeat-interval=\(wanted) and --election-timeout=\(shell: wanted * 10)"
        let change: Remedy =
            evidence.cluster.flatMap { evidence.remedies.patch($0.spec.patch(tuning: tuning)) }.map { "run \($0)" }
            ?? "restart the members, one after the other, with \(flags)"
        let isAssumed = timeout == nil && evidence.cluster?.spec.provider != .local
        return [
            Finding(
                .heartbeatUnfit, .info, members: far.map(\.name),
                "the election timeout is too short for the network: most round trips to other voting members take more than \(trip.secondsFigure), but the heartbeat "
                    + "interval is \(beat.secondsFigure) and the election timeout \((timeout ?? 1).secondsFigure)"
                    + (isAssumed ? ", unless the environment or a file sets them" : "")
                    + "; a few lost messages cause an election",
                remedy: "If the distance is the cause, \(change). A failed leader is then replaced later.")
        ]
    }

    /// The only member that is slow, if it is slow in every layer: a disk delays no messages, and a network no writes.
    private static func busyMember(
        _ log: [Slow], _ commits: [Slow], _ network: [Slow], _ tripLimit: Double
    ) -> String? {
        guard log.count == 1, let name = log.first?.name, commits.map(\.name) == [name],
            network.contains(where: { $0.name == name })
        else { return nil }
        let others = network.filter { $0.name != name }
        return others.allSatisfy { $0.window.share(above: tripLimit) < mostSlowRoundTripsToOne } ? name : nil
    }

    private func finding(
        _ code: FindingCode, _ slow: [Slow], _ limit: Double, _ evidence: CheckupEvidence, _ problem: String,
        remedy: Remedy
    ) -> Finding {
        // Four times the limit makes clients time out.
        let share = evidence.edge(0.01, of: code, as: .critical)
        let isCritical = code != .networkSlow && slow.contains { $0.window.share(above: limit * 4) > share }
        let figures = slow.map { "\($0.name): 99 % within \($0.window.p99?.secondsFigure ?? "more than 8 s")" }
        return Finding(
            code, isCritical ? .critical : .warning, members: slow.map(\.name),
            "\(problem) (\(figures.joined(separator: "; ")))", remedy: remedy)
    }

    private func message(_ readings: [CheckupEvidence.Reading]) -> String {
        func worst(_ histogram: LatencyHistogram) -> String? {
            let windows = readings.compactMap { histogram.window(of: $0) }.filter { $0.samples > 0 }
            guard !windows.isEmpty else { return nil }
            // The last edge is 8 s.
            return windows.contains { $0.p99 == nil } ? "more than 8 s" : windows.compactMap(\.p99).max()?.secondsFigure
        }
        let figures = [
            worst(Self.fsync).map { "to the log within \($0)" },
            worst(Self.commit).map { "to the database within \($0)" },
        ].compactMap { $0 }
        return figures.isEmpty ? "no writes since the last round" : "99 % of the writes \(figures.listed)"
    }
}
