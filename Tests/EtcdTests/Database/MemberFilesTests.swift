import Model
import TestSupport
import Testing

@testable import Etcd

/// What the files of members say about the cluster, compared with the answers of its members.
@Suite(.timeLimit(.minutes(5)))
struct MemberFilesTests {
    @Test(
        "The files of running and stopped members contain IDs and peer URLs", arguments: RealEtcd.availableVersions)
    func members(version: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: version) { etcd in
            let status = try await etcd.etcdctl("endpoint", "status", "-w", "fields", endpoint: 0)
            func number(_ field: String) throws -> UInt64 {
                let line = status.split(separator: "\n").first { $0.hasPrefix("\"\(field)\" : ") }
                return try #require(line?.split(separator: " ").last.flatMap { UInt64($0) }, "\(status)")
            }
            func identity(_ index: Int) throws -> RaftIdentity {
                let logs = "\(etcd.members[index].dataDirectory)/member/wal"
                let name = try #require(directoryEntries(logs).first { $0.hasSuffix(".wal") })
                return try #require(RaftIdentity(logFile: "\(logs)/\(name)"))
            }
            let identities = try (0..<3).map(identity)
            #expect(Set(identities.map(\.member)).count == 3)
            #expect(Set(identities.map(\.cluster)) == [ClusterID(try number("ClusterID"))])
            #expect(identities[0].member == MemberID(try number("MemberID")))

            func database(_ index: Int) -> String { "\(etcd.members[index].dataDirectory)/member/snap/db" }
            // etcd 3.4 stores the index only together with a key.
            try await etcd.etcdctl("put", "a", "b")
            func stored(_ index: Int) async throws -> StoredMembers {
                try await eventually("the running member's file is read") {
                    let stored = try? DatabaseFile.storedMembers(ofRunningMemberAt: database(index))
                    return stored.flatMap { $0.index > 0 ? $0 : nil }
                }
            }
            let running = try await stored(1)
            _ = try await stored(0)
            try await etcd.kill(0)
            let stopped = try DatabaseFile(path: database(0)).storedMembers()
            #expect(stopped.index > 0)
            for stored in [running, stopped] {
                #expect(Set(stored.members.map(\.id)) == Set(identities.map(\.member)))
                #expect(Set(stored.members.flatMap(\.peerURLs)) == Set(etcd.members.map(\.peerURL)))
            }
        }
    }

    @Test("A log that does not begin with the IDs of a member has none")
    func damaged() {
        let checksum: [UInt8] = [4, 0, 0, 0, 0, 0, 0, 0x84, 8, 4, 16, 0, 0, 0, 0, 0]
        let identity: [UInt8] = [8, 0, 0, 0, 0, 0, 0, 0, 8, 1, 26, 4, 8, 5, 16, 7]
        #expect(RaftIdentity(log: checksum + identity) == RaftIdentity(member: 5, cluster: 7))
        for count in 0..<(checksum.count + identity.count) {
            #expect(RaftIdentity(log: Array((checksum + identity)[..<count])) == nil)
        }
        #expect(RaftIdentity(log: Array(repeating: 0xff, count: 64)) == nil)
    }
}
