import Etcd
import Model
import Testing

@testable import Observers

/// The combined meaning of several member lists, in any order.
struct MemberListsTests {
    private static func member(_ id: MemberID, _ url: String? = nil) -> EtcdMember {
        EtcdMember(id: id, name: "m\(id)", clientURLs: [url ?? "http://h\(id):1"])
    }

    private static func answer(
        _ endpoint: String, cluster: ClusterID, term: UInt64 = 1, _ members: EtcdMember...
    ) -> MemberLists.Answer {
        MemberLists.Answer(endpoint: endpoint, clusterID: cluster, raftTerm: term, members: members)
    }

    private static let own = [
        answer("a", cluster: 7, member(1), member(2)), answer("b", cluster: 7, member(1), member(2), member(3)),
    ]
    private static let foreign = answer("c", cluster: 8, member(9))

    @Test("The members are the union of all lists of the record's cluster, in any order")
    func union() {
        for answers in [Self.own + [Self.foreign], [Self.foreign] + Self.own.reversed()] {
            let lists = MemberLists(answers: answers, silent: [], expected: 7)
            #expect(lists.clusterID == 7)
            #expect(lists.members.map(\.id) == [1, 2, 3])
            #expect(lists.strangers == [ForeignEndpoint(endpoint: "c", clusterID: 8)])
            #expect(lists.problem?.message == "the members' lists differ (a: m1, m2; b: m1, m2, m3)")
            #expect(!lists.isSettled)
        }
    }

    @Test("Lists that agree are settled, also if an endpoint does not answer")
    func settled() {
        let lists = MemberLists(answers: [Self.own[0]], silent: ["b"], expected: nil)
        #expect(lists.isSettled && lists.clusterID == 7 && lists.members.count == 2)
    }

    @Test("Members that have the same name differ by their IDs")
    func names() {
        let answer = Self.answer(
            "a", cluster: 7, EtcdMember(id: 0x1f, name: "default"), EtcdMember(id: 0x2f, name: "default"),
            EtcdMember(id: 3, name: "m3"), EtcdMember(id: 4), EtcdMember(id: 5))
        let lists = MemberLists(answers: [answer], silent: [], expected: 7)
        #expect(lists.distinctMembers.map(\.name).sorted() == ["", "", "default-1f", "default-2f", "m3"])
    }

    @Test("Without a known cluster ID, endpoints of two clusters decide on neither")
    func undecided() {
        let lists = MemberLists(answers: Self.own + [Self.foreign], silent: [], expected: nil)
        #expect(lists.clusterID == nil && lists.members.isEmpty)
        #expect(lists.strangers.map(\.endpoint) == ["a", "b", "c"])
    }

    @Test(
        "Another cluster replaces the record's only if every endpoint belongs to it",
        arguments: [([String](), ClusterID?(8)), (["a"], nil)])
    func replaced(silent: [String], expected: ClusterID?) {
        #expect(MemberLists(answers: [Self.foreign], silent: silent, expected: 7).clusterID == expected)
    }

    @Test("A member has the description of most lists, or of the newest term if they are even")
    func description() {
        let old = Self.member(1, "http://old:1")
        let new = Self.member(1, "http://new:1")
        func url(_ answers: MemberLists.Answer...) -> String? {
            MemberLists(answers: answers, silent: [], expected: nil).members.first?.clientURLs.first
        }
        #expect(
            url(
                Self.answer("a", cluster: 7, term: 9, old), Self.answer("b", cluster: 7, new),
                Self.answer("c", cluster: 7, new)) == "http://new:1")
        #expect(url(Self.answer("a", cluster: 7, old), Self.answer("b", cluster: 7, term: 2, new)) == "http://new:1")
        #expect(url(Self.answer("b", cluster: 7, term: 2, new), Self.answer("a", cluster: 7, old)) == "http://new:1")
    }

    @Test("Members that share a URL are found at the endpoints where they answered")
    func sharedURL() {
        let members = (1...3).map { Self.member(MemberID($0), $0 == 3 ? "http://h3:1" : "http://127.0.0.1:2379") }
        var answer = MemberLists.Answer(endpoint: "http://h2:1", clusterID: 7, raftTerm: 1, members: members)
        answer.memberID = 2
        let lists = MemberLists(answers: [answer], silent: [], expected: nil)
        #expect(lists.ambiguous.map(\.id) == [1, 2])
        #expect(lists.exclusiveURLs(of: members[0]).isEmpty)
        #expect(lists.exclusiveURLs(of: members[2]) == members[2].clientURLs)
        #expect(members.map(lists.endpoint) == [nil, "http://h2:1", nil])
    }
}
