import Glibc
import HTTP2

/// A connection to a gRPC server: its socket, its TLS and its HTTP/2 session.
///
/// It never blocks. Its owner waits with a poller, passes the events on, and is the delegate of the session. After a
/// failure it can only be closed.
final class HTTP2Link {
    /// The memory that all links of one thread work in, so that an idle link needs none.
    final class Buffers {
        fileprivate static let size: Int = 256 << 10

        fileprivate let received: UnsafeMutableRawBufferPointer = .allocate(byteCount: size, alignment: 16)
        fileprivate let plain: UnsafeMutableRawBufferPointer = .allocate(byteCount: 16 << 10, alignment: 16)
        fileprivate var frames: ByteQueue = ByteQueue()
        fileprivate var encrypted: ByteQueue = ByteQueue()

        deinit {
            received.deallocate()
            plain.deallocate()
        }
    }

    /// The streams.
    let session: HTTP2Session
    /// Whether TCP and TLS are ready, so that requests can be sent.
    private(set) var isOpen: Bool = false
    /// Whether the server's settings have arrived, which the owner notes.
    var isGreeted: Bool = false
    /// Whether the socket is not read, which stops the server; it applies from the next `flush`.
    var isPaused: Bool = false
    /// Whether the last read returned so much that the server may be waiting for the next one.
    private(set) var isBusy: Bool = false
    private let endpoint: Endpoint
    private let buffers: Buffers
    private let tag: Int
    private var poller: Poller
    private var dialer: Dialer?
    private var socket: Int32 = -1
    private var tls: TLSSession?
    /// The bytes that the socket has not taken yet.
    private var rest: ByteQueue = ByteQueue()
    private var watched: (reads: Bool, writes: Bool) = (false, true)

    /// Creates a link whose events have a tag; `dial` opens it.
    init(
        to endpoint: Endpoint, delegate: any HTTP2Delegate, buffers: Buffers, poller: Poller, tag: Int,
        hasSmallRequests: Bool = false
    ) {
        var settings = HTTP2Settings()
        // The windows never limit a distant server. A slow reader stops it through TCP instead.
        (settings.streamWindow, settings.connectionWindow) = (32 << 20, 32 << 20)
        // The message of an error can quote a key.
        settings.maximumHeaderBytes = 1 << 20
        // Without TLS, the ping and its answer would double the packets of a probe.
        if hasSmallRequests { settings.bandwidthPingDelay = 64 }
        session = HTTP2Session(.client, settings: settings, delegate: delegate)
        (self.endpoint, self.buffers, self.poller, self.tag) = (endpoint, buffers, poller, tag)
    }

    deinit { close() }

    /// The certificates for an endpoint; nil without TLS.
    static func context(for endpoint: Endpoint) throws(TransferFailure) -> TLSContext? {
        guard endpoint.scheme == .https else { return nil }
        let options = endpoint.tls ?? TLSOptions()
        do {
            return try .client(
                authority: options.certificateAuthority, certificate: options.clientCertificate,
                key: options.clientKey, verifies: !options.skipsVerification)
        } catch {
            throw TransferFailure(error)
        }
    }

    /// Begins to connect.
    func dial(_ addresses: [NameLookup.Address], context: TLSContext?) throws(TransferFailure) {
        do {
            if let context { tls = try TLSSession(context, peer: endpoint.tls?.serverName ?? endpoint.host) }
        } catch {
            throw TransferFailure(error)
        }
        dialer = Dialer(addresses, of: endpoint, poller: poller, tag: tag)
        try dialNext()
    }

    /// Whether TCP is connected, but the server has not yet confirmed the TLS handshake with its settings.
    var isInHandshake: Bool { !isGreeted && tls != nil && socket >= 0 }

    /// The verified certificates of the server as PEM texts, its own first.
    var certificates: [String] {
        let end: String = "-----END CERTIFICATE-----\n"
        return (tls?.peerCertificatePEM ?? "").split(separator: end).map { $0 + end }
    }

    /// When `dialNext` is due; nil if the link is connected or has no further address.
    var nextDial: ContinuousClock.Instant? { dialer?.nextAttempt }

    /// Tries a further address.
    func dialNext() throws(TransferFailure) { try dialer?.tryNext() }

    /// Reports to another poller from now on; the link must be open.
    func move(to other: Poller) {
        poller.forget(socket)
        poller = other
        poller.watch(socket, tag: tag, reads: watched.reads, writes: watched.writes)
    }

    /// Handles an event of the poller; `flush` must follow.
    func handle(_ event: Poller.Event) throws(TransferFailure) {
        if dialer != nil {
            guard let connected = try dialer?.handle(event) else { return }
            (socket, dialer, isOpen) = (connected, nil, tls == nil)
            ClientSocket.sendAtOnce(socket)
            do {
                try tls?.start(output: &rest)
            } catch {
                throw TransferFailure(error)
            }
        } else if event.descriptor == socket, event.isReadable || event.isBroken {
            try receive()
        }
    }

    /// Reads once, and passes what has arrived to the session.
    func receive() throws(TransferFailure) {
        let count = recv(socket, buffers.received.baseAddress, buffers.received.count, 0)
        isBusy = count >= Buffers.size / 8
        if count < 0, errno == EAGAIN || errno == EINTR { return }
        guard count > 0 else { throw count == 0 ? ended(.closedEarly, "") : ended(.reset, Self.lastError) }
        var input = UnsafeRawBufferPointer(rebasing: buffers.received[..<count])
        guard let tls else { return try deliver(input) }
        while true {
            let count: Int
            do {
                count = try tls.read(from: &input, into: buffers.plain, output: &rest)
            } catch {
                _ = try? write(rest.bytes)
                throw tls.isEstablished ? ended(.reset, error.detail) : TransferFailure(error)
            }
            if !isOpen, tls.isEstablished {
                guard tls.applicationProtocol == "h2" else { throw .noHTTP2 }
                isOpen = true
            }
            guard count > 0 else { break }
            try deliver(UnsafeRawBufferPointer(rebasing: buffers.plain[..<count]))
        }
        if tls.isClosedByPeer { throw ended(.closedEarly, "") }
    }

    /// Sends as much as the socket takes, if possible in one piece.
    ///
    /// Whenever the session has nothing more, `refill` may give it a request, and returns whether it did.
    func flush(refill: () -> Bool = { false }) throws(TransferFailure) {
        guard socket >= 0 else { return }
        if !rest.isEmpty {
            rest.removeFirst(try write(rest.bytes))
            rest.release()
        }
        var isMore = isOpen
        while isMore, rest.isEmpty {
            buffers.frames.removeAll()
            do {
                repeat {
                    try session.send(into: &buffers.frames, limit: Buffers.size)
                    isMore = buffers.frames.count >= Buffers.size
                } while !isMore && refill()
            } catch {
                throw ended(.violation, error.sentence)
            }
            let bytes = try encrypt(buffers.frames.bytes)
            rest.append(UnsafeRawBufferPointer(rebasing: bytes[try write(bytes)...]))
        }
        if let violation = session.violation { throw ended(.violation, violation) }
        guard watched != (!isPaused, !rest.isEmpty) else { return }
        watched = (!isPaused, !rest.isEmpty)
        poller.watch(socket, tag: tag, reads: watched.reads, writes: watched.writes)
    }

    /// Closes the socket; the server then cancels the calls that still run.
    func close() {
        dialer = nil
        guard socket >= 0 else { return }
        if let tls, rest.isEmpty {
            tls.close(output: &rest)
            _ = try? write(rest.bytes)
        }
        poller.forget(socket)
        _ = Glibc.close(socket)
        socket = -1
    }

    private func deliver(_ bytes: UnsafeRawBufferPointer) throws(TransferFailure) {
        do {
            try session.receive(bytes)
        } catch {
            throw ended(.violation, error.sentence)
        }
    }

    private func encrypt(_ bytes: UnsafeRawBufferPointer) throws(TransferFailure) -> UnsafeRawBufferPointer {
        guard let tls else { return bytes }
        buffers.encrypted.removeAll()
        do {
            try tls.write(bytes, output: &buffers.encrypted)
        } catch {
            throw ended(.notSent, error.detail)
        }
        return buffers.encrypted.bytes
    }

    /// Returns how many bytes the socket took.
    private func write(_ bytes: UnsafeRawBufferPointer) throws(TransferFailure) -> Int {
        guard bytes.count > 0 else { return 0 }
        let count = send(socket, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL))
        guard count >= 0 || errno == EAGAIN || errno == EINTR else {
            // What the server sent before its end may still wait to be read, and is worth more than this error: the
            // rest of a stream, or an alert of TLS. The poller reports the socket until a read finds the end.
            if errno == EPIPE || errno == ECONNRESET { return bytes.count }
            throw ended(.notSent, Self.lastError)
        }
        return max(count, 0)
    }

    /// Explains the end of the connection by how far it had come.
    private func ended(_ cause: TransferFailure.Cause, _ detail: String) -> TransferFailure {
        if isGreeted { return TransferFailure(cause, detail) }
        let detail = detail.isEmpty ? "the connection was closed" : detail
        return isOpen ? .newConnectionEnded(isTLS: tls != nil, detail: detail) : TransferFailure(.handshake, detail)
    }

    private static var lastError: String { String(cString: strerror(errno)) }
}

extension TransferFailure {
    /// Classifies a failure of TLS before the connection was open.
    fileprivate init(_ failure: TLSFailure) {
        let cause: Cause =
            switch failure.kind {
            case .authority: .authority
            case .ownCertificate: .ownCertificate
            case .untrusted, .wrongName: .untrusted
            case .rejected, .notTLS, .other: .handshake
            }
        self.init(cause, failure.detail)
    }
}
