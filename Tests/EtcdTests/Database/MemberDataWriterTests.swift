import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Etcd

/// The restore tool of each release judges the data directories that Lodestone writes.
@Suite(.timeLimit(.minutes(5)))
struct MemberDataWriterTests {
    private static let token = "restored"

    @Test(
        "Three members get the files that etcd's tool writes, serve the same hash and take a write",
        arguments: RealEtcd.availableVersions)
    func judged(version: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: version) { etcd in
            let snapshot = "\(etcd.scratchDirectory)/snapshot.db"
            let (revision, hash) = try await Self.fill(etcd, savingTo: snapshot)
            let peers = etcd.members.map { EtcdMember(name: $0.name, peerURLs: [$0.peerURL]) }
            let cluster = RestoredCluster(members: peers, token: Self.token)
            for member in etcd.members {
                try await etcd.kill(member.index)
                let ours = "\(member.dataDirectory)/member"
                try File.removeTree(ours)
                try File.makeDirectory("\(ours)/snap")
                try File.copyFile(snapshot, to: "\(ours)/snap/db")
                let own = try #require(cluster.members.first { $0.name == member.name })
                var writer = MemberDataWriter(of: own.id, in: cluster)
                writer.etcdVersion = EtcdVersion(version.number)
                try writer.write(into: ours)
                try Self.compare(ours, with: try await Self.restore(snapshot, for: member, of: etcd))
            }
            for member in etcd.members { try await etcd.launch(member.index) }
            try await etcd.waitUntilHealthy()
            for member in etcd.members {
                let answer = try await etcd.client(member.index).hashKV()
                #expect(answer.hash == hash && answer.header.revision == revision)
                #expect(answer.header.clusterID == cluster.id)
            }
            let listed = try await etcd.client().memberList().members
            #expect(Set(listed.map(\.id)) == Set(cluster.members.map(\.id)))
            try await etcd.etcdctl("put", "later", "1")
            for member in etcd.members {
                #expect(try await etcd.client(member.index).latestRevision() == revision + 1)
            }
        }
    }

    @Test("A database of etcd 3.4 gets a term and its voters only for a later version", arguments: ["3.4.23", "3.6.0"])
    func term(version: String) throws {
        let directory = try TemporaryDirectory("writer")
        try File.makeDirectory(directory.file("snap"))
        let alarm: [UInt8] = [8, 1, 16, 2]  // CORRUPT of member 1
        try SystemContent(buckets: ["meta": [:], "alarm": [alarm: []]]).writeWithoutKeys(to: directory.file("snap/db"))
        let cluster = RestoredCluster(members: [EtcdMember(name: "a", peerURLs: ["http://a:1"])], token: Self.token)
        var writer = MemberDataWriter(of: cluster.members[0].id, in: cluster)
        writer.etcdVersion = EtcdVersion(version)
        writer.raise = (1, 100)
        try writer.write(into: directory.path)
        let file = try DatabaseFile(path: directory.file("snap/db"))
        let summary = try file.summary()
        #expect(summary.revision == 100 && summary.compactRevision == 100 && summary.alarms.isEmpty)
        #expect(summary.term == (version == "3.4.23" ? nil : 1))
        #expect((try SystemContent(of: file).buckets["meta"]?[Array("confState".utf8)] == nil) == (version == "3.4.23"))
    }

    /// Writes keys, leases and a role, compacts a part of the history, and saves a snapshot.
    private static func fill(_ etcd: RealEtcd, savingTo path: String) async throws -> (revision: Int64, hash: UInt32) {
        var workload = Workload(etcd: etcd)
        try await workload.run(rounds: 10)
        let client = try etcd.client(timeout: .seconds(60))
        try await etcd.etcdctl("role", "add", "reader", endpoint: 0)
        _ = try await client.compact(at: 5, isPhysical: true)
        try await client.put("last", "1")
        try await etcd.etcdctl("snapshot", "save", path, endpoint: 0)
        let answer = try await client.hashKV()
        return (answer.header.revision, answer.hash)
    }

    /// Runs the tool, and returns the directory `member` that it has written.
    private static func restore(_ snapshot: String, for member: RealEtcd.Member, of etcd: RealEtcd) async throws
        -> String
    {
        let directory = "\(member.dataDirectory).tool"
        let tools = try #require(etcd.version.directory)
        let peers = etcd.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
        let result = try await ChildProcess.run(
            "\(tools)/\(etcd.version == .v3_4 ? "etcdctl" : "etcdutl")",
            [
                "snapshot", "restore", snapshot, "--data-dir", directory, "--name", member.name,
                "--initial-cluster", peers, "--initial-cluster-token", token,
                "--initial-advertise-peer-urls", member.peerURL,
            ], environment: ["ETCDCTL_API": "3"], timeout: .seconds(60))
        try #require(result.status == 0, "\(result.errors)")
        return "\(directory)/member"
    }

    private static func compare(_ ours: String, with theirs: String) throws {
        let log = "wal/0000000000000000-0000000000000000.wal"
        let members = LoggedMembers(files: ["\(theirs)/\(log)"]).members
        #expect(members.count == 3 && LoggedMembers(files: ["\(ours)/\(log)"]).members == members)
        #expect(try records(in: "\(ours)/\(log)") == records(in: "\(theirs)/\(log)"))

        // The tool of etcd 3.7 writes no raft snapshot.
        let raft = try #require(RaftSnapshot(newestIn: "\(ours)/snap"))
        #expect(raft.index == 3 && raft.members.map(\.id).sorted() == members.map(\.id))
        if let other = RaftSnapshot(newestIn: "\(theirs)/snap") {
            // The tool sorts the IDs as text, which is another order if one has a leading zero.
            let urls = [other, raft].map { $0.members.sorted { $0.id < $1.id }.map(\.peerURLs) }
            #expect(other.index == raft.index && urls[0] == urls[1])
        }

        let own = try DatabaseFile(path: "\(ours)/snap/db")
        let other = try DatabaseFile(path: "\(theirs)/snap/db")
        #expect(own.trailer == nil)
        #expect(try own.summary().hash == other.summary().hash)
        #expect(try own.leases() == other.leases())
        #expect(try comparable(own) == comparable(other))
        let stored = try own.storedMembers()
        #expect(Set(stored.members) == Set(members) && stored.leftovers.isEmpty)
    }

    /// The type of each record of a log and its numbers: IDs, terms, indexes and the vote.
    private static func records(in path: String) throws -> [[UInt64]] {
        var found: [[UInt64]] = []
        let bytes = try #require(try File.read(path, upTo: 16_384))
        bytes.withUnsafeBytes { file in
            _ = LogRecord.forEach(in: file) { record in
                found.append([record.type] + record.numbers(record.type == LogRecord.snapshot ? 2 : 3))
                return true
            }
        }
        return found
    }

    /// The small buckets without the members and the voters, of which the tools leave the former ones.
    private static func comparable(_ file: DatabaseFile) throws -> [String: [[UInt8]: [UInt8]]] {
        var buckets = try SystemContent(of: file).buckets
        buckets["members"] = nil
        buckets["meta"]?[Array("confState".utf8)] = nil
        return buckets.filter { !$0.value.isEmpty }
    }
}
