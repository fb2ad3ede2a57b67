import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// What stands in the way of Local clusters from outside: foreign processes, and people who ask for a pause.
@Suite(.timeLimit(.minutes(15)))
struct LocalTroubleTests {
    @Test("A new cluster gets another port if a different process takes the planned one")
    func takenPort() async throws {
        try await ControllerFixture.run { fixture, _ in
            // Paused, the members are planned and not started, which leaves time to take a port.
            try await fixture.apply(ControllerFixture.manifest("orders", more: "  paused: true"))
            let planned = try await eventually("the members are planned", timeout: .seconds(30)) {
                let members = try await fixture.record(EtcdCluster.self, "orders")?.status.members ?? []
                return members.count == 3 ? members : nil
            }
            let port = try #require(planned[1].endpoint.split(separator: ":").last.flatMap { Int($0) })
            let thief = try PortHolder(port)
            defer { thief.release() }
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let cluster = try await fixture.waitForCluster("orders")
            #expect(cluster.status.members.count == 3)
            #expect(!cluster.status.members.contains { $0.endpoint == planned[1].endpoint })
            let events = try await fixture.records(Event.self).filter { $0.reason == "PortsTaken" }
            #expect(events.count == 1 && events[0].message.contains("\(port)"), "\(events)")
        }
    }

    @Test("A full cluster accepts writes again after its quota was raised, and its members restart one at a time")
    func quota() async throws {
        try await ControllerFixture.run { fixture, _ in
            let manifest = { (quota: String) in
                ControllerFixture.manifest("full", more: "  storage: {quota: \(quota)}")
            }
            try await fixture.apply(manifest("16Mi"))
            let cluster = try await fixture.waitForCluster("full")
            let engine = HTTPEngine(name: "writer")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: cluster.status.members[0].endpoint))
            let value = [UInt8](repeating: 120, count: 1_000_000)
            var written = 0
            // A write that fails in an election is repeated with the same key.
            try await eventually("a write is refused", timeout: .seconds(60), poll: .milliseconds(1)) {
                do throws(EtcdError) {
                    _ = try await client.put(Array("key-\(written)".utf8), value)
                    written += 1
                    return written == 40
                } catch {
                    guard error.code == .noSpace else { throw error }
                    return true
                }
            }
            #expect(written < 40, "the quota was never reached")
            // Refused at once if the record shows the size already, and otherwise by the plan.
            if try await fixture.apply(manifest("8Mi")).status == 0 {
                try await eventually("the quota is refused", timeout: .seconds(60)) {
                    try await fixture.record(EtcdCluster.self, "full")?.status.conditions[.progressing]?.reason
                        == "QuotaTooSmall"
                }
            }
            let applied = try await fixture.apply(manifest("64Mi"))
            try #require(applied.status == 0, "\(applied.errors)")
            try await eventually("the cluster accepts writes", timeout: .seconds(120)) {
                _ = try await client.put(Array("after".utf8), value)
                return true
            }
            let raised = try await eventually("all members have the new quota", timeout: .seconds(120)) {
                let cluster = try await fixture.record(EtcdCluster.self, "full")
                let members = cluster?.status.members ?? []
                let isDone = members.allSatisfy {
                    $0.settings?.quota == .mebibytes(64) && $0.formerSettings == nil && $0.phase == .running
                }
                return isDone && members.count == 3 ? cluster : nil
            }
            #expect(raised.status.clusterID == cluster.status.clusterID)
            #expect(
                Set(raised.status.members.compactMap(\.pid)).isDisjoint(with: cluster.status.members.compactMap(\.pid)))
            let count: Int = try await eventually("the keys are counted") { Int(try await client.count(.all)) }
            // etcd applies the write that exceeds the quota, although it reports an error.
            #expect([written + 1, written + 2].contains(count))
        }
    }

    @Test("A cluster grows although the spec also has a flag that etcd rejects, and continues with a corrected one")
    func refusedFlag() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            _ = try await fixture.waitForCluster("orders")
            func settled(_ what: String, _ reason: String, _ flag: String?) async throws {
                try await eventually(what, timeout: .seconds(120)) {
                    let status = try await fixture.record(EtcdCluster.self, "orders")?.status
                    guard let status, status.readyMembers == 3,
                        status.conditions[.progressing]?.reason == reason,
                        status.members.allSatisfy({ $0.settings?.args["heartbeat-interval"] == flag })
                    else { throw TestSupportError("\(String(describing: status?.conditions[.progressing]))") }
                    return true
                }
            }
            // Five times the heartbeat must be less than the election timeout, which is 1000.
            try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  args: {heartbeat-interval: \"900\"}"))
            try await settled("three members run without the flag", "SettingsRefused", nil)
            try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  args: {heartbeat-interval: \"150\"}"))
            try await settled("all have the corrected flag", "UpToDate", "150")
        }
    }

    /// New members copy a snapshot then, and etcd lets them announce themselves only after another entry of the log.
    @Test(
        "A cluster with a long log grows although no client writes",
        arguments: [RealEtcd.Version.v3_4, .v3_6].filter { RealEtcd.isAvailable($0) })
    func idleGrowth(version: RealEtcd.Version) async throws {
        let directories = version.directory.map { ["--etcd-dir", $0] } ?? []
        try await ControllerFixture.run(extraArguments: directories) { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, version: version.number))
            let endpoint = try await fixture.waitForCluster("orders").status.members[0].endpoint
            let engine = HTTPEngine(name: "writer")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: endpoint))
            try await withThrowingDiscardingTaskGroup { group in
                for writer in 0..<32 {
                    group.addTask { for index in 0..<200 { try await client.put("\(writer)", "\(index)") } }
                }
            }
            try await fixture.apply(ControllerFixture.manifest("orders", version: version.number))
            try await eventually("three members serve", timeout: .seconds(90)) {
                let status = try await fixture.record(EtcdCluster.self, "orders")?.status
                guard let status, status.readyMembers == 3, status.action == nil else {
                    throw TestSupportError("\(String(describing: status?.conditions[.progressing]))")
                }
                return true
            }
        }
    }

    @Test("A killed member of a paused cluster stays down, and the record and the report show why")
    func paused() async throws {
        try await ControllerFixture.run { fixture, controller in
            try await fixture.apply(ControllerFixture.manifest("orders"))
            let cluster = try await fixture.waitForCluster("orders")
            try await fixture.apply(ControllerFixture.manifest("orders", more: "  paused: true"))
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=Paused")
            // Also a controller that starts while a cluster is paused hears of ends and starts nothing.
            try await controller.end()
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            let victim = try #require(cluster.status.members.first { $0.role == .follower })
            kill(try #require(victim.pid.map { Int32($0) }), SIGKILL)
            let down = try await eventually("the record shows it", timeout: .seconds(30)) {
                let now = try await fixture.record(EtcdCluster.self, "orders")
                return now?.status.conditions[.paused]?.reason == "MembersStayDown" ? now : nil
            }
            let member = try #require(down.status.members.first { $0.name == victim.name })
            #expect(member.message.contains("spec.paused"), "\(member.message)")
            // Long after the first restarts would have been due.
            try await eventually("the members are observed again", timeout: .seconds(120)) {
                let now = try await fixture.record(EtcdCluster.self, "orders")
                guard let then = down.status.observedTime, let last = now?.status.observedTime else { return false }
                return last - then >= .seconds(5)
            }
            #expect(fixture.members.count == 2)
            let report = try await fixture.lodestone("report", "--fail-on", "warning")
            #expect(report.status == 3)
            #expect(report.output.contains("MembersDownWhilePaused (\(victim.name))"), "\(report.output)")
            #expect(try await fixture.succeed("get", "ec").contains("(paused)"))

            try await fixture.apply(ControllerFixture.manifest("orders"))
            let after = try await fixture.waitForCluster("orders")
            #expect(fixture.members.count == 3)
            #expect(after.status.conditions[.paused] == nil)
        }
    }
}

/// The server of another program on a port of 127.0.0.1.
private struct PortHolder {
    private let descriptor: Int32

    init(_ port: Int) throws {
        descriptor = try TestSocket.listen(on: port, backlog: 1)
    }

    func release() { close(descriptor) }
}
