import Etcd
import Glibc
import Inspectors
import Model
import Observers
import TestSupport
import Testing

/// Users and leases of real members: silent while they change, found when one member holds others.
@Suite(.timeLimit(.minutes(10)))
struct InventoryFindingTests {
    private func judge(_ etcd: RealEtcd) async -> Judgement {
        var budget = ComparisonBudget()
        let observer = ConsistencyObserver.forTests(MemberFinder(engine: sharedEngine), pause: .milliseconds(50))
        let observation = await observer.observe(
            ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(60), budget: &budget)
        return ConsistencyInspector(thresholds: InspectionThresholds()).inspect(observation)
    }

    /// Replaces bytes in the database of a stopped member.
    private func edit(_ member: RealEtcd.Member, _ changes: [(old: [UInt8], new: [UInt8])]) throws {
        let path = "\(member.dataDirectory)/member/snap/db"
        var bytes = try readFile(path)
        for (old, new) in changes {
            try #require(bytes.firstRange(of: old) != nil)
            bytes.replace(old, with: new)
        }
        try writeFile(bytes, to: path)
    }

    @Test("Changing users and leases are no difference; a member with another user and another lease is accused")
    func differs() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let client = try etcd.client()
            try await client.userAdd("alicealice", password: nil)
            _ = try await client.leaseGrant(timeToLive: .seconds(3600), id: 0x0101_0101_0101_0101)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    for number in 0..<60 {
                        let lease = try await client.leaseGrant(timeToLive: .seconds(3600))
                        try await client.roleAdd("role-\(number)")
                        try await client.leaseRevoke(lease.id)
                        try await client.roleDelete("role-\(number)")
                    }
                }
                for _ in 0..<3 {
                    let judgement = await judge(etcd)
                    #expect(judgement.verdict == .consistent, "\(judgement)")
                }
                try await group.waitForAll()
            }
            // A write stores the applied index, so that the member does not repeat the changes at its start.
            try await client.put("key", "value")
            #expect(await judge(etcd).verdict == .consistent)

            try await etcd.stop(2)
            // The ID of a lease is a varint in its record.
            let lease: [UInt8] = [0x81, 0x82, 0x84, 0x88, 0x90, 0xa0, 0xc0, 0x80, 0x01]
            try edit(
                etcd.members[2],
                [(Array("alicealice".utf8), Array("alicealicf".utf8)), (lease, [0x82] + lease.dropFirst())])
            try await etcd.launch(2)
            try await etcd.waitUntilHealthy()
            let judgement = await judge(etcd)
            #expect(judgement.verdict == .diverged)
            #expect(Set(judgement.findings.map(\.code)) == [.usersDiffer, .leasesDiffer], "\(judgement)")
            #expect(judgement.findings.allSatisfy { $0.members == [etcd.members[2].name] })
        }
    }
}
