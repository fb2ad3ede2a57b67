import Etcd
import Model
import Hosts
import Testing

@testable import Controller
@testable import Members
@testable import Plans

/// Members on the machines that their record lacks; the record has `orders-0`, last seen at raft index 50.
struct UnrecordedMembersTests {
    private static var cluster: EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.metadata.uid = "u"
        (cluster.status.incarnation, cluster.status.clusterID) = ("a", "c1")
        var member = MemberStatus()
        (member.name, member.host, member.id, member.peerURL) = ("orders-0", "h0", "1", "http://h0:2")
        (member.raftAppliedIndex, member.settings) = (50, MemberSettings())
        cluster.status.members = [member]
        return cluster
    }

    private static func home(
        _ number: Int, list: [Int], at index: UInt64, runs: Bool = true, of incarnation: String = "a",
        owner: String = "u"
    ) -> FoundHome {
        let name = "orders-\(number)"
        var stored = StoredMembers()
        stored.index = index
        stored.members = list.map {
            EtcdMember(
                id: MemberID(UInt64($0 + 1)), name: "orders-\($0)", peerURLs: ["http://h\($0):2"], clientURLs: [])
        }
        let identity = MemberIdentity(
            cluster: "default/orders", clusterUID: owner, incarnation: incarnation, member: name)
        let found = FoundMember(
            home: MemberHome(
                place: ["default", "orders", incarnation, name], below: "/data", owner: identity, pid: runs ? 9 : nil,
                clientURL: "", holdsData: true),
            identity: RaftIdentity(member: MemberID(UInt64(number + 1)), cluster: 0xc1),
            addresses: MemberAddresses(client: "http://h\(number):1", peer: "http://h\(number):2"), stored: stored)
        return found.facts(on: "h\(number)")
    }

    @Test(
        "Newer members are taken over, former ones are not, and those that may serve prevent a recovery",
        arguments: [
            ([home(1, list: [1], at: 90)], nil, ["orders-1"], true),
            ([home(1, list: [1], at: 90, runs: false)], nil, ["orders-1"], false),
            // etcd 3.4 stores the index only with a write.
            ([home(1, list: [1], at: 40)], nil, ["orders-1"], true),
            // It was replaced while its machine was away.
            ([home(1, list: [0, 1, 2], at: 40)], nil, [], false),
            ([home(1, list: [0, 1, 2], at: 90)], [1, 2, 3], ["orders-1"], false),
            ([home(1, list: [0, 1, 2], at: 90)], [1, 3, 4], [], false),
            // The cluster was recovered after the records were saved.
            ([home(0, list: [0], at: 5, of: "b")], nil, [], true),
            ([home(1, list: [1], at: 90, owner: "other")], nil, [], true),
            ([home(0, list: [0], at: 90)], nil, [], false),
        ] as [([FoundHome], Set<MemberID>?, [String], Bool)])
    func decision(found: [FoundHome], listed: Set<MemberID>?, missing: [String], isRefused: Bool) {
        let unrecorded = UnrecordedMembers(of: Self.cluster, among: found)
        #expect(unrecorded.missing(listed: listed).map(\.name) == missing)
        #expect(((try? unrecorded.requireNoneServes()) == nil) == isRefused)
    }

    @Test("Without a quorum the record gets the newest member list; with one it only gets the missing members")
    func members() throws {
        let found = [Self.home(1, list: [1, 2, 3], at: 90)]
        let adopted = try Adoption(of: found, "a", for: Self.cluster).members
        let unrecorded = UnrecordedMembers(of: Self.cluster, among: found)
        let alone = unrecorded.members(taking: adopted, listed: nil)
        #expect(alone.map(\.name) == ["orders-1", "orders-2", "orders-3"])
        #expect(alone[0].id == "2" && alone[0].host == "h1" && alone[0].settings != nil)
        #expect(unrecorded.members(taking: adopted, listed: [2, 3, 4]).map(\.name) == ["orders-0", "orders-1"])
    }

    @Test("A retired member and a silent machine prevent a recovery, because the successor may run there")
    func silentHost() throws {
        var member = MemberRemains(name: "orders-0")
        try MemberRemains.requireNoSuccessor(of: [member], on: ["h1"])
        member.quarantineTime = Timestamp(secondsSinceEpoch: 1)
        try MemberRemains.requireNoSuccessor(of: [member], on: [])
        let refusal = #expect(throws: ChangeRefusal.self) {
            try MemberRemains.requireNoSuccessor(of: [member], on: ["h1"])
        }
        #expect(refusal?.description.contains("lodestone host remove h1") ?? false)
    }
}
