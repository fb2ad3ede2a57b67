import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import KeyRestore
@testable import Services

/// The writes of a restore of keys, on real etcd with low limits.
@Suite(.timeLimit(.minutes(5)))
struct GuardedWriterTests {
    private static func write(_ key: String, bytes: Int = 1, lease: Int64 = 0) -> KeyWritePlan.Write {
        KeyWritePlan.Write(
            entry: KeyRestoreEntry(Array(key.utf8), nil, .create), value: [UInt8](repeating: 1, count: bytes),
            lease: lease, present: nil)
    }

    @Test("A stage begins when the one before it has ended, and empty ranges hide no key")
    func stages() async throws {
        try await withRealEtcd { etcd in
            let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: etcd.endpoints[0]))
            var writes = (1000..<3000).map { Self.write("\($0)") }
            for index in writes.indices { writes[index].stage = UInt8(index / 700) }
            for key in ["1499", "2100", "2999"] { try await client.put(key, "newer") }
            var reader = PresentKeyReader(
                members: EtcdEndpoints(client), revision: try await client.latestRevision(), limit: 1 << 20)
            reader.knownWalls = { [Array("2100".utf8)] }
            let present = try await reader.values(of: writes.reversed().map(\.entry.key.bytes))
            #expect(present.map(\.keyText) == ["1499", "2100", "2999"])

            var writer = GuardedWriter(writes, to: EtcdEndpoints(client))
            await writer.run()
            #expect(writes.indices.filter { writer.results[$0].outcome != .written } == [499, 1100, 1999])
            let stages = writer.written { _ in true }.map { ($0.revision, $0.write.stage ?? 0) }.sorted(by: <).map(\.1)
            #expect(stages == stages.sorted())
        }
    }

    @Test("A conflict or a limit concerns only its key, the order holds, and an alarm stops the rest")
    func writes() async throws {
        let limits = ["ETCD_MAX_TXN_OPS": "10", "ETCD_MAX_REQUEST_BYTES": "100000"]
        let etcd = try await RealEtcd.start(members: 1, environment: limits)
        let client = EtcdClient(engine: HTTPEngine(), endpoint: try Endpoint(url: etcd.endpoints[0]))
        let members = EtcdEndpoints(client)
        var writes = (100..<200).map { Self.write("\($0)", bytes: 12_000) }
        (writes[30], writes[50]) = (Self.write("130", bytes: 200_000), Self.write("150", lease: 7))
        try await client.put("170", "newer")
        var writer = GuardedWriter(writes, to: members)
        await writer.run()
        let others = writer.results.enumerated().filter { $0.element.outcome != .written }
        #expect(
            others.map { "\($0.offset) \($0.element.outcome)" } == ["30 notWritten", "50 notWritten", "70 conflict"])
        let latest = try await client.latestRevision()
        await #expect(throws: KeyReadingError.self) {
            try await PresentKeyReader(members: members, revision: latest, limit: 1 << 20)
                .values(of: writes.map(\.entry.key.bytes))
        }
        let reader = PresentKeyReader(members: members, revision: latest, limit: 2 << 20)
        let stored = try await reader.values(of: writes.map(\.entry.key.bytes)).filter { $0.valueText != "newer" }
        let revisions = writer.results.map(\.revision).filter { $0 > 0 }
        #expect(stored.count == 97 && stored.map(\.modRevision) == revisions && revisions == revisions.sorted())

        _ = try await client.activateAlarm(EtcdAlarm(memberID: 1, kind: .noSpace))
        var stopped = GuardedWriter((200..<220).map { Self.write("\($0)", bytes: 90_000) }, to: members)
        await stopped.run()
        #expect(stopped.failure?.code == .noSpace)
        #expect(stopped.results.map(\.outcome) == [.unknown] + Array(repeating: .notWritten, count: 19))
        try await etcd.stopAll()
    }
}
