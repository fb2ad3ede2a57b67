import Model
import TestSupport
import Testing
import Transport

@testable import Etcd

/// Work on one member never reaches another member.
@Suite(.timeLimit(.minutes(5)))
struct MemberConnectionTests {
    @Test("A member that has another ID is neither changed nor believed")
    func proof() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            var client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let own = MemberKey(try await client.status().header)
            let other = MemberKey(clusterID: own.clusterID, memberID: MemberID(own.memberID.rawValue ^ 1))
            let refusal = await #expect(throws: EtcdError.self) {
                _ = try await MemberConnection.open(to: other, through: client)
            }
            #expect(refusal?.code == .otherMember)

            let connection = try await MemberConnection.open(to: own, through: client)
            try await connection.defragment(timeout: .seconds(60))
            #expect(MemberKey(try await connection.status().header) == own)
            let rejection = await #expect(throws: EtcdError.self) {
                try await connection.moveLeader(to: other.memberID)
            }
            #expect(rejection?.code == .badLeaderTransferee)

            client.member = own
            #expect(try await client.hashKV().header.memberID == own.memberID)
            var barred = client
            barred.isBarred = { $0 == own.clusterID }
            #expect(await #expect(throws: EtcdError.self) { try await barred.status() }?.code == .otherCluster)
            client.member = other
            #expect(await #expect(throws: EtcdError.self) { try await client.hashKV() }?.code == .otherMember)
        }
    }
}
