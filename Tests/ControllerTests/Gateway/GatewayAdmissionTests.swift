import Model
import Report
import Store
import Testing

@testable import Admission
@testable import Controller

/// What users may write about gateways, and what the report shows.
struct GatewayAdmissionTests {
    @Test("Ports, addresses, machines and routes of gateways are protected")
    func admission() async throws {
        try await ControllerParts.run { parts in
            let gateway = GatewayRecords.gateway()
            var stored = try await parts.store.create(gateway)
            stored.status = gateway.status
            stored = try await parts.store.updateStatus(stored)
            func refused(_ record: some Resource, rights: String) async -> [String] {
                await parts.services.reach.admit(
                    record.document, replacing: nil, of: type(of: record).kind, isStatus: false
                ) { rights.isEmpty || $0 == rights }.problems.map(\.path.description)
            }
            var fixed = stored
            fixed.spec.port = 2379
            #expect(await refused(stored, rights: "default") == [])
            #expect(await refused(fixed, rights: "default") == ["spec.port"])
            #expect(await refused(fixed, rights: "") == [])
            var imported = EtcdCluster()
            imported.metadata = ObjectMeta(name: "theirs", namespace: "team")
            (imported.spec.provider, imported.spec.endpoints) = (.imported, [stored.status.endpoints[0]])
            #expect(await refused(imported, rights: "team") == ["spec.endpoints[0]"])

            let admission = RecordAdmission(store: parts.store)
            let missing = await admission.problems(stored.document, replacing: nil, of: EtcdGateway.kind)
            #expect(missing.map(\.path.description) == ["spec.clusterRef.name"])
            var host = EtcdHost()
            host.metadata = ObjectMeta(name: "a", namespace: "")
            let objection = await admission.objection(toRemoving: host.document, of: EtcdHost.kind)
            #expect(objection?.contains("gateway default/orders") == true)

            for (epoch, count) in [(Int64(1_000_000_000), 1), (1, 0)] {
                var switched = stored
                switched.point(to: "next", epoch: epoch, continuesHistory: false, cause: .user)
                let problems = await admission.problems(
                    switched.document, replacing: stored.document, of: EtcdGateway.kind)
                #expect(problems.count == count)
            }
            stored.point(to: "next", continuesHistory: true, cause: .migration("move"))
            try await parts.store.update(stored)
            let warnings = await admission.warnings(gateway.document, of: EtcdGateway.kind)
            #expect(warnings.first?.contains("lodestone expose orders --name orders --switch") == true)

            let mistakes: [(gateway: String, prefix: String, fields: [String])] = [
                ("orders", "/a/", []), ("order", "/a/", ["spec.gatewayRef"]),
                ("orders", "/a/*", ["spec.rules[0].prefix"]), ("orders", "/a/ ", ["spec.rules[0].prefix"]),
            ]
            for row in mistakes {
                var (policy, limits, rule) = (EtcdTrafficPolicy(), TrafficClass(), TrafficRule())
                (limits.name, rule.name, rule.className, rule.prefix) = ("slow", "all", "slow", row.prefix)
                (policy.metadata, policy.spec.gatewayRef.name) = (ObjectMeta(name: "limit"), row.gateway)
                (policy.spec.classes, policy.spec.rules) = ([limits], [rule])
                let warnings = await admission.warnings(policy.document, of: EtcdTrafficPolicy.kind)
                #expect(warnings.map { String($0.prefix { $0 != ":" }) } == row.fields)
            }
        }
    }

    @Test("The report shows a gateway with its cluster, and an old status as unknown")
    func report() throws {
        let records = FleetRecords(clusters: [GatewayRecords.cluster("orders")], gateways: [GatewayRecords.gateway()])
        for (age, state) in [(10, "Serving"), (600, "Unknown")] {
            let cluster = try #require(records.report(at: GatewayRecords.now + .seconds(age)).clusters.first)
            #expect(cluster.gateways.map(\.state) == [state])
            #expect(cluster.findings.contains { $0.finding.code == .gatewayUnknown } == (state == "Unknown"))
        }
    }
}
