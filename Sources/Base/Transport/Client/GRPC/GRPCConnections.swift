import HTTP2
import Synchronization

/// Runs the gRPC transfers of an engine: it chooses and opens their connections, repeats them, and ends them.
///
/// A call of the lane `shared` joins the shared connection of its server. Any other call has a connection for itself
/// while it runs, so that a large or stuck call delays no other. A stream has one that ends with it. Sockets are opened
/// and written only in `flush`, once for each turn of the loop. Only the engine's thread uses the object.
final class GRPCConnections {
    /// How often a call is sent again that the server refused without processing it.
    private static let refusalLimit: Int = 3
    /// How many idle connections to a server are kept: as many as its lanes can use.
    private static let idleLimit: Int = Lane.allCases.reduce(0) { $0 + $1.width }

    /// How many handshakes of shared connections run before further probes of unconnected servers wait.
    private static let handshakeLimit: Int = 24
    /// A longer handshake does not count, because its server may be silent.
    private static let longestHandshake: Duration = .seconds(1)

    private struct CachedContext {
        weak var context: TLSContext?
    }

    /// The memory in which all connections work.
    let buffers: HTTP2Link.Buffers = HTTP2Link.Buffers()
    private unowned let loop: EngineLoop
    private var all: [Int: GRPCConnection] = [:]
    private var lastNumber: Int = Poller.grpc.lowerBound
    private var due: [GRPCConnection] = []
    /// The connections that wait for the addresses of a host; a slow name server costs one thread for each name.
    private var lookups: [String: [Int]] = [:]
    /// The connections that have further addresses to try.
    private var dialing: [GRPCConnection] = []
    /// The shared connections that may still be in their TLS handshakes, with the starts of these.
    private var handshakes: [Int: ContinuousClock.Instant] = [:]
    /// The members of a cluster share their certificates, which cost more to read than a handshake.
    private var contexts: [TLSOptions: CachedContext] = [:]
    private var contextLimit: Int = 16
    private var unhurried: UnhurriedSockets?

    init(_ loop: EngineLoop) { self.loop = loop }

    /// Starts a transfer, or adds it to the queue of its lane.
    func start(_ transfer: Transfer) {
        if transfer.request.isShared || transfer.pool.admit(transfer) { attempt(transfer) }
    }

    /// Ends a transfer that the client no longer wants.
    func abandon(_ transfer: Transfer, on connection: GRPCConnection, _ failure: TransferFailure) {
        connection.remove(transfer)
        // The server may be gone, so later calls use another connection. A cancelled call that had a connection for
        // itself closes it too, because the rest of a large answer would delay the next one.
        // But a slow handshake continues for later calls. If each call began another, an overload would never end.
        let wasConnecting: Bool = connection.isNew && !(transfer.isRider && connection.link.isGreeted)
        // For the same reason, a connection with TLS stays if this process may have caused the delay.
        let wasHeldUp: Bool =
            connection.handshakeStart != nil && connection.link.isGreeted && loop.hasStalled(since: transfer.lastSign)
        if connection.isShared ? failure.isDeadline && !wasConnecting && !wasHeldUp : transfer.stream != nil {
            connection.isRetired = true
        }
        connection.ended.append((transfer, .failed(failure)))
        settle(connection)
        schedule(connection)
    }

    /// Continues a stream whose observer was full or had nothing to send.
    func resume(_ transfer: Transfer, on connection: GRPCConnection, sending: Bool) {
        connection.resume(transfer, sending: sending)
        schedule(connection)
    }

    /// Whether an event continues the opening of a connection with TLS.
    func isOpening(_ event: Poller.Event) -> Bool {
        all[event.tag].map { !$0.link.isOpen && $0.endpoint.scheme == .https } ?? false
    }

    func handle(_ event: Poller.Event) {
        guard let connection = all[event.tag] else { return }
        perform(on: connection) { () throws(TransferFailure) in try connection.link.handle(event) }
        schedule(connection)
    }

    /// The poller for streams whose messages may wait; nil if it cannot be created.
    func unhurriedPoller() -> Poller? {
        unhurried = unhurried ?? UnhurriedSockets(in: loop.poller)
        return unhurried?.poller
    }

    /// Handles the events of that poller.
    func handleUnhurried() {
        unhurried?.runRound { event in
            handle(event)
            return all[event.tag]?.link.isBusy ?? false
        }
    }

    /// Connects to a host whose lookup has ended.
    func resolved(_ host: String, _ answer: NameLookup.Answer) {
        for connection in (lookups.removeValue(forKey: host) ?? []).compactMap({ all[$0] }) { dial(connection, answer) }
    }

    /// Whether so few TLS handshakes run that a further one would not wait for them.
    var hasRoomForHandshakes: Bool {
        guard handshakes.count >= Self.handshakeLimit else { return true }
        let oldest: ContinuousClock.Instant = .now - Self.longestHandshake
        return handshakes.values.count { $0 > oldest } < Self.handshakeLimit
    }

    /// When `flush` must be called although no event occurs.
    var nextTimer: ContinuousClock.Instant? {
        let round: ContinuousClock.Instant? = unhurried?.pace.nextRound
        guard let dial = dialing.compactMap(\.link.nextDial).min() else { return round }
        return min(dial, round ?? dial)
    }

    /// Opens the new connections, and sends what was added since the last call.
    func flush() {
        if let round = unhurried?.pace.nextRound, round <= .now { handleUnhurried() }
        for connection in dialing where connection.link.nextDial.map({ $0 <= .now }) == true {
            perform(on: connection) { () throws(TransferFailure) in try connection.link.dialNext() }
        }
        while !due.isEmpty {
            for connection in exchange(&due, with: []) {
                connection.isDue = false
                guard all[connection.number] != nil else { continue }
                if connection.hasBegun {
                    perform(on: connection, connection.flush)
                } else {
                    open(connection)
                }
            }
        }
        dialing.removeAll { $0.link.nextDial == nil }
    }

    /// Closes those of the connections that no transfer uses.
    func closeIdle(_ numbers: [Int]) {
        for connection in numbers.compactMap({ all[$0] }) where connection.isIdle { close(connection) }
    }

    /// Ends all transfers, also those that start meanwhile from the queues, and closes all connections.
    func stop() {
        while !all.isEmpty {
            for connection in all.values {
                connection.fail(.engineStopped)
                close(connection)
                settle(connection)
            }
        }
        (due, dialing) = ([], [])
        unhurried = nil
    }

    /// Notes that the server or the network ends a connection.
    func noteLoss(of connection: GRPCConnection) {
        if connection.isShared, connection.link.isOpen, !connection.isLost {
            connection.pool?.lostSharedConnections.add(1, ordering: .relaxed)
        }
        (connection.isLost, connection.isRetired) = (true, true)
    }

    // MARK: Transfers

    private func attempt(_ transfer: Transfer, isRepeated: Bool = false) {
        let (pool, isShared) = (transfer.pool, transfer.request.isShared)
        var found: GRPCConnection?
        if isShared {
            if let old = pool.sharedConnection.flatMap({ all[$0] }), old.link.isInHandshake, !old.isNew, old.isIdle {
                close(old)
            }
            found = pool.sharedConnection.flatMap { all[$0] }.flatMap { $0.isUsable ? $0 : nil }
        } else if !transfer.request.needsNewConnection, !isRepeated {
            // What ended one connection may have ended the other idle ones, so a repeated call gets a new one.
            found = takeIdleConnection(of: pool)
        }
        let connection = found ?? makeConnection(of: pool, isShared: isShared)
        connection.isRetired = transfer.request.needsNewConnection
        connection.add(transfer)
        loop.counters.attempts.add(1, ordering: .relaxed)
        schedule(connection)
    }

    private func conclude(_ transfer: Transfer, _ end: GRPCConnection.End, on connection: GRPCConnection) {
        var failure: TransferFailure?
        var isRepeated = false
        switch end {
        case .answered: transfer.wasStarted = true
        case .refused:
            failure = .goneAway
            transfer.refusals += 1
            isRepeated = transfer.request.kind == .call && transfer.refusals <= Self.refusalLimit
            if isRepeated { loop.counters.ridersWithoutConnection.add(1, ordering: .relaxed) }
        case .failed(let cause):
            failure = cause
            transfer.wasStarted = transfer.wasStarted || transfer.attemptWasStarted
            // A new connection that fails shows the state of the server; an older one may only have been too old.
            let mayBeChance = transfer.isRider || cause.isCallReset || connection.isShared && connection.link.isGreeted
            isRepeated =
                transfer.request.kind == .call && transfer.request.isIdempotent && !transfer.wasRepeated
                && cause.isOfConnection && mayBeChance
            transfer.wasRepeated = transfer.wasRepeated || isRepeated
            if isRepeated { loop.counters.repeats.add(1, ordering: .relaxed) }
        }
        if isRepeated {
            transfer.observer?.restarted()
            return attempt(transfer, isRepeated: true)
        }
        loop.setDeadline(of: transfer, to: nil)
        let certificates: [String] = transfer.request.readsCertificates ? connection.link.certificates : []
        transfer.finish(TransferOutcome(failure: failure, wasStarted: transfer.wasStarted, certificates: certificates))
        if !transfer.request.isShared, let next = transfer.pool.release(transfer) { attempt(next) }
    }

    // MARK: Connections

    private func takeIdleConnection(of pool: EndpointPool) -> GRPCConnection? {
        while let number = pool.idleConnections.popLast() {
            guard let connection = all[number] else { continue }
            // Its end may have arrived since the last wait. A write that is sent into it could not be repeated.
            if (try? connection.link.receive()) != nil, connection.isUsable { return connection }
            close(connection)
        }
        return nil
    }

    private func makeConnection(of pool: EndpointPool, isShared: Bool) -> GRPCConnection {
        repeat {
            lastNumber = Poller.grpc.contains(lastNumber + 1) ? lastNumber + 1 : Poller.grpc.lowerBound
        } while all[lastNumber] != nil
        let connection = GRPCConnection(number: lastNumber, of: pool, isShared: isShared, in: loop)
        all[lastNumber] = connection
        if isShared { pool.sharedConnection = lastNumber }
        return connection
    }

    private func open(_ connection: GRPCConnection) {
        connection.hasBegun = true
        let host = connection.endpoint.host
        if let addresses = NameLookup.immediately(host) { return dial(connection, .success(addresses)) }
        if lookups[host] == nil { NameLookup.start(host) { [loop] in loop.post(.resolved(host, $0)) } }
        lookups[host, default: []].append(connection.number)
    }

    private func dial(_ connection: GRPCConnection, _ answer: NameLookup.Answer) {
        perform(on: connection) { () throws(TransferFailure) in
            try connection.link.dial(try answer.get(), context: try context(for: connection))
        }
        if connection.link.nextDial != nil { dialing.append(connection) }
    }

    private func context(for connection: GRPCConnection) throws(TransferFailure) -> TLSContext? {
        guard connection.endpoint.scheme == .https else { return nil }
        if let context = connection.pool?.context { return context }
        let options = connection.endpoint.tls ?? TLSOptions()
        var context = contexts[options]?.context
        if context == nil { context = try HTTP2Link.context(for: connection.endpoint) }
        contexts[options] = CachedContext(context: context)
        connection.pool?.context = context
        if contexts.count > contextLimit {
            contexts = contexts.filter { $0.value.context != nil }
            contextLimit = 2 * contexts.count + 16
        }
        return context
    }

    private func schedule(_ connection: GRPCConnection) {
        guard !connection.isDue else { return }
        connection.isDue = true
        due.append(connection)
    }

    /// Works on a connection, closes it if that fails, and then ends the attempts that are over.
    private func perform(on connection: GRPCConnection, _ work: () throws(TransferFailure) -> Void) {
        do {
            try work()
            if connection.isShared { noteHandshake(of: connection) }
            if connection.link.isOpen, !connection.isCounted {
                connection.isCounted = true
                loop.counters.connectionsOpened.add(1, ordering: .relaxed)
            }
        } catch {
            noteLoss(of: connection)
            connection.fail(error)
            close(connection)
        }
        settle(connection)
    }

    private func noteHandshake(of connection: GRPCConnection) {
        if connection.link.isInHandshake {
            connection.handshakeStart = connection.handshakeStart ?? .now
            handshakes[connection.number] = connection.handshakeStart
        } else if !handshakes.isEmpty {
            handshakes[connection.number] = nil
        }
    }

    /// Closes or keeps a connection that has become idle, and ends its attempts that are over.
    ///
    /// The connection comes first, so that the next call from the queue finds it.
    private func settle(_ connection: GRPCConnection) {
        if connection.isIdle, all[connection.number] != nil {
            if !connection.isUsable || !(connection.link.isOpen || connection.isNew) {
                close(connection)
            } else if !connection.isShared, !connection.ended.isEmpty {
                connection.pool?.idleConnections.append(connection.number)
                if connection.pool?.idleConnections.count ?? 0 > Self.idleLimit { close(connection) }
            }
        }
        guard !connection.ended.isEmpty else { return }
        for (transfer, end) in exchange(&connection.ended, with: []) { conclude(transfer, end, on: connection) }
    }

    private func close(_ connection: GRPCConnection) {
        guard all.removeValue(forKey: connection.number) != nil else { return }
        connection.link.close()
        handshakes[connection.number] = nil
        connection.pool?.idleConnections.removeAll { $0 == connection.number }
        if connection.isCounted { loop.counters.connectionsClosed.add(1, ordering: .relaxed) }
    }
}
