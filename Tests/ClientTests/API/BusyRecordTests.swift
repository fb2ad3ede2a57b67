import Model
import Store
import TestSupport
import Testing

/// Changes of a record whose status the controller writes all the time.
@Suite(.timeLimit(.minutes(10)))
struct BusyRecordTests {
    /// Each write defeats at most one attempt, and a command has one of its own and 19 times 8 of the server.
    private static let statusWrites = 19 * 8

    @Test("The spec of a record can be changed while its status is written without a pause")
    func busyStatus() async throws {
        let controller = try await ControllerFixture()
        try await controller.serving { _ in
            _ = try await controller.run("apply -f -", input: Sample.cluster("a"))
            for size in [5, 3, 5] {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    defer { group.cancelAll() }
                    group.addTask {
                        for _ in 1...Self.statusWrites where !Task.isCancelled {
                            var cluster = try await controller.store.get(EtcdCluster.self, named: "a", in: "default")
                            cluster.status.revision = (cluster.status.revision ?? 0) + 1
                            _ = try? await controller.store.updateStatus(cluster)
                        }
                    }
                    _ = try await controller.run("scale ec/a --size \(size)")
                }
                let cluster = try await controller.store.get(EtcdCluster.self, named: "a", in: "default")
                #expect(cluster.spec.size == size)
            }
        }
    }
}
