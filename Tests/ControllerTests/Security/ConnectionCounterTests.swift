import Model
import Hosts
import Testing
import Transport

@testable import Controller
@testable import Members

struct ConnectionCounterTests {
    private struct Connector: HostConnector {
        let machine: TestMachine

        func host(_ record: EtcdHost) -> any MemberHost { machine }
    }

    @Test("A machine that cannot count makes only the connections of its members unknown")
    func unknown() async throws {
        let engine = HTTPEngine(name: "connections")
        defer { engine.shutdown() }
        let machine = TestMachine(try LocalHost(.init(root: "/missing", name: "b"), engine: engine), at: "/missing")
        let board = HostBoard(
            try LocalHost(.init(root: "/missing"), engine: engine), connector: Connector(machine: machine))
        var host = EtcdHost()
        host.metadata = ObjectMeta(name: "b")
        _ = try board.connect(host)
        var cluster = EtcdCluster()
        cluster.spec.provider = .local
        cluster.status.members = ["b", ""].enumerated().map { index, host in
            var member = MemberStatus()
            (member.name, member.host) = ("orders-\(index)", host)
            (member.endpoint, member.peerURL) = ("http://127.0.0.1:1", "http://127.0.0.1:2")
            return member
        }
        let counter = ConnectionCounter(hosts: board)
        let own = "the member does not listen at its client port 1"
        #expect(await counter.connections(of: cluster).map(\.message) == ["machine \"b\" does not answer", own])

        // The call fails at a machine that answers otherwise.
        board.put(host, silence: nil)
        machine.isSilent = true
        let found = await counter.connections(of: cluster)
        #expect(found.map(\.member) == ["orders-0", "orders-1"] && found.map(\.connections) == [nil, nil])
        #expect(found.map(\.message) == ["no answer", own] && !board.isSilent("b"))

        cluster.spec.provider = .imported
        #expect(await counter.connections(of: cluster).isEmpty)
    }

    @Test("Other numbers of connections are routine; numbers that become unknown are not")
    func routine() {
        var member = MemberConnections()
        (member.member, member.connections) = ("orders-0", 3)
        var old = EtcdInspectionStatus()
        old.connections = [member]
        var new = old
        new.connections[0].connections = 4
        #expect(InspectionReconciler.isRoutine(new, since: old))
        (new.connections[0].connections, new.connections[0].message) = (nil, "no answer")
        #expect(!InspectionReconciler.isRoutine(new, since: old))
    }
}
