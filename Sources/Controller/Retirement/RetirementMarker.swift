import Archive
import ControllerRuntime
import Model
import Plans

/// Performs the orders of `RetirementMarkStage`.
struct RetirementMarker: Sendable {
    private struct MarkJob: Job {
        let name: String
        let marker: RetirementMarker
        let order: RetirementMarkStage.Order
        let cluster: EtcdCluster

        func run(_: JobHandle<Never>) async throws { try await marker.store(order, of: cluster) }
    }

    /// How long a failed job lasts; its end wakes the cluster, which starts it again.
    private static let retryPause: Duration = .seconds(30)

    @Box var access: ClusterAccess
    @Box var archives: BackupArchives
    let jobs: JobBoard<Never, Void>

    func state(for cluster: EtcdCluster) async -> JobState<Never, Void> {
        guard let order = RetirementMarkStage.Order(for: cluster) else { return .absent }
        return await jobs.peek(Self.name(of: order, for: cluster), for: cluster)
    }

    /// Starts the job once the former one has ended, so that the marks have the order of the changes.
    func start(_ order: RetirementMarkStage.Order, for cluster: EtcdCluster) async {
        guard await jobs.forget(cluster) else { return }
        await jobs.start(
            MarkJob(name: Self.name(of: order, for: cluster), marker: self, order: order, cluster: cluster),
            for: cluster)
    }

    private static func name(of order: RetirementMarkStage.Order, for cluster: EtcdCluster) -> String {
        "\(order.isRetired ? "mark" : "unmark") \(cluster.metadata.generation ?? 0)"
    }

    /// A storage that fails does not hold up the others.
    private func store(_ order: RetirementMarkStage.Order, of cluster: EtcdCluster) async throws {
        let id: ClusterIncarnation = ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: order.incarnation)
        var failure: (any Error)?
        for place in cluster.spec.backup?.storages ?? [] {
            do {
                let storage: any BackupStorage = try await archives.storage(
                    place.storage, with: access.secrets(of: cluster))
                try await RetirementMark.store(order.isRetired, for: id, in: storage)
            } catch {
                failure = failure ?? error
            }
        }
        guard let failure else { return }
        try await Task.sleep(for: Self.retryPause)
        throw failure
    }
}

extension RetirementMarkStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> Facts {
        await parts.marker.state(for: cluster)
    }

    static func perform(_ order: Order, for cluster: EtcdCluster, noting _: inout Facts, with parts: ClusterParts) async
    {
        await parts.marker.start(order, for: cluster)
    }
}
