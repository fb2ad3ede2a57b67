import Glibc

/// Opens a TCP connection to the first address of a host that accepts one.
///
/// The next address is tried when one fails or is silent for 200 ms; earlier attempts continue (RFC 8305).
final class Dialer {
    private static let patience: Duration = .milliseconds(200)

    /// When `tryNext` is due; nil if no address is left.
    private(set) var nextAttempt: ContinuousClock.Instant?
    private var addresses: ArraySlice<NameLookup.Address>
    private var sockets: [Int32] = []
    private var lastError: Int32 = 0
    private let endpoint: Endpoint
    private let poller: Poller
    private let tag: Int

    /// Creates a dialer whose sockets report to a poller; `tryNext` starts it.
    init(_ addresses: [NameLookup.Address], of endpoint: Endpoint, poller: Poller, tag: Int) {
        (self.addresses, self.endpoint, self.poller, self.tag) = (addresses[...], endpoint, poller, tag)
    }

    deinit { sockets.forEach(discard) }

    /// Begins to connect to the next address.
    ///
    /// - Throws: `TransferFailure` if all addresses have failed.
    func tryNext() throws(TransferFailure) {
        nextAttempt = nil
        while let address = addresses.popFirst() {
            let type = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
            let socket = ClientSocket.open(family: address.family, type: type, transportProtocol: 0)
            guard socket >= 0 else {
                if errno != EAFNOSUPPORT || lastError == 0 { lastError = errno }
                continue
            }
            guard address.connect(socket, port: endpoint.port) == 0 || errno == EINPROGRESS else {
                // That the machine has no IPv6 says less than the answer at another address.
                if lastError != ECONNREFUSED { lastError = errno }
                _ = close(socket)
                continue
            }
            sockets.append(socket)
            poller.watch(socket, tag: tag, reads: false, writes: true)
            if !addresses.isEmpty { nextAttempt = .now + Self.patience }
            return
        }
        guard sockets.isEmpty else { return }
        if lastError == EMFILE || lastError == ENFILE { throw .noDescriptors }
        throw TransferFailure(
            lastError == ETIMEDOUT ? .connectTimeout : .noConnection,
            "\(endpoint.host) port \(endpoint.port): \(String(cString: strerror(lastError)))")
    }

    /// Handles an event, and returns the socket if it is connected; it then belongs to the caller.
    ///
    /// - Throws: `TransferFailure` if all addresses have failed.
    func handle(_ event: Poller.Event) throws(TransferFailure) -> Int32? {
        guard let index = sockets.firstIndex(of: event.descriptor) else { return nil }
        let socket = sockets.remove(at: index)
        var (error, size) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        if getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) != 0 { error = errno }
        // A server that accepts and closes at once was reached; the first read or write reports its end.
        if error == 0 || error == ECONNRESET || error == EPIPE { return socket }
        lastError = error
        discard(socket)
        try tryNext()
        return nil
    }

    private func discard(_ socket: Int32) {
        poller.forget(socket)
        _ = close(socket)
    }
}
