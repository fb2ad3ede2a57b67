import Model
import TestSupport
import Testing

@testable import Etcd

/// Compares the figures of a snapshot with the answers of the server that sent it.
@Suite(.timeLimit(.minutes(10)))
struct LiveDatabaseTests {
    @Test(
        "Summary and offline HashKV equal the server's after deletions, leases, transactions and compactions",
        arguments: RealEtcd.availableVersions)
    func figures(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let server = Server(etcd: etcd)
            try await server.compare("a fresh cluster")

            var workload = Workload(etcd: etcd)
            try await workload.run(rounds: 30)
            let first = try await server.compare("no compaction")
            #expect(first.compactRevision == nil)
            #expect(first.leases > 0)
            #expect(first.tombstones > 0)

            let middle = first.revision / 2
            try await etcd.etcdctl("compact", "\(middle)")
            let scheduled = try await server.compare("a compaction just scheduled")
            #expect(scheduled.compactRevision == middle)

            try await workload.run(rounds: 12)
            try await etcd.etcdctl("compact", "--physical", "\(scheduled.revision)")
            let physical = try await server.compare("a physical compaction")
            #expect(physical.records < first.records)

            try await etcd.restart(0)
            try await server.compare("a restart")
            try await etcd.etcdctl("defrag")
            try await server.compare("a defragmentation")
        }
    }

    @Test(
        "The keep-set is empty if every key is deleted at the compact revision", arguments: RealEtcd.availableReleases)
    func everythingDeleted(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let server = Server(etcd: etcd)
            for key in ["a", "b", "c"] { try await etcd.etcdctl("put", key, "value") }
            try await etcd.etcdctl("del", "--prefix", "")
            let before = try await server.compare("all keys deleted")
            #expect(before.liveKeys == 0)
            try await etcd.etcdctl("compact", "--physical", "\(before.revision)")
            let after = try await server.compare("compacted at the deletion")
            #expect(after.revision == before.revision)
            #expect(after.compactRevision == before.revision)
        }
    }

    @Test("Authentication, users, roles, alarms and members are read", arguments: RealEtcd.availableVersions)
    func system(version: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: version) { etcd in
            let user = "root:secret"
            try await etcd.etcdctl("user", "add", user)
            try await etcd.etcdctl("role", "add", "reader")
            try await etcd.etcdctl("role", "add", "root")
            try await etcd.etcdctl("user", "grant-role", "root", "root")
            let path = "\(etcd.scratchDirectory)/system.db"
            // The leader stores the version some seconds after the start.
            try await eventually("the cluster's version is stored", timeout: .seconds(30), poll: .milliseconds(500)) {
                try await etcd.etcdctl("snapshot", "save", path, endpoint: 1)
                return try DatabaseFile(path: path).summary().clusterVersion?.hasPrefix(version.rawValue) ?? false
            }
            let summary = try DatabaseFile(path: path).summary()
            #expect(summary.users == 1)
            try await etcd.etcdctl("user", "add", "by-certificate", "--no-password")
            try await etcd.etcdctl("snapshot", "save", "\(path)1", endpoint: 1)
            #expect(
                try DatabaseFile(path: "\(path)1").users().map { "\($0.name) \($0.hasPassword)" }
                    == ["by-certificate false", "root true"])
            #expect(summary.roles == 2)
            #expect(summary.authEnabled == false)
            #expect(summary.alarms.isEmpty)
            #expect(summary.members.map(\.name).sorted() == ["m0", "m1", "m2"])
            // etcd 3.5.1 does not store the attributes that a member publishes after its start.
            let published = version == .v3_5 ? [] : etcd.endpoints.sorted()
            #expect(summary.members.flatMap(\.clientURLs).sorted() == published)
            #expect(summary.members.allSatisfy { $0.peerURLs.count == 1 && !$0.isLearner && $0.id != 0 })
            #expect(summary.consistentIndex > 0)

            try await etcd.etcdctl("auth", "enable")
            try await etcd.etcdctl("snapshot", "save", "\(path)2", "--user", user, endpoint: 1)
            #expect(try DatabaseFile(path: "\(path)2").summary().authEnabled)
        }
    }

    @Test("The snapshot of a full member contains the alarm")
    func alarm() async throws {
        try await withRealEtcd(quota: 16384 * 10) { etcd in
            let value = String(repeating: "x", count: 100_000)
            try await eventually("the quota is used up") {
                do {
                    try await etcd.etcdctl("put", "big", value)
                    return false
                } catch {
                    return true
                }
            }
            let path = "\(etcd.scratchDirectory)/alarm.db"
            try await etcd.etcdctl("snapshot", "save", path)
            let summary = try DatabaseFile(path: path).summary()
            #expect(summary.alarms.count == 1)
            #expect(summary.alarms.first?.kind == .noSpace)
            #expect(summary.alarms.first?.memberID == summary.members.first?.id)
        }
    }

    @Test("The file of a running member is refused, the file of a stopped member is read")
    func memberFile() async throws {
        try await withRealEtcd { etcd in
            let client = try etcd.client(timeout: .seconds(60))
            for number in 0..<20 { try await client.put("key-\(number)", "value") }
            let path = "\(etcd.members[0].dataDirectory)/member/snap/db"
            let error = #expect(throws: DatabaseError.self) { try DatabaseFile(path: path) }
            #expect(error?.code == .inUse)
            try await etcd.stop(0)
            let file = try DatabaseFile(path: path)
            #expect(file.trailer == nil)
            #expect(try file.summary().liveKeys == 20)
            let missing = #expect(throws: DatabaseError.self) { try file.verifyTrailer() }
            #expect(missing?.code == .trailerMissing)
        }
    }
}

/// Compares the status of a running cluster with one member with a snapshot of it.
struct Server {
    let etcd: RealEtcd

    @discardableResult
    func compare(_ when: Comment) async throws -> DatabaseSummary {
        let path = "\(etcd.scratchDirectory)/snapshot-\(uniqueName()).db"
        try await etcd.etcdctl("snapshot", "save", path)
        let file = try DatabaseFile(path: path)
        try file.verifyTrailer()
        try OutlineComparison(try readFile(path), in: etcd.scratchDirectory, when)
        let rule = TombstoneRule(etcdVersion: etcd.version.number)
        let summary = try file.summary(tombstones: rule)
        let live = try await hash(at: summary.revision)
        #expect(live.revision == summary.revision, when)
        #expect(summary.hash.hash == live.hash, when)
        #expect(summary.hash.compactRevision == live.compactRevision, when)
        #expect(summary.liveKeys == live.keys, when)
        #expect(summary.versionGaps == 0, when)
        #expect(try file.hashKV(at: summary.revision, tombstones: rule) == summary.hash, when)
        let first = max(1, live.compactRevision + 1)
        for revision in stride(from: first, through: summary.revision, by: max(1, Int(summary.revision - first) / 7)) {
            let past = try await hash(at: revision)
            let found = try file.hashKV(at: revision, tombstones: rule)
            #expect(found.hash == past.hash, "\(when), at revision \(revision)")
        }
        return summary
    }

    /// The server's hash at a revision.
    ///
    /// For revision 0, etcd returns the hash of its latest revision.
    private func hash(at revision: Int64) async throws -> (
        hash: UInt32, revision: Int64, compactRevision: Int64, keys: Int
    ) {
        let client = try etcd.client(timeout: .seconds(60))
        let keys = try await client.count(.all)
        let latest = try await client.hashKV()
        // Up to 3.4.26 and 3.5.9, etcd refuses a request for the compact revision by its number.
        let answer = revision <= latest.compactRevision ? latest : try await client.hashKV(revision: revision)
        return (answer.hash, latest.header.revision, latest.compactRevision, Int(keys))
    }
}
