import Model
import System
import TestSupport
import Testing

@testable import Etcd

/// The members in the files of real etcd, after the histories that leave wrong entries in its database.
@Suite(.timeLimit(.minutes(5)))
struct StoredMembersTests {
    /// What the files of the first member show while it runs.
    private func disk(of etcd: RealEtcd) async throws -> StoredMembers {
        let member = "\(etcd.members[0].dataDirectory)/member"
        let logs = directoryEntries("\(member)/wal").filter { $0.hasSuffix(".wal") }.sorted()
        return try await eventually("the database is read") {
            try? DatabaseFile.storedMembers(ofRunningMemberAt: "\(member)/snap/db")
        }.completed(snapshots: "\(member)/snap", logFiles: logs.map { "\(member)/wal/\($0)" })
    }

    private func save(_ etcd: RealEtcd) async throws -> String {
        let path = "\(etcd.scratchDirectory)/snapshot.db"
        try await etcd.etcdctl("put", "key", "value", endpoint: 0)
        try await etcd.etcdctl("snapshot", "save", path, endpoint: 0)
        return path
    }

    @Test(
        "A promoted learner is a voter with its name and its last peer URLs, with and without a raft snapshot",
        arguments: RealEtcd.availableReleases, [nil, 2] as [Int?])
    func promoted(version: RealEtcd.Version, snapshotCount: Int?) async throws {
        try await withRealEtcd(version: version, snapshotCount: snapshotCount) { etcd in
            try await etcd.withPromotedLearner(named: "joined") { id, peerURL in
                let urls = [peerURL, "http://127.0.0.2:9"]
                try await etcd.etcdctl("member", "update", id, "--peer-urls", urls.joined(separator: ","))
                // raft commits this addition, and etcd then rejects it.
                await #expect(throws: TestSupportError.self) {
                    try await etcd.etcdctl("member", "add", "twin", "--learner", "--peer-urls", peerURL)
                }
                let alone = try DatabaseFile(path: try await save(etcd)).summary().membership
                #expect(alone.members.map(\.isLearner) == [false, false] && alone.leftovers.isEmpty)
                #expect(alone.isInDoubt == (version == .v3_4))
                if version == .v3_5_16 { #expect(alone.members.map(\.name).sorted() == ["", "m0"]) }

                let stored = try await disk(of: etcd)
                #expect(stored.members.map(\.name).sorted() == ["joined", "m0"] && !stored.isInDoubt)
                let joined = try #require(stored.members.first { $0.id.text == id })
                #expect(joined.peerURLs == urls && !joined.isLearner && joined.clientURLs.count == 1)
            }
        }
    }

    @Test(
        "After a restore with etcd's own tool, the former members are no members",
        arguments: RealEtcd.availableReleases)
    func restored(version: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 2, version: version) { former in
            try await withRealEtcd(version: version, snapshot: try await save(former)) { etcd in
                let alone = try DatabaseFile(path: try await save(etcd)).storedMembers()
                #expect(alone.isInDoubt == (version == .v3_4))
                #expect(alone.members.count == (version == .v3_4 ? 3 : 1))

                let stored = try await disk(of: etcd)
                #expect(stored.members.map(\.peerURLs) == [[etcd.members[0].peerURL]] && !stored.isInDoubt)
                let left = version == .v3_4 ? former.members.map(\.peerURL) : []
                #expect(stored.leftovers.flatMap(\.peerURLs).sorted() == left.sorted())
            }
        }
    }

    @Test("A removal that no quorum has committed does not count", arguments: RealEtcd.availableVersions)
    func uncommitted(version: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 2, version: version) { etcd in
            try await etcd.etcdctl("put", "key", "value", endpoint: 0)
            let before = try await eventually("the database has both members") {
                let stored = try await disk(of: etcd)
                return stored.index > 0 && stored.members.count == 2 ? stored : nil
            }
            for index in 0..<2 { try await etcd.kill(index) }
            let path = "\(etcd.members[0].dataDirectory)/member/wal/0000000000000000-0000000000000000.wal"
            let (end, log) = (try WriteAheadLog.validLength(of: path), try WriteAheadLog(files: [path]))
            let bytes = Array(try WriteAheadLog.content(of: path).prefix(end))
            var sum = CRC32C()
            _ = bytes.withUnsafeBytes { file in
                LogRecord.forEach(in: file) {
                    sum = CRC32C(continuing: $0.checksum)
                    return true
                }
            }
            var entry = ProtobufWriter()
            for (field, number) in [1, log.term, log.index + 1].enumerated() { entry.uint64(field + 1, number) }
            entry.message(4) { change in
                change.uint64(2, 1)
                change.uint64(3, before.members[1].id.rawValue)
            }
            let longer = "\(etcd.scratchDirectory)/0000000000000000-0000000000000000.wal"
            try File.append(bytes + LogRecord.frame(LogRecord.entry, entry.bytes, &sum), to: longer)
            #expect(LoggedMembers(files: [longer]).members.count == 1)
            #expect(before.completed(snapshots: etcd.scratchDirectory, logFiles: [longer]) == before)
        }
    }

    @Test(
        "A database alone is judged by its confState",
        arguments: [
            ([1], nil, [1], false), ([1, 2], nil, [1, 2], true), ([1, 2], [1, 2], [1, 2], false),
            ([1, 2, 3], [3], [3], true), ([1], [1, 2], [1], false), ([3, 4], [1, 2], [3, 4], false),
        ] as [([UInt64], [UInt64]?, [UInt64], Bool)])
    func alone(bucket: [UInt64], voters: [UInt64]?, members: [UInt64], isInDoubt: Bool) {
        let stored = StoredMembers(
            bucket: bucket.map { EtcdMember(id: MemberID($0)) },
            configuration: voters.map { RaftConfiguration(voters: $0.map { MemberID($0) }) }, index: 1)
        #expect(stored.members.map(\.id.rawValue) == members && stored.isInDoubt == isInDoubt)
        #expect(stored.leftovers.map(\.id.rawValue) == bucket.filter { !members.contains($0) })
    }

    @Test("confState keeps all 64 bits of an ID, and one that cannot be read counts as missing")
    func configuration() {
        let read = RaftConfiguration(json: Array(#"{"voters":[18446744073709551557],"learners":[2]}"#.utf8))
        #expect(read == RaftConfiguration(voters: [MemberID(18_446_744_073_709_551_557)], learners: [2]))
        for text in ["", "{", "{}", #"{"voters":["a"]}"#] { #expect(RaftConfiguration(json: Array(text.utf8)) == nil) }
    }
}
