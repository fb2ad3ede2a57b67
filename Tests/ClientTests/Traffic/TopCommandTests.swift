import API
@testable import Client
import Model
import Store
import Testing

struct TopCommandTests {
    @Test("Without a gateway, the command names the cluster that has it now, or the way to create one")
    func withoutGateway() async throws {
        let controller = try await ControllerFixture { $0.traffic = TrafficSource { _, _ in ClusterTraffic() } }
        try await controller.serving { _ in
            var gateway = EtcdGateway()
            gateway.metadata = ObjectMeta(name: "orders", namespace: "default")
            gateway.spec.clusterRef.name = "next"
            gateway = try await controller.store.create(gateway)
            var route = GatewayRoute()
            route.cluster = "orders"
            gateway.status.route = route.next(to: "next", continuesHistory: true, cause: .migration("move"))
            _ = try await controller.store.updateStatus(gateway)
            for (cluster, remedy) in [("orders", "`lodestone top next`"), ("other", "`lodestone expose other`")] {
                let session = controller.session()
                #expect(await session.run("top \(cluster)") == .failure)
                #expect(session.errors.contains(remedy), "\(session.errors)")
            }
        }
    }
}
