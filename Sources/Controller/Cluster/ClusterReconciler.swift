public import ControllerRuntime
import Members
public import Model
import Plans
import Trends

/// Brings one etcd cluster to its spec.
///
/// A pass takes the stages of the cluster's mode one after the other, until one ends it. `ClusterStage` lists them in
/// their order, and `ClusterMode` says which ones a cluster gets.
public struct ClusterReconciler: Reconciler {
    let reader: ClusterReader
    let executor: ClusterExecutor
    let recovery: ClusterRecovery
    let creation: ClusterCreator
    let certificates: CertificateKeeper
    let search: MemberSearcher
    let oldClients: OldClientWatch
    let users: UserKeeper
    let succession: SuccessionExecutor
    let restorer: RestoreExecutor
    let drills: DrillExecutor
    let backups: BackupScheduler
    let events: EventRecorder

    /// Takes the cluster one step towards its spec and writes the observed state into the status.
    public func reconcile(_ cluster: inout EtcdCluster) async throws -> Outcome {
        reader.observer.trends.note(cluster, at: .now)
        reader.budget.begin(cluster)
        defer { reader.budget.end(cluster) }
        var pass = ClusterPass(over: &cluster, at: .now)
        defer { pass.end(&cluster) }
        while let stage = pass.next(for: cluster) {
            do {
                if let outcome = try await take(stage, &cluster, &pass) { return outcome }
            } catch {
                if let outcome = try await step(.failure(error), &cluster, &pass) { return outcome }
            }
        }
        return .settled
    }

    /// Gathers the facts of a stage, takes its step and performs the effects; returns the end of the pass, if it is one.
    ///
    /// The features that are named here do the same with steps of their own.
    private func take(_ stage: ClusterStage, _ cluster: inout EtcdCluster, _ pass: inout ClusterPass) async throws
        -> Outcome?
    {
        let now = pass.now
        switch stage {
        case .recovery: return try await recovery.advance(&cluster, at: now)
        case .creation: return try await creation.plan(&cluster, at: now)
        case .undeletion: try await creation.finishUndeletion(&cluster)
        case .succession: return try await succession.follow(&cluster, at: now)
        case .certificates: try await certificates.advance(&cluster, at: now)
        case .restore: return try await restorer.advance(&cluster, at: now)
        case .adoption: try await creation.finishAdoption(&cluster)
        case .drill: pass.nextDrill = try await drills.advance(&cluster, at: now)
        case .backups: pass.nextBackup = try await backups.advance(&cluster, at: now)
        case .search: return try await search.advance(&cluster, pass.observed)
        case .oldClients: await oldClients.advance(cluster, at: now)
        case .users: pass.hasNextStep = try await users.advance(&cluster, at: now)
        default: return try await step(reader.facts(for: stage, of: cluster, in: pass), &cluster, &pass)
        }
        return nil
    }

    private func step(_ facts: ClusterFacts, _ cluster: inout EtcdCluster, _ pass: inout ClusterPass) async throws
        -> Outcome?
    {
        try await executor.take(ClusterStep.step(cluster, facts, in: &pass), &cluster, events: events)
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
