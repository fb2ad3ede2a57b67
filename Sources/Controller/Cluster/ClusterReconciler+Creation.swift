import ControllerRuntime
import Members
import Model
import Plans

extension ClusterReconciler {
    /// Plans a new Local cluster.
    ///
    /// The plan is stored before any member starts, so that a restarted controller finds it.
    func plan(_ cluster: inout EtcdCluster, _ builder: inout ClusterStatusBuilder) async throws -> Outcome? {
        let hasFinalizer = cluster.metadata.finalizers.contains(EtcdCluster.finalizer)
        guard !hasFinalizer || cluster.status.incarnation.isEmpty || cluster.status.members.isEmpty else { return nil }
        guard !services.local.hosts.expectsAnswers else {
            return .again(after: .milliseconds(200), because: "the machines are asked what they have")
        }
        if !hasFinalizer { cluster.metadata.finalizers.append(EtcdCluster.finalizer) }
        if cluster.status.incarnation.isEmpty || cluster.status.members.isEmpty {
            do {
                try await services.reach.require(cluster)
                if try await planUndeletion(&cluster, at: builder.now) {
                    return .again(after: .zero, because: "the members are stored before their data is moved")
                }
                if try await planAdoption(&cluster, at: builder.now) {
                    return .again(after: .zero, because: "the adoption is stored before it is made")
                }
                if let outcome = try await succession.prepare(&cluster, at: builder.now) {
                    return outcome
                }
                let plan = try await services.local.planner.plan(cluster)
                cluster.status.incarnation = plan.incarnation
                cluster.status.members = plan.members
            } catch let problem as AccessProblem {
                builder.obstacle = .init(reason: problem.reason, message: problem.description)
                builder.update(&cluster)
                if problem.reason == Placement.waiting {
                    return .again(after: .seconds(2), because: problem.description)
                }
                throw problem
            }
            let count = cluster.status.members.count
            let members = "\(count) \(count == 1 ? "member" : "members")"
            cluster.status.phase = .creating
            cluster.status.lastOperation = LastOperation(
                type: cluster.spec.restore == nil ? "Create" : "Restore", state: "Processing",
                description: "starting \(members) of etcd \(cluster.spec.version ?? "")",
                at: builder.now)
            services.events.normal(
                cluster, "Planned", "\(members) with cluster token \(cluster.status.incarnation)")
        }
        return .again(after: .zero, because: "the plan is stored before members start")
    }
}
