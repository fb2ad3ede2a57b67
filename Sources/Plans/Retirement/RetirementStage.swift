package import Model

/// Keeps `status.retirement` by the orders of migrations, and runs the job that its state needs.
///
/// A change ends the pass, so that jobs and members follow only a stored state. A state is left only after its job has
/// ended, so that no freeze is under way when a migration or a release lifts it.
package enum RetirementStage: ClusterStage {
    package struct Facts {
        /// All migrations of the namespace; nil if they cannot be read, which changes no state.
        let migrations: [EtcdMigration]?
        /// The jobs that exist; they are read only while the cluster has a retirement.
        package var jobs: [RetirementJob: JobState<Never, RetirementLook>] = [:]

        package init(migrations: [EtcdMigration]?) { self.migrations = migrations }
    }

    package enum Effect: Equatable, Sendable {
        /// Starts a job; `countsReads` is false while the controller itself reads from the cluster.
        case start(RetirementJob, countsReads: Bool)
        /// Cancels all jobs, and drops their results.
        case endJobs
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        if cluster.status.retirement == nil, facts.migrations?.isEmpty ?? true { return Step(cluster) }
        var plan: RetirementPlan = RetirementPlan(cluster, facts, at: pass.now)
        plan.advance()
        return plan.step
    }
}
