import Model

/// Finds settings of etcd that do not suit a cluster's disks, network or data.
struct TuningAdvisor {
    let evidence: AdviceEvidence

    /// With this many free bytes, the search for free pages in an array delays commits.
    private static let manyFreeBytes: Double = 268_435_456

    var opinion: Advisor.Opinion {
        if let lack = evidence.lack(of: .elections, days: 1) { return .unknown(lack) }
        // What happened before the last member started may have happened with other settings.
        let start = evidence.cluster.status.members.compactMap(\.startTime).max()
        let elections = evidence.calmHours(of: .elections, days: 7).filter { hour in
            hour.value > 0 && start.map { hour.time > $0 } ?? true
        }
        let distance = advice(for: .heartbeatUnfit, "give heartbeats and elections more time")
        let all = [
            distance ?? stalls(elections), freelist, advice(for: .compactionMissing, "remove old revisions"),
            advice(for: .compactionDoubled, "let one owner remove old revisions"),
        ].compactMap(\.self)
        return all.isEmpty
            ? .fits("\(elections.count.counted("hour")) had an election without a planned change") : .change(all)
    }

    private func advice(for code: FindingCode, _ change: String) -> Advice? {
        guard let finding = evidence.checkup?.findings.first(where: { $0.code == code && !$0.isUnconfirmed }) else {
            return nil
        }
        var advice = Advice(.tuning, code.rawValue, change, because: finding.message, finding.remedySteps)
        advice.patch = finding.remedySteps.commands.first?.arguments.drop { $0 != "-p" }.dropFirst().first ?? ""
        return advice
    }

    /// A leader sends no heartbeat while it waits for its disk.
    private func stalls(_ elections: [ClusterTrends.Point]) -> Advice? {
        let spec = evidence.cluster.spec
        let slow = evidence.hours(of: .fsync, days: 7).filter { hour in
            hour.value >= spec.heartbeatInterval.seconds && elections.contains { $0.time == hour.time }
        }
        guard evidence.isLocal, slow.count >= 3, let fsync = slow.peak, spec.electionTimeout < .seconds(5) else {
            return nil
        }
        let timeout = min(spec.electionTimeout * 5 / 2, .seconds(5)).nanoseconds / 10_000_000
        let (beat, election) = (Duration.milliseconds(timeout), Duration.milliseconds(timeout * 10))
        return evidence.advice(
            .tuning, "DiskCausesElections",
            "raise the election timeout from \(spec.electionTimeout.goText) to \(election.goText)",
            because: "\(slow.count.counted("hour")) had elections while 1 % of the writes to the log took up to "
                + "\(fsync.secondsFigure); a faster disk is the better remedy",
            spec: spec.patch(tuning: ["heartbeatInterval": beat.encoded, "electionTimeout": election.encoded]))
    }

    /// Later versions use the map by default.
    private var freelist: Advice? {
        let spec = evidence.cluster.spec
        guard evidence.isLocal, spec.version?.hasPrefix("3.4.") ?? false, spec.tuning?.freelist == nil,
            !spec.args.keys.contains(where: { $0.hasSuffix("freelist-type") }), let (size, used) = evidence.database,
            size - used >= Self.manyFreeBytes
        else { return nil }
        return evidence.advice(
            .tuning, "FreelistSlow", "keep the free pages in a map",
            because:
                "\((size - used).bytesFigure) of the database file are free, and etcd 3.4 searches them in an array",
            spec: ["tuning": ["freelist": FreelistType.map.encoded]])
    }
}

extension EtcdClusterSpec {
    /// The patch of this spec that sets the times of heartbeats and elections, and removes the flags for them.
    func patch(tuning: Value) -> Value {
        var flags = Value.Members()
        for flag in ["heartbeat-interval", "election-timeout"] where args[flag] != nil { flags[flag] = Value.null }
        return flags.isEmpty ? ["tuning": tuning] : ["args": .object(flags), "tuning": tuning]
    }
}
