import ControllerRuntime
public import Model

/// Detects passes over a cluster that repeat the last result: only times and figures that writes change differ.
extension ClusterReconciler {
    /// Whether a pass found the same state as before, except for times and figures that writes change.
    public func isRoutine(_ cluster: EtcdCluster, since base: EtcdCluster) -> Bool {
        Self.isRoutine(cluster.status, since: base.status)
    }

    static func isRoutine(_ status: EtcdClusterStatus, since old: EtcdClusterStatus) -> Bool {
        guard status.members.count == old.members.count, status.inspections.count == old.inspections.count else {
            return false
        }
        var quiet = status
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.revision, in: &quiet.revision)
        if var history = quiet.history, let before = old.history {
            (history.highestRevision, history.seenTime) = (before.highestRevision, before.seenTime)
            quiet.history = history
        }
        for (index, before) in old.members.enumerated() {
            Routine.keep(before.revision, in: &quiet.members[index].revision)
            Routine.keep(before.dbSize, in: &quiet.members[index].dbSize)
            Routine.keep(before.dbSizeInUse, in: &quiet.members[index].dbSizeInUse)
            // etcd's internal raft entries change these without any write of a client.
            Routine.keep(before.raftIndex, in: &quiet.members[index].raftIndex)
            Routine.keep(before.raftAppliedIndex, in: &quiet.members[index].raftAppliedIndex)
            Routine.keep(wordingOf: before.message, in: &quiet.members[index].message)
        }
        for (index, before) in old.inspections.enumerated() {
            Routine.keep(before.time, in: &quiet.inspections[index].time)
            Routine.keep(wordingOf: before.message, in: &quiet.inspections[index].message)
        }
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }
}
