import HTTP2
import Telemetry

/// The open calls of all clients, and the memory that they occupy.
final class CallTable {
    /// The bytes that calls and connections hold for clients.
    var bufferedBytes: Int = 0
    private var calls: [UInt64: Call] = [:]
    private var lastID: UInt64 = 0

    var count: Int { calls.count }

    subscript(id: UInt64) -> Call? { calls[id] }

    func nextID() -> UInt64 {
        lastID += 1
        return lastID
    }

    func add(_ call: Call) {
        calls[call.id] = call
        call.peer.calls += 1
    }

    func remove(_ call: Call) {
        if calls.removeValue(forKey: call.id) != nil { call.peer.calls -= 1 }
    }

    /// Visits the calls that are open now; `visit` may end calls.
    func forEach(_ visit: (Call) -> Void) {
        for call in Array(calls.values) { visit(call) }
    }

    /// Ends calls and connections until at most `limit` bytes are left.
    ///
    /// Those go first that hold the most bytes for the longest time, so a client that reads keeps even a large answer.
    func shed(to limit: Int, loop: GatewayLoop) {
        var holders: [(weight: Double, end: () -> Void)] = []
        func consider(bytes: Int, since: Int64, end: @escaping () -> Void) {
            if bytes > 0 { holders.append((Double(bytes) * Double(loop.now - since + .millisecond), end)) }
        }
        for call in calls.values {
            // A quiet stream holds only its state, which is not stalled.
            let isQuiet = call.kind.isStream && call.answer.isEmpty && call.request.isEmpty
            consider(bytes: call.bufferedBytes, since: isQuiet ? loop.now : call.activeAt, end: call.shed)
        }
        for connection in loop.clients.all {
            consider(bytes: connection.chargedBytes, since: connection.wroteAt, end: connection.shed)
        }
        var count = 0
        for holder in holders.sorted(by: { $0.weight > $1.weight }) where bufferedBytes > limit {
            holder.end()
            count += 1
        }
        loop.logger.warning(
            "The buffers are full, so the gateway ended stalled calls or connections", ["count": .integer(Int64(count))]
        )
    }
}
