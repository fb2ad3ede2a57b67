import HTTP2

/// A connection of the engine with its gRPC calls and streams.
///
/// It passes bytes between the session and the observers of its transfers, and collects the transfers that have ended.
/// `GRPCConnections` decides what becomes of them. Only the engine's thread uses it.
final class GRPCConnection: HTTP2Delegate {
    enum End {
        case answered
        /// The server is known not to have processed the request.
        case refused
        case failed(TransferFailure)
    }

    /// The tag of its events, and its name in its pool.
    let number: Int
    let endpoint: Endpoint
    /// Whether calls use it at the same time.
    let isShared: Bool
    private(set) weak var pool: EndpointPool?
    private(set) lazy var link: HTTP2Link = HTTP2Link(
        to: endpoint, delegate: self, buffers: loop.grpc.buffers, poller: loop.poller, tag: number,
        hasSmallRequests: isShared)
    /// Whether it takes no new transfer, and is closed after its last one.
    var isRetired: Bool = false
    /// Whether the server has announced its end, or has ended it.
    var isLost: Bool = false
    /// Whether the search for its server has begun.
    var hasBegun: Bool = false
    /// When its TLS handshake began; nil unless it is shared.
    var handshakeStart: ContinuousClock.Instant?
    /// Whether the statistics count it as open.
    var isCounted: Bool = false
    /// Whether it is in the list of those that have something to do.
    var isDue: Bool = false
    /// The attempts that have ended since they were last taken.
    var ended: [(transfer: Transfer, end: End)] = []
    private unowned let loop: EngineLoop
    /// The transfers that the session does not have yet.
    private var waiting: [Transfer] = []
    private var running: [Int32: Transfer] = [:]

    init(number: Int, of pool: EndpointPool, isShared: Bool, in loop: EngineLoop) {
        (self.number, self.endpoint, self.isShared, self.loop) = (number, pool.endpoint, isShared, loop)
        self.pool = pool
    }

    /// Whether no transfer uses it.
    var isIdle: Bool { waiting.isEmpty && running.isEmpty }

    /// Whether a further transfer can use it.
    var isUsable: Bool { !isRetired && link.session.acceptsRequests }

    /// Whether it is so new that a call may have spent its time on the TLS handshake; 20 s is the limit of gRPC for that.
    var isNew: Bool { handshakeStart.map { $0.duration(to: .now) < .seconds(20) } ?? false }

    /// Adds a transfer, which a `flush` of the open connection sends.
    func add(_ transfer: Transfer) {
        (transfer.phase, transfer.isRider, transfer.attemptWasStarted) = (.connected(self), link.isOpen, false)
        (transfer.stream, transfer.bodyOffset) = (nil, 0)
        waiting.append(transfer)
    }

    /// Removes a transfer that needs no answer any more.
    func remove(_ transfer: Transfer) {
        guard let id = transfer.stream else { return waiting.removeAll { $0 === transfer } }
        if running.removeValue(forKey: id) != nil { link.session.abandon(id) }
    }

    /// Ends all attempts, because the connection has ended.
    func fail(_ failure: TransferFailure) {
        for transfer in running.sorted(by: { $0.key < $1.key }).map(\.value) + waiting {
            // A call that found the connection open but was never written loses nothing with it.
            let isUnharmed = transfer.isRider && !transfer.attemptWasStarted && failure != .engineStopped
            ended.append((transfer, isUnharmed ? .refused : .failed(failure)))
        }
        (running, waiting) = ([:], [])
    }

    /// Continues a stream whose observer has something to send again, or has space again.
    func resume(_ transfer: Transfer, sending: Bool) {
        if !sending {
            link.isPaused = false
        } else if let id = transfer.stream {
            link.session.resume(id)
        }
    }

    /// Begins the transfers that wait, and sends what the socket takes.
    func flush() throws(TransferFailure) {
        if link.isOpen, !waiting.isEmpty { exchange(&waiting, with: []).forEach(begin) }
        try link.flush()
    }

    private func begin(_ transfer: Transfer) {
        var headers = transfer.request.fields
        if transfer.request.serverGrace != nil {
            // Rounded up, so that the server's limit is not the earlier one. At most eight digits are allowed.
            let left = (transfer.request.deadline - .now).wholeMilliseconds + 1
            headers.append("grpc-timeout", "\(min(max(left, 1), 99_999_999))m")
        }
        guard let id = link.session.request(headers, tag: 1) else { return ended.append((transfer, .refused)) }
        transfer.stream = id
        running[id] = transfer
    }

    private func finish(_ stream: HTTP2Stream, _ end: End) {
        if let transfer = running.removeValue(forKey: stream.id) { ended.append((transfer, end)) }
    }

    // MARK: HTTP2Delegate

    func requestSent(_ stream: HTTP2Stream) {
        guard let transfer = running[stream.id] else { return }
        transfer.attemptWasStarted = true
        // A gRPC server may send no header before its first message, so the idle timeout applies from now on.
        loop.hasBegun(transfer)
        if transfer.request.isUnhurried, let poller = loop.grpc.unhurriedPoller() { link.move(to: poller) }
    }

    func body(_ stream: HTTP2Stream, into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        guard let transfer = running[stream.id], let offset = transfer.bodyOffset else { return .wait }
        if case .bytes(let body) = transfer.request.body {
            let count = body.copy(from: offset, into: buffer)
            transfer.bodyOffset = offset + count < body.byteCount ? offset + count : nil
            return transfer.bodyOffset == nil ? .end(count) : .more(count)
        }
        switch transfer.supplyBody(into: buffer) {
        case .bytes(let count): return .more(count)
        case .later, nil: return .wait
        case .end:
            transfer.bodyOffset = nil
            return .end(0)
        }
    }

    func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        running[stream.id]?.observer?.received(name: name, value: value)
    }

    func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer) {
        link.session.consume(stream.id, bytes.count)
        guard let verdict = running[stream.id]?.receive(bytes) else { return }
        // Only the observer of a stream fills up, and a stream has its connection for itself.
        link.isPaused = verdict == .filled
        guard verdict == .refused else { return }
        link.session.abandon(stream.id)
        isRetired = true
        finish(stream, .failed(.cancelled))
    }

    func ended(_ stream: HTTP2Stream) {
        // A server can answer before it has the whole request.
        if running[stream.id]?.bodyOffset != nil { link.session.abandon(stream.id) }
        finish(stream, .answered)
    }

    func closed(_ stream: HTTP2Stream, code: HTTP2Code) {
        guard let request = running[stream.id]?.request else { return }
        // Newer Go servers answer a passed `grpc-timeout` only with a reset.
        let isLate = request.serverGrace != nil && request.deadline <= .now
        let failure: TransferFailure = isLate ? .deadlineWhileRunning : .callReset(code: code.rawValue)
        finish(stream, code == .refusedStream ? .refused : .failed(failure))
    }

    func happened(_ event: HTTP2Event) {
        switch event {
        case .settings: link.isGreeted = true
        case .goAway:
            loop.grpc.noteLoss(of: self)
            endOpenStreams()
        case .pingAnswered: break
        }
    }

    /// Ends the streams that only the client would end, such as watches.
    ///
    /// From 3.5 on, a stopping etcd waits 7 seconds for them (`stopServers` in embed/etcd.go), and takes no requests.
    private func endOpenStreams() {
        for (id, transfer) in running where transfer.request.kind == .stream && transfer.bodyOffset != nil {
            link.session.abandon(id)
            running[id] = nil
            ended.append((transfer, .failed(.goneAway)))
        }
    }
}
