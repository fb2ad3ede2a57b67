import Admission
import Model
import Plans
import Store
import Testing

@testable import Controller

/// The client Secret of a cluster whose gateway serves another one.
struct SwitchedGatewayTests {
    @Test(
        "A switched gateway keeps the Secret also without endpoints, and its deletion warns",
        arguments: [false, true])
    func kept(isSwitched: Bool) async throws {
        try await ControllerParts.run { parts in
            let cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            var gateway = GatewayRecords.gateway(on: ["a"])
            let route = gateway.status.route
            gateway.spec.clusterRef.name = isSwitched ? "restored" : "orders"
            gateway = try await parts.store.create(gateway)
            gateway.status = EtcdGatewayStatus()
            gateway.noteServing(cluster, since: .now)
            gateway.status.route =
                isSwitched ? route?.next(to: "restored", continuesHistory: false, cause: .user) : route
            gateway = try await parts.store.updateStatus(gateway)
            let admission = RecordAdmission(store: parts.store)
            let unnamed = await admission.consequences(ofRemoving: gateway.document, of: EtcdGateway.kind)
            #expect(unnamed.isEmpty, "no Secret names it")

            var secret = Secret()
            secret.metadata = ObjectMeta(name: cluster.clientSecret)
            secret.stringData = ["endpoints": "http://127.0.0.1:2", "memberEndpoints": "http://127.0.0.1:1"]
            secret.applyDefaults()
            try await parts.store.create(secret)
            let endpoints = try await ClientEndpoints(store: parts.store).ofGateway(for: cluster, trusted: "")
            #expect(endpoints == (isSwitched ? ["http://127.0.0.1:2"] : []))
            let warnings = await admission.consequences(ofRemoving: gateway.document, of: EtcdGateway.kind)
            #expect(warnings.contains { $0.contains(cluster.clientSecret) } == isSwitched)
            #expect(await admission.objection(toRemoving: gateway.document, of: EtcdGateway.kind) == nil)
        }
    }
}
