import Model
import Testing

@testable import Etcd

struct WatchTableTests {
    /// A table with two watches on an open stream.
    ///
    /// Their numbers are 1 and 2.
    private func connected(
        ordered: Bool = false, doubtsToken: Bool = false, reportsProgress: Bool = false
    ) -> WatchTable {
        var table = WatchTable()
        let options = WatchOptions(reportsProgress: reportsProgress)
        let early = [table.add(10, .prefix("a"), from: 5, options), table.add(20, .prefix("b"), from: nil, options)]
        #expect(early == [nil, nil])
        let requests = table.connect(hasOrderedProgress: ordered, doubtsToken: doubtsToken)
        #expect(requests.count == 2)
        return table
    }

    private func describe(_ effects: [WatchTable.Effect]) -> [String] {
        effects.map { effect in
            switch effect {
            case .deliver(let key, let batch): "\(key): \(batch.summary) up to \(batch.revision)"
            case .fail(let key, let error): "\(key): \(error.code)"
            case .reconnect(let error): "reconnect: \(error.code)"
            }
        }
    }

    private func receive(_ table: inout WatchTable, _ message: WatchMessage) -> [String] {
        describe(table.receive(message, from: "http://m0"))
    }

    @Test("Events are delivered to the watch with their number")
    func delivery() throws {
        var table = connected()
        #expect(receive(&table, try .make(1, created: true)).isEmpty)
        #expect(receive(&table, try .make(2, revision: 30, created: true)).isEmpty)
        #expect(receive(&table, try .make(1, events: [("a1", 6)])) == ["10: [\"a1@6\"] up to 6"])
        #expect(receive(&table, try .make(2, events: [("b1", 31)])) == ["20: [\"b1@31\"] up to 31"])
    }

    @Test("The answers to a heartbeat are ignored, and later watches still get theirs")
    func heartbeat() throws {
        var table = connected()
        // A future watch gets no progress report from new releases, so every heartbeat must also create a watch.
        let beat = table.beat()
        #expect(beat.count == 3 && beat[1...] == [WatchRequest.cancel(3), WatchRequest.progress])
        let late = table.add(30, .prefix("c"), from: 7, WatchOptions())
        #expect(late == WatchRequest.create(.prefix("c"), number: 4, revision: 7, WatchOptions()))
        for number in Int64(1)...4 { #expect(receive(&table, try .make(number, created: true)).isEmpty) }
        #expect(receive(&table, try .make(3, canceled: true)).isEmpty)
        #expect(table.isEstablished(30))
        #expect(receive(&table, try .make(4, events: [("c1", 8)])) == ["30: [\"c1@8\"] up to 8"])
        // A user who may not read the key gets a rejection.
        _ = table.beat()
        let rejection = try WatchMessage.make(
            -1, created: true, canceled: true, reason: "etcdserver: permission denied")
        #expect(receive(&table, rejection).isEmpty)
        #expect(table.count == 3)
        table.disconnect()
        #expect(table.beat().isEmpty)
    }

    @Test("Watches ask for fragments only on request, and only until they have caught up")
    func fragments() throws {
        var table = connected()
        table.disconnect()
        table.asksForFragments = true
        let request = table.connect(hasOrderedProgress: false, doubtsToken: false).first
        #expect(request == WatchRequest.create(.prefix("a"), number: 3, revision: 5, WatchOptions(), inFragments: true))
        #expect(request != WatchRequest.create(.prefix("a"), number: 3, revision: 5, WatchOptions()))
        #expect(table.receive(try .make(3, revision: 9, events: [("a1", 8)]), from: "m").count == 1)
        let effects = table.receive(try .make(3, revision: 9, events: [("a1", 9)]), from: "m")
        guard case .deliver = effects.first, case .reconnect = effects.last else {
            Issue.record("the watch has caught up, but the effects are \(effects)")
            return
        }
    }

    @Test("After a broken stream every watch gets a new number and starts after its last delivered revision")
    func resumption() throws {
        var table = connected()
        _ = receive(&table, try .make(1, created: true))
        _ = receive(&table, try .make(2, revision: 30, created: true))
        _ = receive(&table, try .make(1, events: [("a1", 8)]))
        table.disconnect()
        let requests = table.connect(hasOrderedProgress: false, doubtsToken: false)
        #expect(
            requests == [
                WatchRequest.create(.prefix("a"), number: 3, revision: 9, WatchOptions()),
                WatchRequest.create(.prefix("b"), number: 4, revision: 31, WatchOptions()),
            ])
        #expect(receive(&table, try .make(1, events: [("a1", 8)])).isEmpty)
        #expect(receive(&table, try .make(3, events: [("a1", 8), ("a2", 9)])) == ["10: [\"a2@9\"] up to 9"])
    }

    @Test("A compaction ends only its own watch, and the error contains the compact revision")
    func compaction() throws {
        var table = connected()
        _ = receive(&table, try .make(1, created: true))
        _ = receive(&table, try .make(2, created: true))
        let effects = table.receive(
            try .make(1, revision: 0, cluster: 0, canceled: true, compacted: 40), from: "http://m0")
        #expect(describe(effects) == ["10: compacted"])
        guard case .fail(_, let error) = effects[0] else { return }
        #expect(error.compactRevision == 40)
        #expect(table.count == 1)
    }

    @Test("A refusal without a number belongs to the next unanswered watch")
    func refusal() throws {
        var table = connected()
        _ = receive(&table, try .make(1, created: true))
        let reason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"
        #expect(
            receive(&table, try .make(-1, created: true, canceled: true, reason: reason)) == ["20: permissionDenied"])
    }

    @Test("A refusal that may come from an expired token leads to a new token first")
    func forgottenToken() throws {
        var table = connected(doubtsToken: true)
        let reason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"
        let refusal = try WatchMessage.make(-1, created: true, canceled: true, reason: reason)
        #expect(receive(&table, refusal) == ["reconnect: unauthenticated"])
        #expect(table.count == 2)
    }

    @Test("A parked watch ignores events, and later continues after its last delivered revision")
    func parking() throws {
        var table = connected()
        _ = receive(&table, try .make(1, created: true))
        _ = receive(&table, try .make(1, events: [("a1", 8)]))
        let parked = table.park(10)
        #expect(parked == WatchRequest.cancel(1))
        #expect(receive(&table, try .make(1, events: [("a1", 9)])).isEmpty)
        let request = WatchRequest.create(.prefix("a"), number: 3, revision: 9, WatchOptions())
        let requests = [table.unpark(10), table.unpark(10)]
        #expect(requests == [request, nil])
    }

    @Test("Progress counts only if the member reports it in order", arguments: [true, false])
    func progress(_ ordered: Bool) throws {
        var table = connected(ordered: ordered, reportsProgress: true)
        _ = receive(&table, try .make(1, created: true))
        _ = receive(&table, try .make(2, revision: 30, created: true))
        let expected = ordered ? ["10: [] up to 50", "20: [] up to 50"] : []
        #expect(receive(&table, try .make(-1, revision: 50)) == expected)
        table.disconnect()
        let requests = table.connect(hasOrderedProgress: ordered, doubtsToken: false)
        let options = WatchOptions(reportsProgress: true)
        #expect(requests[0] == WatchRequest.create(.prefix("a"), number: 3, revision: ordered ? 51 : 5, options))
    }

    @Test("Another cluster at the same address ends all watches")
    func otherCluster() throws {
        var table = connected()
        _ = receive(&table, try .make(1, created: true))
        #expect(
            receive(&table, try .make(2, cluster: 8, created: true)) == [
                "10: otherCluster", "20: otherCluster", "reconnect: otherCluster",
            ])
        #expect(table.count == 0)
    }
}
