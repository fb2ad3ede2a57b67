import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// The names of the keys in which members differ.
@Suite(.timeLimit(.minutes(5)))
struct MemberComparisonTests {
    @Test("A member that has lost the last write of the cluster lacks this key")
    func lostWrite() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine(name: "comparison")
            defer { engine.shutdown() }
            let clients = try etcd.endpoints.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0)) }
            for index in 0..<5 { _ = try await clients[0].put("often", "\(index)") }
            try await clients[0].compact(at: 4, isPhysical: true)
            let leader = try await clients[0].status().leader
            let follower = try await clients[0].status().header.memberID == leader ? 1 : 0
            // The member that receives this transaction does not apply it, but the others do: a defect of etcd.
            await #expect(throws: EtcdError.self) {
                try await clients[follower].commit(
                    Transaction(then: [
                        .put(PutRequest(Array("lost".utf8), [1])),
                        .range(RangeRequest(.key(Array("often".utf8)), revision: 2)),
                    ]))
            }
            let evidence = etcd.members.map { member in
                MemberEvidence(
                    member: member.name, endpoint: member.clientURL,
                    verdict: member.index == follower ? .diverged : .consistent, figures: [:], message: "")
            }
            let comparison = MemberComparison(scratch: etcd.scratchDirectory) { url in
                EtcdClient(engine: engine, endpoint: try Endpoint(url: url))
            }
            let found = try await comparison.differences(of: MemberVerdict(evidence).pairs)
            let difference = try #require(found[etcd.members[follower].name])
            #expect(difference.count == 1 && difference.keys.map(\.key) == ["lost"], "\(difference)")
            #expect(difference.keys.first?.difference == .missing)
        }
    }

    @Test("Which revision shows a difference")
    func revision() {
        func compare(_ own: Int64, _ applied: ClosedRange<UInt64>, _ other: Int64, _ otherApplied: ClosedRange<UInt64>)
            -> Int64
        { ComparedMember.comparableRevision((own, applied), (other, otherApplied)) }
        // No writes in between: all data is compared.
        #expect(compare(6, 9...9, 7, 9...9) == 7)
        #expect(compare(7, 9...9, 6, 9...9) == 7)
        // The member has applied more and is behind nevertheless.
        #expect(compare(6, 12...14, 7, 9...10) == 7)
        // The member has newer writes, or has not applied everything yet.
        #expect(compare(9, 12...14, 7, 9...10) == 7)
        #expect(compare(6, 8...8, 7, 9...9) == 6)
    }
}
