import Etcd
import Glibc
import Model
import Synchronization
import TestSupport
import Testing
import Transport

/// The consistency inspection as the controller runs it: names the member that differs, and never one that does not.
@Suite(.timeLimit(.minutes(Soak.isLong ? 25 : 12)))
struct DivergenceTests {
    private static let inspections = """
          inspections:
            health: {interval: 2s}
            consistency: {interval: 3s}
        """

    @Test("A member with one changed byte on its disk is identified with the key, and backups avoid it")
    func flippedByte() async throws {
        try await ControllerFixture.run { fixture, controller in
            // Otherwise the member may be replaced before the report is read.
            let manifest = ControllerFixture.manifest("orders", more: Self.inspections + "\n  repair: Manual")
            try await fixture.apply(manifest)
            let cluster = try await fixture.waitForCluster("orders")
            try await Self.write(to: cluster) { client in
                for index in 0..<300 {
                    try await Self.insist {
                        _ = try await client.put("key-\(index)", "needle-\(index)-in-the-haystack")
                    }
                }
            }
            let victim = try #require(cluster.status.members.first { $0.role == .follower })
            // The controller is away while the disk fails, else it would start the member again at once.
            try await controller.end()
            let pid = try #require(victim.pid.map { Int32($0) })
            kill(pid, SIGTERM)
            try await eventually("the member has ended", timeout: .seconds(30)) { !fixture.members.contains(pid) }
            let home = "\(fixture.data)/members/default/orders/\(cluster.status.incarnation)/\(victim.name)"
            #expect(try damage("\(home)/data/member/snap/db", at: "needle-123-in") > 0)
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            let inspection = try await eventually(
                "the member and the key are named", timeout: .seconds(60), poll: .milliseconds(300)
            ) {
                let inspection = try await fixture.record(EtcdInspection.self, "orders-consistency")
                return inspection?.status.evidence.contains { $0.difference != nil } == true ? inspection : nil
            }
            let difference = inspection.status.evidence.first { $0.member == victim.name }?.difference
            #expect(difference?.count == 1 && difference?.keys.map(\.key) == ["key-123"])
            #expect(difference?.keys.first?.difference == .changed)
            #expect(inspection.status.findings.first?.message.contains("\"key-123\"") == true)
            #expect(inspection.status.findings.filter { $0.severity == .critical }.map(\.members) == [[victim.name]])
            #expect(inspection.status.evidence.filter { $0.verdict == .diverged }.map(\.member) == [victim.name])
            let backup = try await fixture.succeed("backup", "orders", "--wait", "-o", "json")
            #expect(try EtcdBackup(document: Value(json: backup)).status.member != victim.name)
            #expect(try await fixture.lodestone("report", "--fail-on", "critical").status == 3)

            try await fixture.apply(ControllerFixture.manifest("orders", more: Self.inspections))
            /// The member's ID after the members agreed in a comparison that ran after this call.
            func successor() async throws -> String {
                let last = try await fixture.record(EtcdInspection.self, "orders-consistency")?.status.lastRunTime
                return try await eventually("the members agree", timeout: .seconds(120)) {
                    let status = try await fixture.record(EtcdInspection.self, "orders-consistency")?.status
                    let members = try await fixture.record(EtcdCluster.self, "orders")?.status.members
                    let member = members?.first { $0.name == victim.name }
                    guard let status, status.verdict == .consistent, status.evidence.count == 3,
                        status.lastRunTime ?? .now > last ?? .now, let member, !member.isJoining, !member.id.isEmpty,
                        member.id != victim.id
                    else {
                        throw TestSupportError("\(status?.message ?? ""); \(String(describing: member))")
                    }
                    return member.id
                }
            }
            let new = try await successor()
            for _ in 0..<3 { #expect(try await successor() == new, "the new member was replaced too") }
        }
    }

    @Test("A leader that has lost writes is named behind a compaction, and a restore has the writes of the majority")
    func wrongLeader() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await ControllerFixture.run { fixture, _ in
                try await etcd.etcdctl("put", "first", "v")
                try await etcd.stop(2)
                try skipEntries(8, in: etcd.members[2].dataDirectory + "/member/snap/db")
                let engine = HTTPEngine(name: "writer")
                defer { engine.shutdown() }
                let clients = try etcd.endpoints.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0)) }
                let (good, wrong) = (clients[0], clients[2])
                for index in 0..<20 { try await Self.insist { _ = try await good.put("key-\(index)", "v") } }
                try await etcd.restart(2)
                // The first backup and the log come from the follower with the last name.
                let policy = "backup: {interval: 1h, log: {interval: 1s}}\n  "
                try await fixture.apply(
                    Self.imported(etcd, more: "  " + policy + "inspections: {consistency: {enabled: false}}"))
                let first = try await fixture.wait(for: EtcdCluster.self, "orders", until: "is logged") {
                    $0.status.backup?.log?.revision != nil
                }
                let name = try #require(first.status.backup?.lastBackup)
                #expect(try await fixture.record(EtcdBackup.self, name)?.status.member == "m2")
                try await good.compact(at: try await good.put("logged", "v").header.revision)
                let id = try await wrong.status().header.memberID
                try await Self.insist { try await etcd.etcdctl("move-leader", id.text) }

                try await fixture.apply(
                    Self.imported(
                        etcd, more: "  " + policy + "inspections: {consistency: {enabled: true, interval: 3s}}"))
                try await fixture.wait(for: EtcdInspection.self, "orders-consistency", until: "names the leader") {
                    $0.status.evidence.map(\.verdict) == [.consistent, .consistent, .diverged]
                }
                try await fixture.wait(for: EtcdBackup.self, name, until: "is withdrawn") { $0.isWithdrawn }
                let last = try await good.put("last", "v").header.revision
                try await fixture.wait(for: EtcdCluster.self, "orders", until: "restores the last write") {
                    $0.restoreMap?.spans.last?.lastRevision == last
                }
                try await fixture.succeed(
                    "restore", "copy", "--source-cluster", "orders", "--latest", "--size", "1", timeout: .seconds(180))
                #expect(try await fixture.waitForCluster("copy").status.restore?.keys == 23)
            }
        }
    }

    @Test("If two members differ, no member is accused, and backups show the doubt")
    func noMajority() async throws {
        try await withRealEtcd(members: 2) { etcd in
            try await ControllerFixture.run { fixture, _ in
                try await fixture.apply(Self.imported(etcd, more: Self.inspections))
                let cluster = try await fixture.waitForCluster("orders")
                try await Self.write(to: cluster) { client in
                    for index in 0..<300 {
                        try await Self.insist {
                            _ = try await client.put("key-\(index)", "needle-\(index)-in-the-haystack")
                        }
                    }
                }
                let before = try await fixture.succeed("backup", "orders", "--wait", "-o", "json")
                #expect(try !EtcdBackup(document: Value(json: before)).isInDoubt)
                try await etcd.stop(1)
                #expect(try damage(etcd.members[1].dataDirectory + "/member/snap/db", at: "needle-123-in") > 0)
                try await etcd.restart(1)
                try await eventually("the divergence is reported", timeout: .seconds(60)) {
                    try await fixture.record(EtcdInspection.self, "orders-consistency")?.status.verdict == .diverged
                }
                let json = try await fixture.succeed("backup", "orders", "--wait", "-o", "json")
                let backup = try EtcdBackup(document: Value(json: json))
                #expect(backup.status.phase == .succeeded && backup.isInDoubt)
                #expect(backup.status.conditions[.ready]?.reason == "BackupInDoubt")
                #expect(backup.status.conditions[.consistent]?.status == .false)
                let report = try await fixture.lodestone("report", "--fail-on", "critical")
                #expect(report.status == 3)
                #expect(report.output.contains("BackupInDoubt"), "\(report.output)")
            }
        }
    }

    @Test(
        "With the default interval, a member that restarts between two probes, or between two controllers, is compared",
        arguments: [false, true])
    func unseenRestart(isControllerNew: Bool) async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await ControllerFixture.run { fixture, controller in
                _ = try await etcd.etcdctl("put", "key", "needle-in-the-haystack")
                try await fixture.apply(Self.imported(etcd))
                let agreed = try await eventually("the members agree", timeout: .seconds(90)) {
                    let status = try await fixture.record(EtcdInspection.self, "orders-consistency")?.status
                    return status?.verdict == .consistent ? status : nil
                }
                #expect(try #require(agreed.nextRunTime) - .now > .seconds(500))
                // No probe finds the member down.
                controller.signal(SIGSTOP)
                defer { controller.signal(SIGCONT) }
                try await etcd.stop(1)
                #expect(try damage(etcd.members[1].dataDirectory + "/member/snap/db", at: "needle-in") > 0)
                try await etcd.restart(1)
                if isControllerNew { try await fixture.killAndStart(&controller) } else { controller.signal(SIGCONT) }
                let difference = try await eventually("the member and the key are named", timeout: .seconds(120)) {
                    let status = try await fixture.record(EtcdInspection.self, "orders-consistency")?.status
                    return status?.evidence.first { $0.member == etcd.members[1].name }?.difference
                }
                #expect(difference.keys.map(\.key) == ["key"])
            }
        }
    }

    @Test("No member is accused while clients write as fast as they can")
    func noFalseAlarm() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", more: Self.inspections))
            let cluster = try await fixture.waitForCluster("orders")
            let start = ContinuousClock.now
            let written = WriteCount()
            try await Self.write(to: cluster) { client in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for writer in 0..<Soak.rounds(16, long: 64) {
                        group.addTask {
                            var count = 0
                            while !written.isOver.load(ordering: .relaxed) {
                                count += 1
                                let key = "w\(writer)-\(count % 1000)"
                                // Every write is a revision of its own, and some take keys away again.
                                if count % 10 == 0 {
                                    try await Self.insist { _ = try await client.delete(.key(key)) }
                                } else {
                                    try await Self.insist { _ = try await client.put(key, "value-\(count)") }
                                }
                                written.total.add(1, ordering: .relaxed)
                            }
                        }
                    }
                    try await Task.sleep(for: .seconds(Soak.rounds(5, long: 600)))
                    // On a busy machine, a comparison takes longer than its interval.
                    try await eventually("the members agree twice in a row", timeout: .seconds(60)) { () -> Bool in
                        let inspection = try await fixture.record(EtcdInspection.self, "orders-consistency")
                        let history = inspection?.status.history ?? []
                        return history.contains { $0.verdict == .consistent && $0.runs > 1 }
                    }
                    written.isOver.store(true, ordering: .relaxed)
                    try await group.waitForAll()
                }
            }
            let duration = ContinuousClock.now - start
            let rate = written.total.load(ordering: .relaxed) / max(1, Int(duration.seconds))
            let inspection = try #require(try await fixture.record(EtcdInspection.self, "orders-consistency"))
            let history = inspection.status.history
            print("\(rate) writes/s for \(duration): \(history.map { "\($0.verdict.rawValue) x \($0.runs)" })")
            #expect(history.allSatisfy { $0.verdict != .diverged }, "\(history)")
            #expect(inspection.status.findings.allSatisfy { $0.severity != .critical })
        }
    }

    private static func imported(_ etcd: RealEtcd, more: String = "") -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata: {name: orders}
        spec:
          provider: Imported
          endpoints: [\(etcd.endpoints.map { "\"\($0)\"" }.joined(separator: ", "))]
        \(more)
        """
    }

    /// Repeats a write until it is acknowledged: on a busy machine, an election can drop it.
    private static func insist(_ write: () async throws -> Void) async throws {
        try await eventually("a write is acknowledged") {
            try await write()
            return true
        }
    }

    /// Lends a client of the cluster's first member.
    private static func write(to cluster: EtcdCluster, _ body: (EtcdClient) async throws -> Void) async throws {
        let engine = HTTPEngine(name: "writer")
        defer { engine.shutdown() }
        let url = try #require(cluster.status.members.first?.endpoint)
        try await body(EtcdClient(engine: engine, endpoint: try Endpoint(url: url)))
    }
}

/// The writes of many tasks together.
private final class WriteCount: Sendable {
    let total = Atomic<Int>(0)
    let isOver = Atomic<Bool>(false)
}
