import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// What inspections read from the snapshots of real members.
@Suite(.timeLimit(.minutes(5)))
struct MemberSnapshotTests {
    @Test("A report shows what fills the database, and the next one what has changed since")
    func report() async throws {
        try await withClient { client, read in
            for number in 0..<30 {
                _ = try await client.put("/registry/pods/default/pod-\(number)", "value")
                _ = try await client.put("/registry/apps.example.com/jobs/batch/job-\(number)", "value")
            }
            for _ in 0..<5 { _ = try await client.put("/registry/leases/kube-system/leader", "x") }
            let lease = try await client.leaseGrant(timeToLive: .seconds(3600))
            _ = try await client.put("<b>\n", String(repeating: "x", count: 100_000), lease: .id(lease.id))
            let first = try await read(nil, .zero)
            #expect(first.keys == 62 && first.versions == 66 && first.revision == 67)
            #expect(first.prefixes.map(\.prefix).contains("/registry/apps.example.com/jobs/"))
            #expect(first.prefixes.first?.prefix == "" && first.prefixes.first?.keys == 1)
            #expect(first.namespaces.first { $0.prefix == "/registry/pods/default/" }?.keys == 30)
            #expect(first.largestKeys.first?.key == "<b>\\x0a")
            #expect(first.largestKeys.first?.bytes == ByteCount(100_004))
            #expect(first.mostWrittenKeys.first?.key == "/registry/leases/kube-system/leader")
            #expect(first.mostWrittenKeys.first?.writes == 5 && first.mostWrittenKeys.first?.previousWrites == nil)
            #expect(first.leases.count == 1 && first.leases.largest == String(lease.id, radix: 16))
            #expect(first.previous == nil && first.cold == nil)

            _ = try await client.put("/registry/leases/kube-system/leader", "x")
            let second = try await read(first, .zero)
            #expect(second.previous?.revision == 67 && second.previous?.keys == 62)
            #expect(second.mostWrittenKeys.first?.previousWrites == 5 && second.mostWrittenKeys.first?.writes == 6)
            // A report soon after another one is compared with the same earlier report.
            let third = try await read(second, .seconds(600))
            #expect(third.previous == second.previous)
            #expect(third.mostWrittenKeys.first?.previousWrites == 5)
            // All keys but one are older than the first report.
            #expect(second.cold?.keys == 61 && second.cold?.since == first.time)
        }
    }

    @Test("The outline of a backup shows the same needs of node files as its database")
    func nodeFileNeeds() async throws {
        try await withClient { client, _ in
            let filler = String(repeating: "x", count: 3000)
            var set = NodeFileSet()
            set.encryptionPrefixes = ["k8s:enc:aescbc:v1:\(filler.prefix(200)):a:"]
            try await client.put("/registry/secrets/a/known", set.encryptionPrefixes[0] + filler)
            try await client.put("/registry/secrets/a/unknown", "k8s:enc:aesgcm:v1:other:" + filler)
            try await client.put("/bootstrap/1", filler)
            try await client.put(
                "/registry/configmaps/kube-system/kube-root-ca.crt", filler + "-----BEGIN CERTIFICATE-----AAAA-----END")
            try await withTemporaryDirectory { directory in
                let file = try OutlineFile(in: directory, keeping: NodeFileNeeds.keptBytes(knowing: [set]))
                for try await piece in try await client.snapshot() {
                    try piece.withBytes { try file.append($0, of: 0) }
                }
                let whole = try await MemberSnapshot.read(client, named: "m0", scratch: directory).database
                let needs = try NodeFileNeeds(of: try file.finish(named: "m0"), knowing: [set])
                #expect(try needs == NodeFileNeeds(of: DatabaseOutline(whole), knowing: [set]))
                #expect(needs.encrypted == [set.encryptionPrefixes[0]: 1, "k8s:enc:aesgcm:v1:other:": 1])
                #expect(needs.authorities.count == 1 && needs.tokenKeys == ["/bootstrap/1"])
            }
        }
    }

    /// Lends the client of a member, and a function that reads a report after another one.
    private func withClient(
        _ body: (EtcdClient, (KeyspaceReport?, Duration) async throws -> KeyspaceReport) async throws -> Void
    ) async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "snapshots")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            try await body(client) { previous, window in
                let stream = try await client.snapshot()
                defer { stream.cancel() }
                let snapshot = try await MemberSnapshot.receive(stream, from: "m0", scratch: etcd.scratchDirectory)
                return try await KeyspaceReport.read(
                    snapshot, from: "m0", after: previous, coldAge: .zero, window: window)
            }
        }
    }
}
