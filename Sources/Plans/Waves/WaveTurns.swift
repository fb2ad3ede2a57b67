import Model

/// How single clusters of a rollout get the change, or their former values.
///
/// A write is stored in one pass, with the generation of the cluster, and made in a later one. The generation shows
/// whether it was made, so a restarted controller never writes twice, and never over the edit of a user.
struct WaveTurns {
    /// The reason of a cluster that cannot get its former values.
    static let noWayBack: String = "NoWayBack"
    /// The reason of a cluster whose members could not follow its former values.
    private static let returnFailed: String = "ReturnFailed"

    let facts: WaveFacts
    let now: Timestamp
    private let rollout: EtcdRollout
    private let change: SpecChange
    private let skips: Set<String>
    /// The dry runs whose answers were missing.
    private(set) var questions: [AuthoredWrite] = []
    var effects: [WaveEffect] = []

    init(_ rollout: EtcdRollout, _ facts: WaveFacts, at now: Timestamp) {
        (self.rollout, self.facts, self.now) = (rollout, facts, now)
        (change, skips) = (SpecChange(patch: rollout.spec.change.specPatch), Set(rollout.skips))
    }

    private func former(of entry: WaveCluster) -> Value {
        let all = rollout.status.formerValues
        return entry.former.flatMap { all.indices.contains($0) ? all[$0] : nil } ?? [:]
    }

    /// The answer to the dry run of a write; nil if it must be asked for.
    private mutating func trial(_ patch: Value, _ cluster: EtcdCluster) -> AuthoredWrite.Answer? {
        if let answer = facts.trials[cluster.displayName] { return answer }
        questions.append(AuthoredWrite(patch, of: cluster.metadata))
        return nil
    }

    // MARK: Following

    /// Notes what has become of a cluster; `mayWrite` is whether a stored change may still be made.
    mutating func follow(_ entry: inout WaveCluster, _ judge: WaveJudge, mayWrite: Bool) {
        guard ![.unchanged, .skipped, .edited, .reverted].contains(entry.state) else { return }
        guard let subject = facts.subject(of: entry) else { return entry.end(as: .skipped, .deleted) }
        let cluster = subject.cluster
        guard !skips.contains(entry.name) else { return leave(&entry, cluster, as: .skipped, .skippedByUser) }
        if let rest = WaveReason(restOf: cluster) { return leave(&entry, cluster, as: .skipped, rest) }
        switch entry.state {
        case .pending where !rollout.selects(cluster):
            entry.end(as: .skipped, WaveReason("Relabelled", "it no longer has the labels of the selector"))
        case .reverting: followReturn(&entry, cluster)
        case .failed where entry.reason == Self.returnFailed: followReturn(&entry, cluster)
        case .changing, .failed:
            // A controller may have been down for long between the stored change and the write.
            let isFit = rollout.selects(cluster) && judge.obstacle(to: subject, takenBy: nil) == nil
            followChange(&entry, subject, mayWrite: mayWrite && isFit)
        case .changed where entry.generation != cluster.metadata.generation:
            guard change.isIntact(in: cluster.spec, former: former(of: entry)) else {
                return leave(&entry, cluster, as: .edited, .edited)
            }
            entry.generation = cluster.metadata.generation
        default: break
        }
    }

    /// Ends the work on a cluster, and remembers its former values if it does not have them.
    private func leave(
        _ entry: inout WaveCluster, _ cluster: EtcdCluster, as state: WaveClusterState, _ reason: WaveReason
    ) {
        let former = entry.state == .pending || hasFormerValues(entry, cluster) ? nil : entry.former
        let remark = former != nil && state == .skipped ? "; it keeps the change, also after a revert" : ""
        entry.end(as: state, WaveReason(reason.word, reason.message + remark))
        entry.former = former
    }

    private func hasFormerValues(_ entry: WaveCluster, _ cluster: EtcdCluster) -> Bool {
        SpecChange(patch: former(of: entry)).lowering(cluster.spec).isPart(of: cluster.spec)
    }

    /// Whether the rollout has changed a cluster that does not run with its former values now.
    func isNotReverted(_ entry: WaveCluster) -> Bool {
        guard entry.isLeftChanged else { return [.changing, .changed, .failed].contains(entry.state) }
        return facts.subject(of: entry).map { !hasFormerValues(entry, $0.cluster) } ?? false
    }

    /// Whether a spec that lacks a stored write cannot have had it: the write would have been the next generation.
    private func wasNeverWritten(_ entry: WaveCluster, _ cluster: EtcdCluster) -> Bool {
        cluster.metadata.generation ?? 0 <= (entry.generation ?? 0) + 1
    }

    private mutating func followChange(_ entry: inout WaveCluster, _ subject: WaveSubject, mayWrite: Bool) {
        let cluster = subject.cluster
        guard change.isIntact(in: cluster.spec, former: former(of: entry)) else {
            guard entry.state == .changing, wasNeverWritten(entry, cluster) else {
                return leave(&entry, cluster, as: .edited, .edited)
            }
            if mayWrite, entry.generation == cluster.metadata.generation {
                guard let answer = trial(change.patch, cluster) else { return }
                entry.note(WaveReason(answer))
                if case .accepted = answer {
                    return effects.append(.write(AuthoredWrite(change.patch, of: cluster.metadata)))
                }
            }
            (entry.state, entry.generation, entry.findings, entry.clients) = (.pending, nil, [], nil)
            return
        }
        let isKept = entry.reason == Self.noWayBack
        if let failure = WaveReason(failureOf: cluster) {
            entry.state = .failed
            if !isKept { entry.note(failure) }
        } else if let work = WaveReason(workOf: cluster) {
            if entry.state == .changing, !isKept { entry.note(work) }
        } else {
            (entry.state, entry.changedTime) = (.changed, now.wholeSeconds)
            entry.generation = cluster.metadata.generation
            entry.restarts = subject.restarts == 0 ? nil : subject.restarts
            if !isKept { entry.note(nil) }
        }
    }

    private mutating func followReturn(_ entry: inout WaveCluster, _ cluster: EtcdCluster) {
        let former: Value = SpecChange(patch: former(of: entry)).lowering(cluster.spec).patch
        guard SpecChange(patch: former).isPart(of: cluster.spec) else {
            guard entry.state == .reverting, wasNeverWritten(entry, cluster) else {
                return leave(&entry, cluster, as: .edited, .edited)
            }
            if !rollout.spec.paused, entry.generation == cluster.metadata.generation {
                guard let answer = trial(former, cluster) else { return }
                if case .accepted = answer {
                    return effects.append(.write(AuthoredWrite(former, of: cluster.metadata)))
                }
            }
            // The next pass finds out how far the change itself has come.
            (entry.state, entry.generation) = (.changing, 0)
            return
        }
        if let failure = WaveReason(failureOf: cluster) {
            entry.state = .failed
            entry.note(WaveReason(Self.returnFailed, failure.message))
        } else if let work = WaveReason(workOf: cluster) {
            if entry.state == .reverting { entry.note(work) }
        } else {
            entry.end(as: .reverted, nil)
        }
    }

    // MARK: Beginning

    /// Stores the change of a pending cluster if nothing speaks against it, and otherwise notes what does.
    mutating func begin(_ entry: inout WaveCluster, _ judge: WaveJudge) {
        guard let subject = facts.subject(of: entry) else { return }
        let cluster = subject.cluster
        guard rollout.spec.isStanding || passesTrial(&entry, cluster) else { return }
        let clients = judge.clients(of: subject)
        let lacksCounts = clients.lacksCounts(since: rollout.status.startTime)
        if lacksCounts { effects += clients.recount }
        guard !lacksCounts, !clients.lacksWrites else { return entry.note(ClientJudge.unmeasured) }
        (entry.state, entry.generation) = (.changing, cluster.metadata.generation)
        // After an earlier change in the same waves, the state before that one counts.
        guard entry.changedTime == nil else { return }
        (entry.findings, entry.clients) = (judge.codes(of: subject), clients.baseline)
    }

    /// Whether the spec of a cluster needs the change and can get it; otherwise the entry says why not.
    private mutating func passesTrial(_ entry: inout WaveCluster, _ cluster: EtcdCluster) -> Bool {
        if change.isNeedless(for: cluster.spec) {
            entry.end(as: .unchanged, nil)
        } else if change.undoing(for: cluster.spec) != former(of: entry) {
            entry.end(as: .edited, .edited)
        } else if let answer = trial(change.patch, cluster) {
            entry.note(WaveReason(answer))
            if case .accepted = answer { return true }
        }
        return false
    }

    /// Whether a cluster has the change, and may be able to get its former values.
    static func canReturn(_ entry: WaveCluster) -> Bool {
        [.changing, .changed, .failed].contains(entry.state) && ![noWayBack, returnFailed].contains(entry.reason)
    }

    /// Stores the return of a cluster to its former values, or notes why there is none.
    mutating func beginReturn(_ entry: inout WaveCluster) {
        guard let cluster = facts.subject(of: entry)?.cluster,
            change.isIntact(in: cluster.spec, former: former(of: entry)),
            let answer = trial(SpecChange(patch: former(of: entry)).lowering(cluster.spec).patch, cluster)
        else { return }
        switch answer {
        case .accepted:
            let former = entry.former
            entry.end(as: .reverting, nil)
            (entry.former, entry.generation) = (former, cluster.metadata.generation)
        case .refused(let message): entry.note(WaveReason(Self.noWayBack, message))
        default: entry.note(WaveReason(answer))
        }
    }
}
