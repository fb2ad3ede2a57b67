import Members
import Model
import Store
import TestSupport
import Testing

@testable import Controller

/// Passes over a gateway whose hosts are in the test's process.
@Suite(.timeLimit(.minutes(5)))
struct GatewayReconcilerTests {
    @Test("A switch is confirmed when the last instance has reported its epoch")
    func confirmation() throws {
        var gateway = GatewayRecords.gateway()
        gateway.point(to: "next", continuesHistory: true, cause: .migration("move"))
        let (board, keys) = (SwitchBoard(), gateway.status.instances.map(gateway.key(of:)))
        board.note(1, of: keys[0])
        board.note(0, of: keys[1])
        #expect(board.confirmation(of: [gateway]) == nil)
        board.note(1, of: keys[1])
        let time = try #require(board.confirmation(of: [gateway]))
        board.note(1, of: keys[1])
        #expect(board.confirmation(of: [gateway]) == time)
    }

    @Test("A switch ends a pass that waits for a hanging instance")
    func switching() async throws {
        try await ControllerParts.run(machines: ["a"]) { parts in
            var host = EtcdHost()
            host.metadata = ObjectMeta(name: "a", namespace: "")
            _ = try parts.services.local.hosts.connect(host)
            var cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:2"])
            cluster.status = GatewayRecords.cluster("orders", at: "http://127.0.0.1:2").status
            _ = try await parts.store.updateStatus(cluster)
            let serving = GatewayRecords.gateway(on: ["a"])
            var gateway = try await parts.store.create(serving)
            gateway.status = serving.status
            gateway.status.route?.history = cluster.status.clusterID
            gateway.status.instances[0].port = TestMachine.hangingPort
            let stored = try await parts.store.updateStatus(gateway)

            async let passed = { [reconciler = parts.services.gatewayReconciler] in
                var gateway = stored
                _ = try await reconciler.reconcile(&gateway)
                return gateway
            }()
            try await eventually("the pass calls the instance") { parts.machines["a"]?.calls.isEmpty == false }
            gateway = stored
            gateway.point(to: "next", continuesHistory: true, cause: .migration("move"))
            try await parts.store.update(gateway)
            // A pass that waits for its limit reports the instance as silent.
            #expect(try await passed.status == stored.status)
        }
    }
}
