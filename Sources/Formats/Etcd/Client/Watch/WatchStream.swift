import Model
import Synchronization
import Transport

/// Many watches over one connection to a member, which continue over another connection if it breaks.
///
/// `run()` must be running while watches are read; `withWatchStream` ensures this. The stream sends a request that the
/// member always answers at every heartbeat. If nothing arrives during three heartbeats, if the connection breaks or if
/// the member loses its leader, the stream connects to the next member. There it starts every watch again after the
/// last delivered revision. `WatchPatience` extends that time for a member that needs longer to read the changes.
public final class WatchStream: Sendable {
    public struct Options: Sendable {
        /// How often the stream checks that the member is alive.
        public var heartbeat: Duration = .seconds(10)
        /// How many bytes may wait for the reader of one watch before that watch is paused.
        public var bufferByteCount = 4 << 20
        /// The longest pause between two attempts to connect.
        public var maximumPause: Duration = .seconds(5)
        /// Whether changes may arrive up to 10 ms late, which saves most of the CPU for frequent ones.
        public var isUnhurried: Bool = false
        /// Is asked before each connection to a member; with the answer false, all watches end as `cancelled`.
        package var mayConnect: (@Sendable (EtcdClient) async throws(EtcdError) -> Bool)?

        public init() {}
    }

    struct State {
        var table = WatchTable()
        var buffers: [Int: WatchBuffer] = [:]
        var connection: GRPCStream?
        /// The member that the stream uses or connects to.
        var member: EtcdClient?
        /// The index of the member to which the stream must move.
        var wanted: Int?
        var nextKey = 1
        var lastFailure: EtcdError?
        /// The number of received messages.
        var heard = 0
        /// When the last changes arrived, or a part of them.
        var lastChange: ContinuousClock.Instant?
        var patience: WatchPatience
    }

    private let clients: [EtcdClient]
    let endpointName: String
    let options: Options
    let state: Mutex<State>
    /// Wakes `run` when the first watch is added or a full buffer has space again.
    let wakeup = Wakeup()
    private let moved: Wakeup = Wakeup()

    /// Creates a stream that connects to the first available member.
    public init(_ endpoints: EtcdEndpoints, options: Options = Options()) {
        clients = endpoints.clients
        endpointName = endpoints.clients.map(\.endpoint.url).joined(separator: ", ")
        self.options = options
        state = Mutex(State(patience: WatchPatience(usual: options.heartbeat * 3)))
    }

    /// Why the last connection ended or could not be opened; nil if there was no failure.
    public var lastFailure: EtcdError? { state.withLock { $0.lastFailure } }

    /// The member that the stream uses or connects to; nil between two attempts.
    package var member: EtcdClient? { state.withLock { $0.member } }

    /// The time since the last bytes of a change, whose revision may be incomplete; nil if none has arrived.
    package var timeSinceChange: Duration? { state.withLock { $0.lastChange }?.duration(to: .now) }

    /// Whether the stream has left a silent member, and has not received changes since.
    package var isRetrying: Bool { state.withLock { $0.patience.isRetrying } }

    /// Continues all watches at one of the members, without waiting for the present member or for the end of a pause.
    package func move(to member: EtcdClient) {
        state.withLock { $0.wanted = clients.firstIndex { $0.endpoint.url == member.endpoint.url } }
        moved.wake()
    }

    /// Starts a watch.
    ///
    /// - Parameters:
    ///   - range: the keys to watch.
    ///   - revision: the first revision to deliver, usually the revision of a read plus one; nil for all changes after
    ///     the member created the watch.
    ///   - options: the wanted changes.
    /// - Returns: the watch, which continues until it fails or the object is released.
    public func watch(_ range: KeyRange, from revision: Int64? = nil, options: WatchOptions = WatchOptions()) -> Watch {
        let buffer = WatchBuffer(capacity: self.options.bufferByteCount)
        let key = state.withLock { state in
            let key = state.nextKey
            state.nextKey += 1
            state.buffers[key] = buffer
            if let message = state.table.add(key, range, from: revision, options) { state.connection?.send(message) }
            return key
        }
        wakeup.wake()
        return Watch(key, self, buffer)
    }

    /// Connects to members and delivers changes until the task is cancelled.
    ///
    /// Then all watches end.
    public func run() async {
        var (index, failures) = (0, 0)
        var refused: AuthSession.Token?
        while !Task.isCancelled {
            guard state.withLock({ $0.table.count }) > 0 else {
                await wakeup.wait()
                continue
            }
            if let wanted = state.withLock({ $0.wanted.take() }) { (index, failures, refused) = (wanted, 0, nil) }
            let client: EtcdClient = clients[index % clients.count]
            state.withLock { $0.member = client }
            guard let connection = await untilMoved({ [refused] in await self.serve(client, afterRefusalOf: refused) })
            else {
                disconnect(
                    EtcdError(
                        .cancelled, "the watch left the member", endpoint: client.endpoint.url, isIdempotent: true))
                continue
            }
            disconnect(connection.failure)
            state.withLock { state in
                let code: EtcdError.Code = connection.failure.code
                guard connection.brought else { return }
                state.table.asksForFragments = code == .resourceExhausted || code == .requestTooLarge
                if code == .timeout { state.patience.noteSilence() }
            }
            // A member forgets its tokens when it restarts, so the same member is tried again with a new token.
            let renewsToken = connection.failure.code == .unauthenticated && connection.doubtsToken
            refused = renewsToken ? connection.token : nil
            if renewsToken { continue }
            if connection.failure.code.endsWatches { fail(connection.failure) }
            index += 1
            failures = connection.brought ? 0 : failures + 1
            await untilMoved { [failures] in await self.pause(after: failures) }
        }
        fail(EtcdError(.cancelled, "the watch stream was closed", endpoint: endpointName, isIdempotent: true))
    }

    /// Whether the member confirmed a watch on the current connection.
    func isEstablished(_ key: Int) -> Bool { state.withLock { $0.table.isEstablished(key) } }

    func remove(_ key: Int) {
        let buffer = state.withLock { state in
            if let message = state.table.remove(key) { state.connection?.send(message) }
            return state.buffers.removeValue(forKey: key)
        }
        buffer?.finish(EtcdError(.cancelled, "the watch was closed", endpoint: endpointName, isIdempotent: true))
        wakeup.wake()
    }

    /// Resumes a paused watch whose reader has caught up.
    func hasRoom(_ key: Int) {
        state.withLock { state in
            if let message = state.table.unpark(key) { state.connection?.send(message) }
        }
        wakeup.wake()
    }

    /// Runs `body`; nil if a move or a cancellation has ended it.
    @discardableResult
    private func untilMoved<Result: Sendable>(_ body: @escaping @Sendable () async -> Result) async -> Result? {
        await withTaskGroup(of: Result?.self) { group in
            defer { group.cancelAll() }
            group.addTask { await body() }
            group.addTask {
                while !Task.isCancelled, self.state.withLock({ $0.wanted == nil }) { await self.moved.wait() }
                return nil
            }
            return await group.next() ?? nil
        }
    }

    private func disconnect(_ failure: EtcdError) {
        state.withLock { state in
            (state.connection, state.member) = (nil, nil)
            state.table.disconnect()
            state.lastFailure = failure
        }
    }

    func fail(_ error: EtcdError) {
        let buffers = state.withLock { state in
            state.table.removeAll()
            defer { state.buffers = [:] }
            return state.buffers.values
        }
        for buffer in buffers { buffer.finish(error) }
    }

    private func pause(after failures: Int) async {
        let full = Backoff(first: .milliseconds(50), cap: options.maximumPause).delay(afterFailures: failures + 1)
        do {
            // Random pauses prevent many clients of a member from reconnecting at the same time.
            try await Task.sleep(for: full * Double.random(in: 0.5...1))
        } catch {
            return  // `run` detects the cancellation itself.
        }
    }
}
