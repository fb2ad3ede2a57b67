import Model
import Hosts
import Testing

@testable import Controller

struct OrphanBoardTests {
    private static func home(_ place: String, pid: Int32? = nil) throws -> MemberHome {
        MemberHome(
            place: place.split(separator: "/").map(String.init), below: "/data/members", owner: nil, pid: pid,
            clientURL: pid == nil ? "" : "http://127.0.0.1:1", holdsData: true)
    }

    @Test("Nothing is reported before the first search, and a home is new only once")
    func news() throws {
        let board = OrphanBoard()
        #expect(board.metrics.isEmpty && board.findings.isEmpty)
        let homes = [try Self.home("default/orders/x/orders-0", pid: 7), try Self.home("default/orders/x/orders-1")]
        let search = OrphanBoard.Search(host: "local", homes: homes)
        #expect(board.put([search]).map(\.home) == homes)
        #expect(board.put([search]).isEmpty)
        #expect(board.metrics.count == 1)
    }

    @Test("A machine that does not answer keeps its last result, and the finding names it")
    func machines() throws {
        let board = OrphanBoard()
        let homes = [try Self.home("default/orders/x/orders-0", pid: 7)]
        _ = board.put([OrphanBoard.Search(host: "rack2", homes: homes)])
        #expect(board.put([OrphanBoard.Search(host: "rack2", homes: nil)]).isEmpty)
        let finding = try #require(board.findings.first)
        #expect(finding.message.contains("cluster default/orders on machine \"rack2\"; running processes: 7"))
        _ = board.put([OrphanBoard.Search(host: "local", homes: [])])
        #expect(board.findings.isEmpty, "the record of the machine was deleted")
    }

    @Test("A former member of a cluster on another machine has a record, which retires it")
    func formerMembers() throws {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.metadata.uid = "u"
        var home = try Self.home("default/orders/x/orders-0")
        home.owner = MemberIdentity(
            cluster: "default/orders", clusterUID: "u", incarnation: "x", member: "orders-0")
        #expect(OrphanWatch.unclaimed([home], on: "rack2", by: OrphanWatch.Claims(of: [cluster])).isEmpty)
        #expect(OrphanWatch.unclaimed([home], on: "local", by: OrphanWatch.Claims(of: [cluster])) == [home])
        #expect(OrphanWatch.unclaimed([home], on: "rack2", by: OrphanWatch.Claims(of: [])) == [home])
    }

    @Test("Running members are critical and come first; data without a process is a warning")
    func findings() throws {
        let board = OrphanBoard()
        let homes = [
            try Self.home("default/a/x/a-0"), try Self.home("default/b/x/b-0", pid: 7),
            try Self.home("default/b/x/b-1", pid: 8),
        ]
        _ = board.put([OrphanBoard.Search(host: "local", homes: homes)])
        let findings = board.findings
        #expect(findings.map(\.severity) == [.critical, .warning])
        #expect(findings[0].message.contains("2 members of cluster default/b; running processes: 7, 8"))
        #expect(findings[1].message.contains("/data/members/default/a/x/a-0"))
    }

    @Test("A record owns the homes of its own incarnation and members")
    func claims() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.status.incarnation = "x"
        var member = MemberStatus()
        member.name = "orders-0"
        member.peerURL = "http://127.0.0.1:2"
        cluster.status.members = [member, MemberStatus()]
        #expect(OrphanWatch.claims(of: cluster) == [["default", "orders", "x", "orders-0"]])
        cluster.spec.provider = .imported
        #expect(OrphanWatch.claims(of: cluster).isEmpty)
    }
}
