import Members
import Model
import Store
import Testing

@testable import Admission
@testable import Controller
@testable import Plans

/// The records of machines.
struct HostRecordTests {
    /// Takes one pass over the record of a machine, without the loops.
    private func observe(_ name: String, in parts: ControllerParts) async throws -> EtcdHost {
        var record = try await parts.store.get(EtcdHost.self, named: name)
        _ = try await parts.services.hostReconciler.reconcile(&record)
        return try await parts.store.updateStatus(record)
    }

    /// A cluster whose second member is on machine `b`.
    private func createCluster(in parts: ControllerParts) async throws {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        cluster.spec.version = "3.4.23"
        cluster = try await parts.store.create(cluster)
        cluster.status.incarnation = "one"
        cluster.status.members = ["local", "b"].enumerated().map { index, host in
            var member = MemberStatus()
            (member.name, member.host, member.peerURL) = ("orders-\(index)", host, "https://127.0.0.1:\(index + 1)")
            return member
        }
        try await parts.store.updateStatus(cluster)
    }

    @Test("The controller's own machine has a record without any set-up, which cannot be deleted")
    func own() async throws {
        try await ControllerParts.run { parts in
            for _ in 0..<2 { try await parts.services.prepareHosts() }
            let record = try await observe("local", in: parts)
            #expect(record.status.conditions[.ready]?.status == .true)
            #expect(record.status.address == "127.0.0.1" && record.status.observedTime != nil)
            #expect(record.status.disk?.available.bytes ?? 0 > 0 && record.status.memory?.total.bytes ?? 0 > 0)
            let objection = await RecordAdmission(store: parts.store).objection(
                toRemoving: record.document, of: EtcdHost.kind)
            #expect(objection?.contains("the controller's own machine") ?? false)
        }
    }

    @Test("A machine that does not answer is unknown, and the finding names its members")
    func silent() async throws {
        try await ControllerParts.run(machines: ["b"]) { parts in
            try await parts.addMachine("b")
            try await parts.services.prepareHosts()
            try await createCluster(in: parts)
            #expect(parts.services.local.hosts.expectsAnswers && parts.services.findings.isEmpty)
            #expect(try await observe("b", in: parts).status.conditions[.ready]?.status == .true)
            #expect(!parts.services.local.hosts.expectsAnswers && parts.services.findings.isEmpty)

            parts.machines["b"]?.isSilent = true
            let record = try await observe("b", in: parts)
            #expect(record.status.conditions[.ready]?.status == .unknown)
            #expect(record.status.conditions[.ready]?.reason == "NoAnswer")
            let finding = try #require(parts.services.findings.first)
            #expect(finding.code == .hostSilent && finding.members == ["orders-1 of default/orders"])
            #expect(finding.host == record.metadata.name)
            let processes = try await parts.services.local.processes.views(
                of: parts.store.get(EtcdCluster.self, named: "orders", in: "default"))
            #expect(processes["orders-1"]?.isUnknown ?? false && processes["orders-0"]?.isUnknown == false)
            let objection = await RecordAdmission(store: parts.store).objection(
                toRemoving: record.document, of: EtcdHost.kind)
            #expect(objection?.contains("it runs orders-1 of default/orders") ?? false)

            parts.machines["b"]?.isSilent = false
            #expect(try await observe("b", in: parts).status.conditions[.ready]?.status == .true)
            #expect(parts.services.findings.isEmpty)
        }
    }

    @Test("A drained machine reports the members that still have to move, and then that it is drained")
    func drained() async throws {
        try await ControllerParts.run(machines: ["b"]) { parts in
            try await parts.addMachine("b")
            try await createCluster(in: parts)
            var record = try await parts.store.get(EtcdHost.self, named: "b")
            record.spec.drained = true
            try await parts.store.update(record)
            let draining = try await observe("b", in: parts).status.conditions[.ready]
            #expect(draining?.status == .false)
            #expect(draining?.reason == "Draining" && draining?.message.contains("orders-1") ?? false)
            var cluster = try await parts.store.get(EtcdCluster.self, named: "orders", in: "default")
            cluster.status.members.removeLast()
            try await parts.store.updateStatus(cluster)
            #expect(try await observe("b", in: parts).status.conditions[.ready]?.reason == "Drained")
        }
    }
}
