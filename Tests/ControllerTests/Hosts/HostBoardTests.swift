import Model
import Hosts
import Testing
import Transport

@testable import Controller
@testable import Members
@testable import Plans

/// What the controller remembers about machines.
struct HostBoardTests {
    private let engine = HTTPEngine(name: "board")

    /// Connects with machines at the addresses of their records.
    private struct Connector: HostConnector {
        let engine: HTTPEngine

        func host(_ record: EtcdHost) throws -> any MemberHost {
            let address = record.status.address.isEmpty ? "10.0.0.1" : record.status.address
            return try LocalHost(
                LocalHost.Options(root: "/missing", address: address, name: record.metadata.name), engine: engine)
        }
    }

    private func board() throws -> HostBoard {
        HostBoard(
            try LocalHost(LocalHost.Options(root: "/missing"), engine: engine), connector: Connector(engine: engine))
    }

    private static var record: EtcdHost {
        var record = EtcdHost()
        record.metadata = ObjectMeta(name: "b")
        return record
    }

    @Test("Only a controller that asks an outdated agent reports it")
    func outdated() throws {
        let board = try board()
        var record = Self.record
        record.status.version = "1.3.0"
        OutdatedAgents.mark(&record, at: .now)
        _ = try board.connect(record)
        #expect(board.findings().isEmpty)
        board.put(record, silence: nil)
        #expect(board.findings().map(\.code) == [.agentTooOld])
    }

    @Test("A machine is silent since this controller got no answer, whatever its record says")
    func silence() throws {
        let board = try board()
        var record = Self.record
        let now = Timestamp.now
        record.status.conditions.set(
            Condition(.ready, .unknown, reason: "NoAnswer", message: ""), at: now - .seconds(900), generation: nil)
        _ = try board.connect(record)
        board.put(record, silence: "no answer")
        let since = try #require(board.views(at: now).last?.silentSince)
        #expect(now - since < .seconds(300))
    }

    @Test("A record has all machines and only its own Pods, also after one changes its owner or is removed")
    func pods() throws {
        let board = try board()
        let (orders, other) = (ObjectMeta(name: "orders"), ObjectMeta(name: "other"))
        func host(_ name: String, _ purpose: HostPod.Purpose = .member, of owner: ObjectMeta?) -> EtcdHost {
            var record = Self.record
            (record.metadata.name, record.spec.pod) = (name, owner.map { HostPod(in: "k", for: purpose, of: $0) })
            return record
        }
        func names(_ purpose: HostPod.Purpose = .member, of owner: ObjectMeta?) -> String {
            board.views(at: .now, withPodsFor: purpose, of: owner).dropFirst().map(\.name).joined()
        }
        let pods = [
            host("c", of: orders), host("a", of: orders), host("d", .gateway, of: orders), host("e", of: other),
        ]
        for record in pods + [host("b", of: nil)] { _ = try board.connect(record) }
        #expect([names(of: orders), names(.gateway, of: orders), names(of: other)] == ["abc", "bd", "be"])
        #expect(names(of: nil) == "b")
        board.put(host("c", of: other), silence: nil)
        board.remove("b")
        board.remove("e")
        #expect([names(of: orders), names(of: other), names(of: nil)] == ["a", "c", ""])
    }

    @Test("A machine that reports another address for its members gets a new connection, and keeps it")
    func address() throws {
        let board = try board()
        var record = Self.record
        #expect(try board.connect(record).address == "10.0.0.1")
        record.status.address = "10.0.0.2"
        board.put(record, silence: nil)
        #expect(try board.connect(record).address == "10.0.0.2")
        board.put(record, silence: nil)
        _ = try board.connect(record)
        #expect(!board.expectsAnswers, "an unchanged machine is not connected again")
    }

    @Test("The placement expects as much disk space for a member as its host requires")
    func overhead() { #expect(Placement.memberOverhead == Int64(FileSystemSpace.memberOverhead)) }
}
