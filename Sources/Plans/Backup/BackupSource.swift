package import Model

/// Chooses the member to back up: a pure function of the last health observation and the verdict on the members.
package enum BackupSource {
    /// The member to take a snapshot from.
    package struct Choice {
        package var member: MemberHealth
        /// Why the member's data may be wrong; nil if there is no doubt.
        package var doubt: String?
    }

    /// Whose turn it was.
    package struct Turn {
        /// The member that sent the last good backup.
        let last: String
        /// The number of failed backups since; each one passes the turn on.
        let failures: Int

        package init(after last: String, failures: Int) { (self.last, self.failures) = (last, max(0, failures)) }

        fileprivate func next(among members: [MemberHealth]) -> MemberHealth? {
            let sorted: [MemberHealth] = members.sorted { $0.name < $1.name }
            guard !sorted.isEmpty else { return nil }
            return sorted[(sorted.count { $0.name <= last } + failures % sorted.count) % sorted.count]
        }
    }

    /// The member from which to take a snapshot, or the reason why there is none.
    ///
    /// A member qualifies if it just served a linearizable read: its snapshot then contains all writes confirmed
    /// before. Among those members, a follower is preferred to the leader, which handles all writes, and then the one
    /// that has applied most. A member that differs from a majority never qualifies, because another member will serve
    /// again. If members differ without a majority, one of them is used all the same, because a doubtful backup is
    /// better than none; the backup records the doubt.
    ///
    /// With a `turn`, the members that qualify follow each other by name, so that the backups compare them. The leader
    /// takes its turn only while all voters serve.
    package static func choose(
        from health: HealthObservation, by verdict: MemberVerdict, turn: Turn? = nil
    ) -> Result<Choice, EvidenceFailure> {
        let serving = health.members.filter { !$0.isLearner && $0.linearizableRead.answer != nil }
        guard let anyone = best(of: serving) else {
            return .failure(
                EvidenceFailure(
                    .noLeader, "no member serves linearizable reads, so a snapshot could miss recent writes"))
        }
        let trusted: [MemberHealth] = serving.filter { !(verdict.differing + verdict.avoided).includes($0) }
        let isWhole: Bool = serving.count == health.members.count { !$0.isLearner }
        if let best = turn?.next(among: trusted.filter { isWhole || isFollower($0) }) ?? best(of: trusted) {
            return .success(Choice(member: best, doubt: verdict.dispute))
        }
        if let doubt = verdict.dispute {
            return .success(
                Choice(member: best(of: serving.filter { !verdict.avoided.includes($0) }) ?? anyone, doubt: doubt))
        }
        return .failure(
            EvidenceFailure(
                .corrupt,
                "every member that serves holds other data than the majority; start the other members again"))
    }

    /// The member with an ID, whatever its data is.
    package static func member(_ id: String, in health: HealthObservation, by verdict: MemberVerdict)
        throws(EvidenceFailure) -> Choice
    {
        guard let member = health.members.first(where: { $0.id?.text == id && $0.linearizableRead.answer != nil })
        else {
            throw EvidenceFailure(.unreachable, "the member with the ID \(id.inert) does not serve")
        }
        return Choice(
            member: member,
            doubt: verdict.dispute ?? (verdict.differing.includes(member) ? "it differs from the majority" : nil)
        )
    }

    /// The member of `spec.learners` from which to take a snapshot; nil if a voting member has to send it.
    ///
    /// It qualifies if it has applied everything that the leader had just committed. After a failed backup, the next one
    /// does not depend on the long way to it.
    package static func learner(
        of cluster: EtcdCluster, in health: HealthObservation, by verdict: MemberVerdict
    ) -> Choice? {
        let serving = health.members.filter { $0.linearizableRead.answer != nil }.compactMap {
            $0.status.answer?.answer
        }
        guard cluster.spec.learners?.backups ?? false, cluster.status.backup?.failures ?? 0 == 0,
            verdict.differing.isEmpty, verdict.dispute == nil,
            let leader = serving.first(where: { $0.leader == $0.memberID })
        else { return nil }
        return health.learners.first { learner in
            guard learner.isServing, let own = learner.status.answer?.answer, let version = EtcdVersion(own.version)
            else { return false }
            // Earlier releases answer "rpc not supported for learner".
            return version >= EtcdVersion(3, 4, 28) && own.clusterID == leader.clusterID
                && own.raftAppliedIndex >= leader.raftIndex && !verdict.learners.contains(learner.name)
        }.map { Choice(member: $0) }
    }

    private static func best(of members: [MemberHealth]) -> MemberHealth? {
        members.max { left, right in rank(left) < rank(right) }
    }

    private static func isFollower(_ member: MemberHealth) -> Bool {
        member.status.answer.map { $0.answer.leader != $0.answer.memberID } ?? false
    }

    /// Followers come before the leader, then members that have applied more, then by name in reverse order, so that
    /// equal members always have the same order.
    private static func rank(_ member: MemberHealth) -> (Int, UInt64, String) {
        let sample = member.status.answer?.answer
        // A follower may lag by the writes in progress, which the linearizable read has just bounded.
        return (isFollower(member) ? 1 : 0, (sample?.raftAppliedIndex ?? 0) / 1000, member.name)
    }
}
