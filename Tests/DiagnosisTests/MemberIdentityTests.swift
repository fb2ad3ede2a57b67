import Etcd
import Model
import Testing

@testable import Diagnosis

/// The machines n1 to n3 are at 10.0.0.1 to 10.0.0.3; this node is n2.
struct MemberIdentityTests {
    private static let usualID = MemberID(0x8e9e_05c5_2164_694d)
    private static let cluster = ClusterID(0xcdf8_1819_4e3a_8c32)

    private static func member(_ number: Int, id: MemberID = usualID) -> EtcdMember {
        EtcdMember(
            id: id, name: "n\(number)", peerURLs: ["http://10.0.0.\(number):2380"],
            clientURLs: ["http://10.0.0.\(number):2379"])
    }

    /// A member that has first started without settings.
    private static func unconfigured(_ number: Int) -> EtcdMember {
        var entry = member(number)
        entry.peerURLs = [EtcdMember.defaultPeerURL]
        return entry
    }

    private static func serving(_ member: EtcdMember, among members: [EtcdMember]) -> PeerSighting {
        PeerSighting(
            member: member, cluster: cluster, members: members, revision: 1, servingURL: member.clientURLs[0])
    }

    private static func alone(_ number: Int) -> PeerSighting {
        let list = [unconfigured(number)].locating(usualID, at: member(number).peerURLs)
        return serving(list[0], among: list)
    }

    private func facts(stored: [EtcdMember], others: [PeerSighting], own: [PeerSighting] = []) -> NodeFacts {
        var facts = NodeFacts(own: Self.member(2, id: .noMember))
        facts.disk = .init(
            identity: RaftIdentity(member: Self.usualID, cluster: Self.cluster), members: stored, revision: 1,
            isWhole: true)
        facts.sightings = others + own
        facts.identifyOwn(as: Self.usualID, beside: others)
        facts.markSharedIDs()
        return facts
    }

    @Test("Three clusters that etcd has founded with its defaults are three, with one member each")
    func defaults() {
        let found = facts(stored: [Self.unconfigured(2)], others: [Self.alone(1), Self.alone(3)], own: [Self.alone(2)])
        #expect(found.original == nil && found.ownSighting?.member.name == "n2")
        #expect(found.peers.map(\.member.name) == ["n1", "n3"])
        #expect(found.groups.map(\.names) == [["n1"], ["n3"], ["n2"]])
        #expect(found.groups.map { $0.lists(found.own) } == [false, false, true])
        #expect(Set(found.groups.map { HistoryLine($0) }).count == 3)
        #expect(found.groups[0].hidden.flatMap(\.foundAt) == ["http://10.0.0.1:2380"])
    }

    @Test("The entry of a silent member with the same ID is not that of this node")
    func silentTwin() {
        let third = Self.member(3, id: MemberID(3))
        let found = facts(
            stored: [Self.unconfigured(2)], others: [Self.serving(third, among: [Self.member(1), third])])
        #expect(!found.groups[0].lists(found.own))
    }

    @Test("A copy of a disk, and the disk that a member has left behind, belong to the member that answers")
    func copies() {
        let third = Self.member(3, id: MemberID(3))
        let copy = facts(stored: [Self.member(1)], others: [Self.serving(Self.member(1), among: [Self.member(1)])])
        let left = facts(
            stored: [Self.member(2), third], others: [Self.serving(Self.member(1), among: [Self.member(1), third])])
        for found in [copy, left] { #expect(found.original?.name == "n1" && found.own.id == .noMember) }
    }

    @Test("A member with a new name and address keeps its entry")
    func moved() {
        let members = [Self.member(1), Self.member(3, id: MemberID(3))]
        let found = facts(stored: members, others: [Self.serving(members[1], among: members)])
        #expect(found.original == nil && found.groups[0].lists(found.own))
    }

    @Test(
        "A client URL that names no machine is on that of the peer URL",
        arguments: [
            ("http://10.0.0.1:2380", "http://0.0.0.0:2379", true, "http://10.0.0.1:2379"),
            ("https://[fd00::1]:2380", "https://[::]:2379", false, "https://[fd00::1]:2379"),
            ("http://n1:2380", "http://127.0.0.1:2379", false, "http://n1:2379"),
            ("http://n1:2380", "http://127.0.0.1:2379", true, "http://127.0.0.1:2379"),
            ("http://localhost:2380", "http://0.0.0.0:2379", true, "http://0.0.0.0:2379"),
            ("http://n1:2380", "http://other:2379", false, "http://other:2379"),
        ])
    func clientURL(peer: String, client: String, isHere: Bool, expected: String) {
        #expect(EtcdMember(peerURLs: [peer], clientURLs: [client]).clientAddresses(isHere: isHere) == [expected])
    }
}
