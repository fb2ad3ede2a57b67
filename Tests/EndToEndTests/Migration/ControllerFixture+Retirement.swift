import Model

extension ControllerFixture {
    /// Waits until the members of a Local cluster that a move has left are stopped.
    func awaitStop(of cluster: String) async throws {
        try await wait(for: EtcdCluster.self, cluster, until: "is stopped") { record in
            record.status.retirement?.state == .stopped && record.status.members.allSatisfy { $0.phase == .stopped }
        }
    }

    /// Deletes a migration and releases the cluster that it has left, so that a test can read that cluster.
    func release(_ cluster: String, from migration: String) async throws {
        try await succeed("annotate", "em", migration, "\(EtcdMigration.abandonedSource)=true")
        let left = try await wait(for: EtcdCluster.self, cluster, until: "is retired") { $0.status.retirement != nil }
        try await succeed("delete", "em", migration, "--timeout", "120s")
        let successor = left.status.retirement?.successor ?? ""
        try await succeed("annotate", "ec", cluster, "\(ClusterRetirement.release)=\(successor)")
        try await wait(for: EtcdCluster.self, cluster, until: "serves again") {
            $0.status.retirement == nil && $0.status.phase == .running
        }
    }
}
