import Etcd
import Model
import TestSupport
import Testing
import Transport

/// After any harm to a storage and one check, every point that the report promises restores what was written then.
@Suite(.timeLimit(.minutes(10)), .enabled(if: RealMinIO.isInstalled, "run scripts/fetch-companions"))
struct RestoreMapTests {
    @Test("A bucket loses a segment, another one and a backup get wrong bytes, and the log pauses")
    func harm() async throws {
        try await RealMinIO.with { minio in
            let bucket = try await minio.makeBucket()
            try await ControllerFixture.run { fixture, _ in
                try await fixture.succeed(
                    "create", "secret", "login", "--from-literal", "accessKeyID=\(minio.accessKeyID)", "--from-literal",
                    "secretAccessKey=\(minio.secretAccessKey)")
                func apply(log: Bool) async throws {
                    let storage = "{endpoint: \"\(minio.url)\", bucket: \(bucket), credentialsSecretRef: {name: login}}"
                    let policy =
                        "interval: 24h, \(log ? "log: {interval: 1s}, " : "")storage: {type: S3, s3: \(storage)}"
                    try await fixture.apply(
                        ControllerFixture.manifest("orders", size: 1, more: "  backup: {\(policy)}"))
                }
                func status() async throws -> ClusterBackupStatus? {
                    try await fixture.record(EtcdCluster.self, "orders")?.status.backup
                }
                func segments() async throws -> [String] {
                    try await minio.names(in: bucket).filter { $0.contains("/log/") }.sorted()
                }
                try await apply(log: true)
                let cluster = try await fixture.waitForCluster("orders")
                try await fixture.succeed("wait", "ec/orders", "--for", "condition=Logged", "--timeout", "60s")
                let client = EtcdClient(
                    engine: minio.engine, endpoint: try Endpoint(url: cluster.status.members[0].endpoint))
                var writes: [(start: Timestamp, end: Timestamp, revision: Int64)] = [(.now, .now, 1)]
                /// Writes, and returns the name of the segment with that change.
                @discardableResult func write(isLogged: Bool = true) async throws -> String {
                    let (start, count) = (Timestamp.now, try await segments().count)
                    try await client.put("key", "\(writes.count + 1)")
                    if isLogged {
                        try await eventually("the change is stored", timeout: .seconds(60)) {
                            try await segments().count > count
                        }
                    }
                    writes.append((start, .now, Int64(writes.count + 1)))
                    // Each state lasts for a whole second.
                    try await Task.sleep(for: .milliseconds(1100))
                    return try await segments().last ?? ""
                }
                try await write()
                let lost = try await write()
                try await fixture.succeed("backup", "orders", "--name", "second")
                try await write()
                try await apply(log: false)
                try await eventually("the log is off", timeout: .seconds(60)) { try await status()?.log == nil }
                try await write(isLogged: false)
                try await apply(log: true)
                try await eventually("the log has caught up", timeout: .seconds(60)) {
                    try await status()?.log?.revision == 5
                }
                try await fixture.succeed("backup", "orders", "--name", "third")
                try await client.compact(at: 5)
                let damaged = try await write()
                try await write()

                try await minio.delete(lost, in: bucket)
                try await minio.overwrite(damaged, in: bucket)
                let data = try await minio.names(in: bucket).first { $0.contains("-third-") && $0.contains("snapshot") }
                try await minio.overwrite(try #require(data), in: bucket)
                try await fixture.succeed("backup", "verify", "second")
                // etcd still has the revision of the damaged segment, but not that of the lost one.
                let map = try await eventually("the map shows the harm", timeout: .seconds(90)) {
                    try await status()?.maps.first.flatMap { map in
                        let causes = map.faults.filter(\.backup.isEmpty).map(\.cause)
                        let isSettled =
                            map.faults.contains { $0.backup.contains("-third-") } && !causes.contains(.damaged)
                        return isSettled && causes.contains(.missing) && map.spans.last?.lastRevision == 7 ? map : nil
                    }
                }
                #expect(map.gaps.contains { $0.cause == .timesUnknown } && map.openGap == nil, "\(map.gaps)")
                #expect(try await fixture.lodestone("report", "orders").output.contains("RestoreGap"))

                let directory = try TemporaryDirectory("map", holdsMembers: false)
                var (time, promised) = (writes[0].start.nextWholeSecond, 0)
                while time <= map.spans.last?.to ?? writes[0].start {
                    defer { time = time + .seconds(1) }
                    // The answer changes only near a write, and at the ends of the spans.
                    let edges = writes.map(\.end) + map.spans.flatMap { [$0.from, $0.to] }
                    guard edges.contains(where: { max($0 - time, time - $0) <= .seconds(1) }) else { continue }
                    let export = try await fixture.lodestone(
                        "snapshot", "export", "ec/orders", directory.file("\(time).db"), "--at-time", "\(time)")
                    let isPromised = map.spans.contains { $0.from <= time && time <= $0.to }
                    #expect(export.status == 0 || !isPromised, "\(time): \(export.errors)")
                    guard export.status == 0, isPromised || !export.errors.contains("the backup of that second") else {
                        continue
                    }
                    let first = writes.last { $0.end <= time }?.revision ?? 1
                    let last = writes.last { $0.start <= time }?.revision ?? 1
                    #expect(
                        (first...last).contains { export.output.contains("revision \($0),") },
                        "\(time): \(export.output)")
                    promised += isPromised ? 1 : 0
                }
                #expect(promised >= 3, "\(map.spans)")
                let restore = try await fixture.lodestone(
                    "restore", "copy", "--source-cluster", "orders", "--latest", "--size", "1")
                #expect(restore.status == 0 && restore.errors.contains("-third-"), "\(restore)")
                #expect(try await fixture.record(EtcdCluster.self, "copy")?.status.restore?.revision == 7)
            }
        }
    }
}
