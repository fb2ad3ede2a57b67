import Model

/// What has become of the clusters of a standing rollout, which writes no spec and only gives turns.
struct StandingTurns {
    let rollout: EtcdRollout
    let facts: WaveFacts
    let now: Timestamp
    private let skips: Set<String>

    init(_ rollout: EtcdRollout, _ facts: WaveFacts, at now: Timestamp) {
        self.rollout = rollout
        self.facts = facts
        self.now = now
        skips = Set(rollout.skips)
    }

    /// Notes the progress of a cluster, after ``StandingSelection`` has taken up the changes that wait.
    func follow(_ entry: inout WaveCluster) {
        guard !entry.wantedSettings.isEmpty else { return }
        guard let subject = facts.subject(of: entry) else {
            return entry.end(as: .skipped, WaveReason(WaveReason.deleted.word, "it was deleted, or is not selected"))
        }
        let cluster: EtcdCluster = subject.cluster
        if let rest = WaveReason(restOf: cluster) { return entry.end(as: .skipped, rest) }
        if PacedChange(of: cluster) == nil {
            // The spec may have returned to what the members have.
            entry.wantedSettings = PacedChange.wanted(by: cluster)
            if entry.wantedSettings == entry.formerSettings {
                guard entry.hasTurn else { return entry.end(as: .unchanged, nil) }
                entry.state = .reverting
            } else if !entry.hasTurn {
                guard entry.changedTime != nil else { return entry.end(as: .unchanged, nil) }
                entry.state = .changing
                entry.generation = cluster.metadata.generation
            }
        }
        guard entry.hasTurn, entry.state != .skipped else { return }
        if skips.contains(entry.name) || skips.contains(rollout.skip(of: entry)) {
            entry.state = .skipped
            entry.worseTime = nil
            entry.note(WaveReason(WaveReason.skippedByUser.word, "spec.skip names it; it keeps its turn"))
        } else if entry.state != .changed {
            followMembers(&entry, subject)
        }
    }

    private func followMembers(_ entry: inout WaveCluster, _ subject: WaveSubject) {
        if let failure = WaveReason(failureOf: subject.cluster) {
            entry.state = .failed
            entry.note(failure)
        } else if let work = WaveReason(workOf: subject.cluster) {
            if entry.state != .failed { entry.note(work) }
        } else if entry.wantedSettings == entry.formerSettings {
            entry.end(as: .reverted, nil)
        } else {
            entry.state = .changed
            entry.changedTime = now.wholeSeconds
            entry.restarts = subject.restarts == 0 ? nil : subject.restarts
            entry.note(nil)
        }
    }

    /// Gives turns to the clusters of a wave whose spec has its former settings again; the cause of a stop first.
    func beginReturns(in wave: inout WaveStatus, atOnce: Int) {
        let returning: [Int] = wave.clusters.indices.filter { wave.clusters[$0].state == .reverting }
        let waiting: [Int] = returning.filter { !wave.clusters[$0].hasTurn }
        let culprit: String? = rollout.status.stop?.cluster
        let ordered: [Int] =
            waiting.filter { wave.clusters[$0].name == culprit } + waiting.filter { wave.clusters[$0].name != culprit }
        for index in ordered.prefix(max(0, atOnce - (returning.count - waiting.count))) {
            wave.clusters[index].generation = facts.subject(of: wave.clusters[index])?.cluster.metadata.generation
        }
    }
}
