import Glibc
import Synchronization
import TestSupport

/// A TCP proxy before a real server.
///
/// It can drop the data of one direction and reset its connections.
final class FaultProxy: Sendable {
    /// The data that the proxy forwards.
    enum Mode: Sendable {
        /// Requests and answers.
        case relay
        /// Only requests; answers are dropped.
        case holdAnswers
        /// Nothing; requests are dropped.
        case holdRequests
    }

    /// The port to connect to.
    let port: Int
    private let listener: Int32
    private let target: Int
    private let state = Mutex((mode: Mode.relay, mustReset: false, mustStop: false, accepted: 0, swallowed: 0))
    private let bell: (read: Int32, write: Int32)

    private init(to target: Int) throws {
        self.target = target
        (listener, port) = try TestSocket.listen()
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw TestSupportError("A pipe cannot be created.") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        bell = (ends[0], ends[1])
    }

    /// Runs `body` with a proxy to a port of 127.0.0.1.
    static func with<Result>(to target: Int, _ body: (FaultProxy) async throws -> Result) async throws -> Result {
        let proxy = try FaultProxy(to: target)
        async let ended: Void = onOwnThread { proxy.run() }
        do {
            let result = try await body(proxy)
            proxy.change { $0.mustStop = true }
            try await ended
            return result
        } catch {
            proxy.change { $0.mustStop = true }
            try await ended
            throw error
        }
    }

    /// Sets which data the proxy forwards from now on.
    func set(_ mode: Mode) { change { $0.mode = mode } }

    /// Resets all connections of clients, closes those to the server normally, and forwards all data of new
    /// connections.
    func resetConnections() async throws {
        change { $0.mustReset = true }
        try await eventually("the connections are reset") { state.withLock { !$0.mustReset } }
    }

    /// The number of accepted client connections so far.
    var accepted: Int { state.withLock { $0.accepted } }

    /// The number of dropped bytes so far.
    var swallowed: Int { state.withLock { $0.swallowed } }

    private func change(
        _ body: (inout (mode: Mode, mustReset: Bool, mustStop: Bool, accepted: Int, swallowed: Int)) -> Void
    ) {
        state.withLock { body(&$0) }
        var byte: UInt8 = 0
        write(bell.write, &byte, 1)
    }

    private func run() {
        var pairs: [(client: Int32, server: Int32)] = []
        while true {
            let now = state.withLock { $0 }
            if now.mustReset || now.mustStop {
                for pair in pairs {
                    TestSocket.reset(pair.client)
                    close(pair.server)
                }
                pairs = []
                // Only after the reset, or data that is to be dropped could still pass on an old connection.
                state.withLock {
                    $0.mode = .relay
                    $0.mustReset = false
                }
            }
            if now.mustStop { break }
            var polled = ([listener, bell.read] + pairs.flatMap { [$0.client, $0.server] }).map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            poll(&polled, nfds_t(polled.count), 1000)
            for (index, pair) in pairs.enumerated().reversed() {
                let isOpen =
                    move(polled[2 + 2 * index], to: pair.server, in: [.relay, .holdAnswers])
                    && move(polled[3 + 2 * index], to: pair.client, in: [.relay])
                if !isOpen {
                    close(pair.client)
                    close(pair.server)
                    pairs.remove(at: index)
                }
            }
            if polled[0].revents != 0 {
                let client = accept(listener, nil, nil)
                if let server = TestSocket.connect(to: target) {
                    pairs.append((client, server))
                    state.withLock { $0.accepted += 1 }
                } else {
                    close(client)
                }
            }
            if polled[1].revents != 0 { _ = TestSocketBell.drain(bell.read) }
        }
        for descriptor in [listener, bell.read, bell.write] { close(descriptor) }
    }

    private func move(_ source: pollfd, to target: Int32, in modes: Set<Mode>) -> Bool {
        guard source.revents != 0 else { return true }
        guard let bytes = TestSocket.receive(source.fd) else { return false }
        // The mode is read after the bytes, so it is never older than they are.
        if modes.contains(state.withLock { $0.mode }) {
            TestSocket.send(target, bytes)
        } else {
            state.withLock { $0.swallowed += bytes.count }
        }
        return true
    }
}

/// Reads the bytes that woke the proxy.
private enum TestSocketBell {
    static func drain(_ descriptor: Int32) -> Int {
        var bytes = [UInt8](repeating: 0, count: 64)
        return read(descriptor, &bytes, bytes.count)
    }
}
