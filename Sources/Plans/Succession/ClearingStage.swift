package import Model

/// What a cluster needs done or read to give up its members; the answers are in ``ClearingFacts``.
package enum ClearingEffect: Equatable, Sendable {
    /// Finds the record of the cluster with this name (`source`).
    case findSource(String)
    /// Cancels all jobs of the cluster (`areJobsGone`).
    case endJobs
    case members(MemberEffect)
    /// Reads the highest revision in the files of the stopped members (`storedRevision`).
    case readRevision
    /// Removes from the stored spec what a migration has added.
    case forgetMigration
    /// Drops what the controller knows about the former members: certificates, users and observations.
    case forgetMembers
}

/// What a pass has learned for ``ClearingStage``; a field has a meaning only after its effect.
package struct ClearingFacts: RoundFacts {
    package var done: [ClearingEffect] = []
    /// The migrations in the namespace; nil if they do not matter, or cannot be read.
    let migrations: [EtcdMigration]?
    @Box package var source: EtcdCluster?
    package var areJobsGone: Bool = false
    package var storedRevision: Int64?

    package init(migrations: [EtcdMigration]?) { self.migrations = migrations }
}

/// Lets the destination of a migration be an ordinary record, by taking it back to the state of a new one.
///
/// A cluster that already runs gives up its members for a migration, if no client has ever written to it. The files of
/// the stopped members prove that, because a write may arrive after any question. A declared destination gives up its
/// copy when the migration has ended without a cut-over, if the source still serves. Both are quarantined.
package enum ClearingStage: ClusterStage {
    package typealias Round = Step<EtcdCluster, ClearingEffect>

    private static let stored: Outcome = .again(after: .zero, because: "the step is stored before it is taken")

    /// Short, because a leader would try for seconds to hand over to members that also stop.
    static let stopGrace: Duration = .seconds(1)

    /// Whether the step needs the migrations.
    package static func concerns(_ cluster: EtcdCluster) -> Bool {
        cluster.isUnwritten || cluster.spec.restore?.migrationRef != nil && cluster.status.restore?.phase != .succeeded
    }

    package static func step(_ cluster: EtcdCluster, _ facts: ClearingFacts, in pass: inout ClusterPass) -> Round {
        do throws(Awaited<ClearingEffect>) {
            switch cluster.status.clearing {
            case .checking: return try check(cluster, facts, at: pass.now)
            case .quarantining: return try quarantine(cluster, facts)
            case nil, .finished: return try begin(cluster, facts, at: pass.now)
            }
        } catch {
            return error.step(cluster)
        }
    }

    private static func begin(_ cluster: EtcdCluster, _ facts: ClearingFacts, at now: Timestamp)
        throws(Awaited<ClearingEffect>) -> Round
    {
        var step: Round = Round(cluster)
        // The members may be newer than a record that was restored with its controller.
        guard let migrations = facts.migrations, !cluster.spec.paused, !cluster.isUnconfirmed else { return step }
        if cluster.isUnwritten, let migration = awaiting(cluster, among: migrations) {
            let message: String =
                "stopping the empty members, because migration \(migration.metadata.name) fills the cluster"
            enter(.checking, message, &step, at: now)
        } else if isAbandoned(cluster, among: migrations) {
            if try isCopyDispensable(cluster, facts) {
                let name: String = cluster.spec.restore?.migrationRef?.name ?? ""
                enter(
                    .quarantining, "migration \(name) has ended without a cut-over, so the cluster starts empty", &step,
                    at: now)
            } else if cluster.status.restore?.phase == .failed {
                try facts.after(.members(.reserve))
                step.next = .again(
                    after: .seconds(10), because: "the copy is kept until its source serves the same data")
            }
        }
        return step
    }

    /// The migration that has passed its checks, and waits for new members of the cluster.
    private static func awaiting(_ cluster: EtcdCluster, among migrations: [EtcdMigration]) -> EtcdMigration? {
        CopySource.migration(to: cluster, among: migrations).flatMap {
            $0.status.phase != .preflight && $0.mayFill(cluster) ? $0 : nil
        }
    }

    private static func isAbandoned(_ cluster: EtcdCluster, among migrations: [EtcdMigration]) -> Bool {
        let restore: ClusterRestoreStatus = cluster.status.restore ?? ClusterRestoreStatus()
        let phase: MigrationPhase? = CopySource.migration(to: cluster, among: migrations)?.status.phase
        return [nil, .failed, .cancelled].contains(phase) && restore.phase != .succeeded && !cluster.isRaised(restore)
            && cluster.isDeclaredDestination
    }

    /// Whether the cluster has no copy, or its source serves all that the copy has.
    private static func isCopyDispensable(_ cluster: EtcdCluster, _ facts: ClearingFacts)
        throws(Awaited<ClearingEffect>) -> Bool
    {
        guard let restore = cluster.status.restore, restore.seeding > 0 else { return true }
        guard let name = cluster.status.source?.name else { return false }
        try facts.after(.findSource(name))
        guard let source = facts.source?.status else { return false }
        return source.conditions[.available]?.status == .true && source.retirement == nil
            && source.revision ?? 0 >= max(restore.revision ?? 0, cluster.status.revision ?? 0)
    }

    private static func enter(_ clearing: ClusterClearing, _ message: String, _ step: inout Round, at now: Timestamp) {
        step.record.forgetObservations()
        step.record.status.clearing = clearing
        step.record.status.phase = .creating
        step.record.status.readyMembers = 0
        step.record.status.conditions.set(
            Condition(.ready, .false, reason: "Creating", message: message), at: now,
            generation: step.record.metadata.generation)
        step.normal("Clearing", message)
        step.next = stored
    }

    private static func check(_ cluster: EtcdCluster, _ facts: ClearingFacts, at now: Timestamp)
        throws(Awaited<ClearingEffect>) -> Round
    {
        var step: Round = Round(cluster)
        step.next = stored
        if cluster.isUnwritten, awaiting(cluster, among: facts.migrations ?? []) != nil {
            if let stopping = try stop(cluster, facts) { return stopping }
            try facts.after(.readRevision)
            guard facts.storedRevision != EtcdCluster.unwrittenRevision else {
                step.record.status.clearing = .quarantining
                return step
            }
            step.record.status.revision = facts.storedRevision
            step.warning("DestinationNotNew", "a client has written to the cluster, so its members start again")
        }
        step.record.status.clearing = nil
        step.record.status.showAwakening(at: now)
        return step
    }

    private static func quarantine(_ cluster: EtcdCluster, _ facts: ClearingFacts) throws(Awaited<ClearingEffect>)
        -> Round
    {
        var step: Round = Round(cluster)
        step.next = stored
        if let stopping = try stop(cluster, facts) { return stopping }
        guard cluster.spec.restore?.migrationRef == nil else {
            try facts.after(.forgetMigration)
            return step
        }
        let reason: String = "EtcdCluster \(cluster.displayName) was cleared as the destination of a migration"
        try facts.after(.members(.removeStaging), .members(.giveUpMembers(reason: reason)), .forgetMembers)
        step.record.status = EtcdClusterStatus()
        step.record.status.clearing = .finished
        return step
    }

    /// Ends the jobs, and then stops the members; returns the round that waits for the jobs.
    private static func stop(_ cluster: EtcdCluster, _ facts: ClearingFacts) throws(Awaited<ClearingEffect>) -> Round? {
        try facts.after(.endJobs)
        guard facts.areJobsGone else {
            var step: Round = Round(cluster)
            step.next = .again(after: .milliseconds(200), because: "the running work on the members is being cancelled")
            return step
        }
        try facts.after(.members(.stop(grace: stopGrace)))
        return nil
    }
}
