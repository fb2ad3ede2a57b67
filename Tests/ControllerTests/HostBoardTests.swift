import Model
import Nodes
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
}
