import Etcd
import Model
import TestSupport
import Testing
import Transport

/// What the controller and the commands cost members that are too large for a hash, by etcd's own counters.
@Suite(.timeLimit(.minutes(12)))
struct HarmlessWatchTests {
    private static func work(_ etcd: RealEtcd) async throws -> (hashes: Int, snapshots: Int) {
        var sums = (hashes: 0, snapshots: 0)
        for member in etcd.members {
            let work = try await MemberWork(of: member)
            sums = (sums.hashes + work.hashes, sums.snapshots + work.snapshots)
        }
        return sums
    }

    @Test("Backups in turn renew the evidence across a restart, and find a changed value with its member and key")
    func backupsInTurn() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            try await client.put("key", "needle-in-the-haystack")
            try await client.put(Array("large".utf8), [UInt8](repeating: 7, count: 200_000))
            try await eventually("all members have written it") {
                for index in 0..<3 {
                    let own = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[index]))
                    if try await own.status().databaseSizeInUse < 200_000 { return false }
                }
                return true
            }
            try await ControllerFixture.run { fixture, controller in
                func status(_ what: String, _ isWanted: (EtcdInspectionStatus) -> Bool) async throws
                    -> EtcdInspectionStatus
                {
                    try await eventually(what, timeout: .seconds(90)) {
                        let status = try await fixture.record(EtcdInspection.self, "orders-consistency")?.status
                        return status.map(isWanted) == true ? status : nil
                    }
                }
                func backUp() async throws -> EtcdBackup {
                    let json = try await fixture.succeed("backup", "orders", "--wait", "-o", "json")
                    let backup = try EtcdBackup(document: Value(json: json))
                    try await eventually("the cluster knows the backup") {
                        try await fixture.record(EtcdCluster.self, "orders")?.status.backup?.lastBackup
                            == backup.metadata.name
                    }
                    return backup
                }
                /// Each new interval causes a run.
                func inspect(every interval: String) async throws {
                    try await fixture.apply(
                        """
                        apiVersion: lodestone.dev/v1alpha1
                        kind: EtcdCluster
                        metadata: {name: orders}
                        spec:
                          provider: Imported
                          endpoints: ["\(etcd.endpoints[0])"]
                          holdLimit: 1ms
                          backup: {interval: 24h}
                          inspections: {consistency: {interval: \(interval)}, checkup: {enabled: false}}
                        """)
                }
                try await inspect(every: "10m")
                _ = try await status("snapshots agree") { $0.message.contains("evidence: snapshots") }
                try await eventually("the first backup exists", timeout: .seconds(60)) {
                    try await fixture.record(EtcdCluster.self, "orders")?.status.backup?.lastSuccessTime != nil
                }
                var members: Set<String> = []
                for _ in 0..<3 { members.insert(try await backUp().status.member) }
                #expect(members.count == 3)
                try await inspect(every: "9m")
                let agreed = try await status("backups agree") {
                    $0.message.contains("evidence: backups of all members")
                }
                #expect(agreed.message.hasPrefix("the values of 3 members were last compared at"))
                #expect(try await Self.work(etcd) == (0, 3 + 4))
                #expect(try await fixture.succeed("describe", "ec", "orders").contains("ago; limit 1ms"))
                let api = try fixture.client(engine)
                let metrics = try await api.http.send(
                    HTTPClientRequest(path: "/metrics", headers: [("Authorization", "Bearer \(api.token)")]))
                let held = metrics.text.split(separator: "\n").filter {
                    $0.hasPrefix("lodestone_member_held_seconds_total{")
                }
                #expect(held.count == 3 && !held.contains { $0.hasSuffix(" 0") }, "\(held)")

                try await fixture.killAndStart(&controller)
                let restart = Timestamp.now
                try await eventually { Timestamp.now.wholeSeconds > restart }
                try await inspect(every: "8m")
                let after = try await status("a new run") { $0.lastRunTime ?? restart > restart }
                #expect(after.verdict == .consistent, "\(after.message)")
                #expect(
                    after.evidence.map { $0.figures["comparedAt"] } == agreed.evidence.map { $0.figures["comparedAt"] })
                #expect(try await Self.work(etcd) == (0, 3 + 4))

                try await inspect(every: "5s")
                _ = try await status("the values are compared again, although backups exist") {
                    $0.message.hasPrefix("3 members agree") && $0.message.contains("evidence: snapshots")
                }
                try await inspect(every: "10m")

                let first = try await backUp().status.member
                let victim = try #require(etcd.members.first { $0.name > first } ?? etcd.members.first)
                #expect(try damage(victim.dataDirectory + "/member/snap/db", at: "needle-in") > 0)
                let json = try await fixture.succeed("backup", "orders", "--wait", "-o", "json")
                #expect(try EtcdBackup(document: Value(json: json)).isInDoubt)
                try await inspect(every: "9m")
                let found = try await status("the key is named") { $0.evidence.contains { $0.difference != nil } }
                let accused = found.evidence.filter { $0.verdict == .diverged }
                #expect(accused.map(\.member) == [victim.name] && accused.first?.difference?.keys.map(\.key) == ["key"])

                let check = ["check", "--endpoints", etcd.endpoints[0], "--only", "consistency"]
                let spared = try await fixture.lodestone(all: check + ["--hold-limit", "1ms"])
                #expect(spared.status == 3 && spared.output.contains("\"key\""), "\(spared.output)")
                #expect(try await Self.work(etcd).hashes == 0)
                #expect(try await fixture.lodestone(all: check).status == 3)
                #expect(try await Self.work(etcd).hashes == 6)
            }
        }
    }

    @Test("A check reads one snapshot of each member, for the comparison and the keyspace together")
    func snapshotsOfCheck() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let clients = try etcd.endpoints.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0)) }
            try await clients[0].put(Array("large".utf8), [UInt8](repeating: 7, count: 1_300_000))
            for client in clients {
                try await eventually { try await client.status().databaseSizeInUse > 1_300_000 }
            }
            try await ControllerFixture.run { fixture, _ in
                let result = try await fixture.lodestone(all: [
                    "check", "--endpoints", etcd.endpoints[0], "--hold-limit", "1ms", "-o", "json",
                ])
                #expect(result.output.contains("ValueNearLimit"), "\(result.output)")
                #expect(result.output.contains("evidence: snapshots"), "\(result.output)")
                try await eventually { try await Self.work(etcd).snapshots >= 3 }
                #expect(try await Self.work(etcd) == (hashes: 0, snapshots: 3))
            }
        }
    }

    @Test("The checklist searches for Kubernetes only within the limit", arguments: RealEtcd.availableReleases)
    func checklist(release: RealEtcd.Version) async throws {
        try await withRealEtcd(version: release) { etcd in
            try await ControllerFixture.run { fixture, _ in
                func compaction(limit: String) async throws -> Substring {
                    try await fixture.apply(
                        """
                        apiVersion: lodestone.dev/v1alpha1
                        kind: EtcdCluster
                        metadata: {name: orders}
                        spec: {provider: Imported, endpoints: ["\(etcd.endpoints[0])"], holdLimit: \(limit)}
                        """)
                    try await fixture.waitForCluster("orders")
                    let lines = try await fixture.succeed("advise", "orders").split(separator: "\n")
                    return try #require(lines.first { $0.contains("Compaction") })
                }
                // One millisecond allows 2,500 keys.
                try await SteadyWriter.fill(etcd.endpoints[0], (0..<3000).map { "/registry/events/shop/\($0)" })
                #expect(try await compaction(limit: "100ms").contains("left to Kubernetes"))
                #expect(try await compaction(limit: "1ms").contains("off; needed unless"))
                try await etcd.etcdctl("put", "compact_rev_key", "1")
                #expect(try await compaction(limit: "1ms").contains("left to Kubernetes"))
            }
        }
    }

    @Test(
        "A user that only reads gets a record without backups, and a warning that lists what is missing",
        arguments: RealEtcd.availableReleases)
    func readOnlyImport(release: RealEtcd.Version) async throws {
        try await withRealEtcd(version: release) { etcd in
            for user in ["root:secret", "viewer:secret"] { try await etcd.etcdctl("user", "add", user) }
            try await etcd.etcdctl("role", "add", "read")
            try await etcd.etcdctl("role", "grant-permission", "read", "read", "", "--from-key")
            try await etcd.etcdctl("user", "grant-role", "viewer", "read")
            try await etcd.etcdctl("auth", "enable")
            try await ControllerFixture.run { fixture, _ in
                try writeTextFile(fixture.file("password"), "secret")
                let words = [
                    "import", "shop", "--endpoints", etcd.endpoints[0], "--user", "viewer", "--password-file",
                    fixture.file("password"),
                ]
                let refused = try await fixture.lodestone(all: words + ["--keep-last", "3"])
                #expect(
                    refused.status == 1 && refused.errors.contains("\"--keep-last\" needs backups"), "\(refused.errors)"
                )
                let done = try await fixture.lodestone(all: words)
                #expect(done.status == 0 && done.errors.contains("no backups, change log"), "\(done.errors)")
                let cluster = try #require(try await fixture.record(EtcdCluster.self, "shop"))
                #expect(cluster.spec.backup == nil && cluster.status.readyMembers == 1)
                #expect(try await Self.work(etcd) == (0, 0))
            }
        }
    }
}
