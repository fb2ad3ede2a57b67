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
        if var backup = quiet.backup, let before = old.backup {
            Self.keepProgress(of: before, in: &backup)
            quiet.backup = backup
        }
        if var retirement = quiet.retirement {
            Routine.keep(old.retirement?.lookTime, in: &retirement.lookTime)
            Routine.keep(old.retirement?.readTime, in: &retirement.readTime)
            quiet.retirement = retirement
        }
        return quiet == old
    }

    /// The storages themselves show how far a change log and its copies have come.
    private static func keepProgress(of before: ClusterBackupStatus, in backup: inout ClusterBackupStatus) {
        guard var log = backup.log, let former = before.log, log.message.isEmpty else { return }
        keepGrown(former.revision, in: &log.revision)
        keepGrown(former.time, in: &log.time)
        backup.log = log
        keepGrown(before.recoverableTo, in: &backup.recoverableTo)
        for (index, map) in zip(backup.maps.indices, before.maps) {
            keepGrown(map.checks.recordedTime, in: &backup.maps[index].checks.recordedTime)
            guard let span = map.spans.last, var last = backup.maps[index].spans.popLast() else { continue }
            (last.lastRevision, last.to) = (min(last.lastRevision, span.lastRevision), min(last.to, span.to))
            backup.maps[index].spans.append(last)
        }
        for (index, copy) in zip(backup.copies.indices, before.copies) {
            keepGrown(copy.revision, in: &backup.copies[index].revision)
            keepGrown(copy.logRevision, in: &backup.copies[index].logRevision)
            keepGrown(copy.recoverableTo, in: &backup.copies[index].recoverableTo)
            backup.copies[index].behindTime = copy.behindTime
        }
    }

    /// A promise that shrinks is news, because the former one would return after a crash.
    private static func keepGrown<Figure: Comparable>(_ old: Figure?, in new: inout Figure?) {
        if let old { new = new.map { min($0, old) } }
    }

    private static func keepFigures(of before: MemberStatus, in member: inout MemberStatus) {
        Routine.keep(before.revision, in: &member.revision)
        Routine.keep(before.keyCount, in: &member.keyCount)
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
