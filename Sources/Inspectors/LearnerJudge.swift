public import Model

/// Judges how far the members of `spec.learners` are behind, from one health observation and their stored lag.
///
/// A learner is asked after the voting members. If it has applied what they had committed, it has every write from before
/// the observation. Otherwise the index is kept, and its time counts once the learner has reached it. The age of its data
/// is therefore an upper bound, which also grows if it lacks only a single write.
public struct LearnerJudge {
    /// Why a learner is not ready.
    private struct Trouble {
        let code: FindingCode
        let member: String?
        let message: String
    }

    private let cluster: EtcdCluster
    private let observation: HealthObservation

    public init(_ observation: HealthObservation, of cluster: EtcdCluster) {
        (self.observation, self.cluster) = (observation, cluster)
    }

    /// The answers of the voting members that serve; the index of any other one may be old.
    private var references: [StatusSample] {
        observation.members.filter { !$0.isLearner && $0.isServing && !observation.isForeign($0) }
            .compactMap { $0.status.answer?.answer }
    }

    /// The lag of a learner; its figures are nil unless both it and a quorum answer.
    public func lag(of learner: MemberStatus) -> LearnerLag {
        var lag = learner.lag ?? LearnerLag()
        (lag.entries, lag.revisions) = (nil, nil)
        guard let own = probes(of: learner)?.status.answer?.answer, let committed = references.map(\.raftIndex).max()
        else { return lag }
        let (applied, wanted) = (Int64(clamping: own.raftAppliedIndex), Int64(clamping: committed))
        let start = (observation.startedAt ?? observation.takenAt).wholeSeconds
        lag.entries = max(0, wanted - applied)
        lag.revisions = max(0, (references.map(\.revision).max() ?? 0) - own.revision)
        if applied >= wanted {
            (lag.syncedTime, lag.awaitedIndex, lag.awaitedTime) = (max(start, lag.syncedTime ?? start), nil, nil)
        } else if applied >= lag.awaitedIndex ?? 0 {
            (lag.syncedTime, lag.awaitedIndex, lag.awaitedTime) = (lag.awaitedTime ?? lag.syncedTime, wanted, start)
        }
        return lag
    }

    /// The condition LearnersReady; nil without `spec.learners`.
    public var condition: Condition? {
        guard let wish = cluster.spec.learners, !cluster.status.isFollowing else { return nil }
        guard !references.isEmpty else {
            return Condition(
                .learnersReady, .unknown, reason: "NotObserved", message: "the lag is unknown while no quorum serves")
        }
        if let first = troubles(wish).first {
            return Condition(.learnersReady, .false, reason: first.code.rawValue, message: first.message)
        }
        let lines = cluster.status.learners.map {
            "\($0.name) on machine \($0.host) is \((lag(of: $0).entries ?? 0).counted("raft entry", "raft entries")) behind"
        }
        return Condition(.learnersReady, .true, reason: "Following", message: lines.joined(separator: "; "))
    }

    /// The findings; a learner that restarts or joins again within `maxLag` has none.
    var findings: [Finding] {
        guard let wish = cluster.spec.learners, !cluster.status.isFollowing, !references.isEmpty else { return [] }
        let since = cluster.status.conditions[.learnersReady].flatMap {
            $0.status == .false ? $0.lastTransitionTime : nil
        }
        let isLasting = since.map { observation.takenAt - $0 >= wish.maxLag } ?? false
        return troubles(wish).filter { isLasting || $0.code == .learnerLagging }.map { trouble in
            Finding(
                trouble.code, .warning, members: [trouble.member].compactMap(\.self), trouble.message,
                remedy: remedy(for: trouble))
        }
    }

    private func probes(of learner: MemberStatus) -> MemberHealth? {
        // The data of a learner that has left is about to be replaced.
        guard !learner.isJoining || !learner.id.isEmpty else { return nil }
        return observation.learners.first { $0.name == learner.name && !observation.isForeign($0) }
    }

    private func troubles(_ wish: ClusterLearners) -> [Trouble] {
        let present = cluster.status.learners
        let shortage = Trouble(
            code: .learnerMissing, member: nil,
            message: "spec.learners.count is \(wish.count), but the cluster has \(present.count)")
        return present.compactMap { trouble(of: $0, within: wish.maxLag) }
            + (present.count < wish.count ? [shortage] : [])
    }

    private func trouble(of learner: MemberStatus, within limit: Duration) -> Trouble? {
        let (name, lag) = (learner.name, lag(of: learner))
        let data = lag.syncedTime.map { "it has every write up to \($0)" } ?? "it has no complete copy yet"
        guard let seen = probes(of: learner) else {
            return Trouble(code: .learnerMissing, member: name, message: "\(name) is no learner of etcd now; \(data)")
        }
        guard let entries = lag.entries, seen.isServing else {
            let failure = seen.connection.failure ?? seen.status.failure ?? seen.serializableRead.failure
            let cause = failure.map { " (\($0.message))" } ?? ""
            return Trouble(
                code: learner.isJoining ? .learnerMissing : .learnerUnreachable, member: name,
                message: "\(name) on machine \(learner.host) does not answer; \(data)\(cause)")
        }
        let isOld = (lag.syncedTime ?? lag.awaitedTime).map { observation.takenAt - $0 > limit } ?? false
        guard entries > 0, isOld || lag.syncedTime == nil else { return nil }
        return Trouble(
            code: isOld ? .learnerLagging : .learnerMissing, member: name,
            message:
                "\(name) lacks \(entries.counted("raft entry", "raft entries")) and \((lag.revisions ?? 0).counted("revision")); \(data)"
        )
    }

    private func remedy(for trouble: Trouble) -> Remedy {
        let metadata = cluster.metadata
        guard let name = trouble.member, trouble.code != .learnerMissing else {
            return "Run \(metadata.command("describe ec \(metadata.name)")), and read the condition Progressing."
        }
        return "Check the machine of \(name), its disk and its network to the voting members. Then run "
            + "\(metadata.command("logs \(metadata.name) \(name)"))."
    }
}
