import HTTP2
import Synchronization

/// The connections to one server: how many are open, how many calls use them, and which transfers wait for one.
///
/// `@unchecked Sendable` is correct because other threads only pass on the reference and read the constants. Only the
/// engine's thread uses the counts and the queues.
final class EndpointPool: @unchecked Sendable {
    /// The protocol, which determines who runs the transfers.
    enum Family: Sendable, Hashable {
        /// HTTP/2 with gRPC messages, by `GRPCConnections`.
        case grpc
        /// HTTP/1.1, by libcurl.
        case http
    }

    private struct Queue {
        var running = 0
        var waiting: [Transfer] = []
        var head = 0

        mutating func popFirst() -> Transfer? {
            while head < waiting.count {
                let first = waiting[head]
                head += 1
                if head * 2 > waiting.count {
                    waiting.removeFirst(head)
                    head = 0
                }
                // Cancelled and expired transfers stay in the queue until they are reached.
                if case .waiting = first.phase {
                    return first
                }
            }
            return nil
        }
    }

    let endpoint: Endpoint
    /// The protocol.
    let family: Family
    /// The scheme, the name and the port in requests.
    let requestURL: String
    /// The rule for libcurl if the host of the connection differs from the name in the URL.
    let connectTo: String?
    private let farewell: @Sendable (EndpointPool.Key, [Int]) -> Void

    struct Key: Hashable, Sendable {
        let endpoint: Endpoint
        let family: Family
    }

    /// The certificates of its gRPC connections, once one was opened with TLS.
    var context: TLSContext?
    /// The numbers of the gRPC connections that wait for a call, the last used one last.
    var idleConnections: [Int] = []
    /// The number of the latest connection for calls of the lane `shared`.
    var sharedConnection: Int?
    /// How often the server or the network has ended that connection; every thread can read it.
    let lostSharedConnections = Atomic<Int>(0)
    private var connections = 0
    private var occupiedConnections = 0
    private var queues: [Lane: Queue] = [:]

    /// Creates a pool.
    ///
    /// `farewell` is called with its gRPC connections when no channel and no call uses it any more.
    init(_ key: Key, farewell: @escaping @Sendable (Key, [Int]) -> Void) {
        endpoint = key.endpoint
        family = key.family
        requestURL = key.endpoint.requestURL
        connectTo = key.endpoint.connectTo
        self.farewell = farewell
    }

    deinit { farewell(key, keptConnections) }

    /// The numbers of the gRPC connections that stay open without a call.
    var keptConnections: [Int] { idleConnections + (sharedConnection.map { [$0] } ?? []) }

    var key: Key { Key(endpoint: endpoint, family: family) }

    /// Whether libcurl probably has an idle connection.
    ///
    /// This is an estimate, because libcurl selects the connection. A transfer that finds none starts again and opens a
    /// connection.
    var hasIdleConnection: Bool { connections > occupiedConnections }

    /// Counts the transfer as running, or adds it to the queue.
    ///
    /// Returns whether it can start now.
    func admit(_ transfer: Transfer) -> Bool {
        if transfer.request.kind != .call {
            return true
        }
        let lane = transfer.request.lane
        guard queues[lane, default: Queue()].running < lane.width else {
            transfer.phase = .waiting
            queues[lane, default: Queue()].waiting.append(transfer)
            return false
        }
        queues[lane, default: Queue()].running += 1
        return true
    }

    /// Ends a running transfer.
    ///
    /// Returns the next transfer from the queue, which then counts as running.
    func release(_ transfer: Transfer) -> Transfer? {
        if transfer.request.kind != .call {
            return nil
        }
        let lane = transfer.request.lane
        guard let next = queues[lane, default: Queue()].popFirst() else {
            queues[lane, default: Queue()].running -= 1
            return nil
        }
        return next
    }

    /// Records a new connection to this server.
    func opened() { connections += 1 }

    func closed() { connections -= 1 }

    /// Records that an attempt uses a connection.
    func occupied() { occupiedConnections += 1 }

    /// Records that an attempt released its connection.
    func vacated() { occupiedConnections -= 1 }
}
