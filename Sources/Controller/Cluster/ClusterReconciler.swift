public import ControllerRuntime
public import Model
import Plans
import Trends

/// Brings one etcd cluster to its spec.
///
/// A pass takes the stages of the cluster's `ClusterMode` one after the other, until one ends it.
public struct ClusterReconciler: Reconciler {
    private let workers: ClusterWorkers
    private let trends: TrendRecorder
    private let budget: DisruptionKeeper
    private let events: EventRecorder

    init(_ parts: ClusterParts) {
        var workers: ClusterWorkers = [:]
        ClusterMode.All.addWorkers(to: &workers, from: parts)
        self.workers = workers
        trends = parts.observer.trends
        budget = parts.budget
        events = parts.events
    }

    /// Takes the cluster one step towards its spec and writes the observed state into the status.
    public func reconcile(_ cluster: inout EtcdCluster) async throws -> Outcome {
        trends.note(cluster, at: .now)
        budget.begin(cluster)
        var driver: ClusterDriver = ClusterDriver(over: cluster, at: .now)
        defer {
            cluster = driver.result
            budget.end(cluster)
        }
        while let stage = driver.next() {
            guard let worker = workers[ObjectIdentifier(stage)] else {
                preconditionFailure("ClusterMode.All lacks the mode of \(stage)")
            }
            if let outcome = try await worker.take(&driver.cluster, in: &driver.pass, events: events) { return outcome }
        }
        return .settled
    }

    /// Whether a pass found the same state as before, except for times and figures that writes change.
    public func isRoutine(_ cluster: EtcdCluster, since base: EtcdCluster) -> Bool {
        Self.isRoutine(cluster.status, since: base.status)
    }

    static func isRoutine(_ status: EtcdClusterStatus, since old: EtcdClusterStatus) -> Bool {
        guard status.members.count == old.members.count, status.inspections.count == old.inspections.count,
            status.learners.count == old.learners.count
        else { return false }
        var quiet = status
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.revision, in: &quiet.revision)
        if var history = quiet.history, let before = old.history {
            (history.highestRevision, history.seenTime) = (before.highestRevision, before.seenTime)
            quiet.history = history
        }
        for (index, before) in old.members.enumerated() { keepFigures(of: before, in: &quiet.members[index]) }
        for (index, before) in old.learners.enumerated() { keepFigures(of: before, in: &quiet.learners[index]) }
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
