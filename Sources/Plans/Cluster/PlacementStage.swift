package import Model

/// Shows whether each member has a host of its own, and follows its limits and its storage.
package enum PlacementStage: ClusterStage {
    package struct Facts {
        let placement: Placement
        /// The migrations of the namespace; they are read only if a member has lost its data.
        let migrations: [EtcdMigration]

        package init(_ placement: Placement, migrations: [EtcdMigration]) {
            self.placement = placement
            self.migrations = migrations
        }
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        note(facts.placement, &step.record, at: pass.now)
        let processes: [String: ProcessView] = pass.observed.processes.merging(pass.observed.learnerProcesses) {
            own, _ in own
        }
        ResourceStep.follow(processes, facts.placement, facts.migrations, &step, at: pass.now)
        return step
    }

    /// Shows whether each member has a host of its own, and notes the ports that clients know.
    private static func note(_ placement: Placement, _ cluster: inout EtcdCluster, at now: Timestamp) {
        guard !cluster.status.clusterID.isEmpty else { return }
        for (index, member) in cluster.status.members.enumerated() {
            cluster.status.members[index].node = placement.host(of: member)?.podStatus?.node ?? ""
        }
        cluster.status.placement = placement.status
        let limit = (cluster.spec.placement ?? ClusterPlacement()).replaceAfter
        guard let verdict = placement.verdict(on: cluster.plannedMembers, replaceAfter: limit) else {
            return cluster.status.conditions.removeAll { $0.type == .placed }
        }
        cluster.status.clientPorts = placement.clientPorts.all
        cluster.status.conditions.set(verdict, at: now, generation: cluster.metadata.generation)
    }
}
