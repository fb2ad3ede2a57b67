import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// Clusters whose members are not those of the plan: one is lost, one belongs to others, or the only one cannot start.
@Suite(.timeLimit(.minutes(10)))
struct LostMemberTests {
    @Test("A full cluster accepts writes again although a member is lost, which stays lost with spec.repair Manual")
    func fullCluster() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(
                ControllerFixture.manifest("orders", more: "  repair: Manual\n  storage: {quota: 16Mi}"))
            let cluster = try await fixture.waitForCluster("orders")
            let lost = try #require(cluster.status.members.first { $0.role == .follower })
            let other = try #require(cluster.status.members.first { $0.name != lost.name })
            let pid = try #require(lost.pid.map { Int32($0) })
            // The controller restarts a killed member at once, so the data goes first.
            removeTree("\(fixture.data)/members/default/orders/\(cluster.status.incarnation)/\(lost.name)/data")
            kill(pid, SIGKILL)
            try await Self.settled("RepairIsManual", fixture)

            try await Self.fill(other.endpoint)
            let after = try await Self.settled("RepairIsManual", fixture)
            let member = after.status.members.first { $0.name == lost.name }
            #expect(member?.id == lost.id && member?.phase == .failed, "\(String(describing: member))")
            #expect(fixture.members.count == 2)
        }
    }

    @Test("A cluster grows although a person has added a member, which the new ones must know at their start")
    func addedMember() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let cluster = try await fixture.waitForCluster("orders")
            let first = try #require(cluster.status.members.first)
            try await SteadyWriter.fill(first.endpoint, ["before"])

            let tools = RealEtcd.Version.v3_4.directory ?? "/usr/bin"
            let ports = try FreePort.next(2)
            let (clientURL, peerURL) = ("http://127.0.0.1:\(ports[0])", "http://127.0.0.1:\(ports[1])")
            let addition = try await ChildProcess.run(
                "\(tools)/etcdctl",
                ["--endpoints", first.endpoint, "--dial-timeout=20s", "--command-timeout=20s"]
                    + ["member", "add", "guest", "--peer-urls=\(peerURL)"],
                environment: ["ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"])
            try #require(addition.status == 0, "\(addition.errors)")
            let guest = try await ChildProcess.start(
                "\(tools)/etcd",
                [
                    "--name", "guest", "--data-dir", fixture.file("guest"),
                    "--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
                    "--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL,
                    "--initial-cluster", "\(first.name)=\(first.peerURL),guest=\(peerURL)",
                    "--initial-cluster-state", "existing", "--logger", "zap", "--log-outputs", "stderr",
                ], output: fixture.file("guest.log"))
            defer { guest.signal(SIGKILL) }
            try await eventually("the added member serves", timeout: .seconds(30)) {
                try await Self.holds("before", at: clientURL)
            }

            try await fixture.apply(ControllerFixture.manifest("orders"))
            let grown = try await eventually("two new members serve", timeout: .seconds(90)) { () -> EtcdCluster? in
                let cluster = try await fixture.record(EtcdCluster.self, "orders")
                guard let status = cluster?.status, status.readyMembers == 4, status.members.count == 4 else {
                    throw TestSupportError("\(String(describing: cluster?.status.conditions[.progressing]))")
                }
                return cluster
            }
            #expect(grown.status.members.map(\.name) == ["guest", "orders-0", "orders-1", "orders-2"])
            #expect(grown.status.members.first { $0.name == first.name }?.pid == first.pid)
            for member in grown.status.members {
                let isThere = try await Self.holds("before", at: member.endpoint)
                #expect(isThere, "\(member.name)")
            }
        }
    }

    @Test("The only member of a cluster serves again with its data after a flag that etcd rejects was corrected")
    func refusedFlag() async throws {
        try await ControllerFixture.run { fixture, _ in
            func apply(heartbeat: Int) async throws {
                let flags = "  args: {heartbeat-interval: \"\(heartbeat)\"}"
                try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: flags))
            }
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let cluster = try await fixture.waitForCluster("orders")
            let endpoint = try #require(cluster.status.members.first?.endpoint)
            try await SteadyWriter.fill(endpoint, ["before"])

            // Five times the heartbeat must be less than the election timeout, which is 1000.
            try await apply(heartbeat: 900)
            // It serves with its former flags until then.
            try await Self.settled("SettingsRefused", fixture)
            try await SteadyWriter.fill(endpoint, ["meanwhile"])
            try await apply(heartbeat: 150)
            let after = try await Self.settled("UpToDate", fixture)
            #expect(after.status.members.map { $0.settings?.args["heartbeat-interval"] } == ["150"])
            #expect(after.status.clusterID == cluster.status.clusterID)
            for key in ["before", "meanwhile"] {
                let isThere = try await Self.holds(key, at: endpoint)
                #expect(isThere, "\(key)")
            }
        }
    }

    // MARK: Help

    /// Waits until the condition Progressing of the cluster is False for a reason.
    @discardableResult
    private static func settled(_ reason: String, _ fixture: ControllerFixture) async throws -> EtcdCluster {
        try await eventually("the cluster settles with \(reason)", timeout: .seconds(60)) { () -> EtcdCluster? in
            let cluster = try await fixture.record(EtcdCluster.self, "orders")
            let condition = cluster?.status.conditions[.progressing]
            guard condition?.status == .false, condition?.reason == reason else {
                throw TestSupportError("\(String(describing: condition))")
            }
            return cluster
        }
    }

    /// Overwrites a few keys until etcd rejects writes, and waits until it accepts them again.
    private static func fill(_ url: String) async throws {
        let engine = HTTPEngine(name: "full database")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: url))
        let value = [UInt8](repeating: 7, count: 100_000)
        var count = 0
        try await eventually("the quota is reached", timeout: .seconds(60), poll: .milliseconds(1)) {
            count += 1
            do throws(EtcdError) {
                try await client.put(Array("key-\(count % 20)".utf8), value)
                return false
            } catch {
                return error.code == .noSpace
            }
        }
        try await eventually("writes are accepted again", timeout: .seconds(60)) {
            try await client.put("after", "value")
            return true
        }
    }

    /// Whether a member serves and has a key.
    private static func holds(_ key: String, at url: String) async throws -> Bool {
        let engine = HTTPEngine(name: "reader")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: url))
        var isThere = false
        // A read fails if the leader changes meanwhile.
        try await eventually("\(url) answers", timeout: .seconds(30)) {
            isThere = try await client.get(key, timeout: .seconds(5)) != nil
            return true
        }
        return isThere
    }
}
