package import Model

extension EtcdClusterStatus {
    /// Whether it differs from an earlier status only in times, and in figures that writes change.
    package func isRoutine(since old: EtcdClusterStatus) -> Bool {
        guard members.count == old.members.count, inspections.count == old.inspections.count,
            learners.count == old.learners.count
        else { return false }
        var quiet: EtcdClusterStatus = self
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.revision, in: &quiet.revision)
        if var history = quiet.history, let before = old.history {
            (history.highestRevision, history.seenTime) = (before.highestRevision, before.seenTime)
            quiet.history = history
        }
        for (index, before) in old.members.enumerated() { Self.keepFigures(of: before, in: &quiet.members[index]) }
        for (index, before) in old.learners.enumerated() { Self.keepFigures(of: before, in: &quiet.learners[index]) }
        for (index, before) in old.inspections.enumerated() {
            Routine.keep(before.time, in: &quiet.inspections[index].time)
            Routine.keep(wordingOf: before.message, in: &quiet.inspections[index].message)
        }
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }

    private static func keepFigures(of before: MemberStatus, in member: inout MemberStatus) {
        Routine.keep(before.revision, in: &member.revision)
        Routine.keep(before.dbSize, in: &member.dbSize)
        Routine.keep(before.dbSizeInUse, in: &member.dbSizeInUse)
        // etcd's internal raft entries change these without any write of a client.
        Routine.keep(before.raftIndex, in: &member.raftIndex)
        Routine.keep(before.raftAppliedIndex, in: &member.raftAppliedIndex)
        Routine.keep(wordingOf: before.message, in: &member.message)
        // The first complete copy of a learner is news.
        if (before.lag?.syncedTime == nil) == (member.lag?.syncedTime == nil) {
            Routine.keep(before.lag, in: &member.lag)
        }
    }
}
