import Glibc
import Synchronization

/// A TCP proxy in front of a server, which answers in its place, drops data, breaks connections or lets them hang.
public final class FaultyProxy: Sendable {
    public enum Fault: Sendable, Equatable {
        case none
        /// So many requests get this text as their answer, and the server never sees them.
        case answer(String, times: Int)
        /// After so many bytes from clients, counted from now, all connections break and new ones are refused.
        case cut(afterBytes: Int)
        /// After so many bytes from clients, counted from now, nothing is passed on any more.
        case hang(afterBytes: Int)
        /// What comes from clients is passed on no faster than this.
        case slow(bytesPerSecond: Int)
        /// What comes from clients is read and dropped.
        case dropRequests
        /// What comes from the server is read and dropped.
        case dropAnswers
    }

    private struct State {
        var fault = Fault.none
        var passed = 0
        var dropped = 0
        var accepted = 0
        var mustReset = false
        var mustStop = false
    }

    private struct Pair {
        let client: Int32
        let server: Int32
        /// Whether the client was answered by the proxy and only its end is awaited.
        var isAnswered = false
    }

    public let port: Int
    private let target: Int
    private let listener: Int32
    private let state = Mutex(State())

    private init(to target: Int) throws {
        self.target = target
        (listener, port) = try TestSocket.listen()
    }

    /// Runs `body` with a proxy to a port of 127.0.0.1.
    public static func with<Result>(to target: Int, _ body: (FaultyProxy) async throws -> Result) async throws -> Result
    {
        let proxy = try FaultyProxy(to: target)
        async let ended: Void = onOwnThread { proxy.run() }
        do {
            let result = try await body(proxy)
            proxy.state.withLock { $0.mustStop = true }
            try await ended
            return result
        } catch {
            proxy.state.withLock { $0.mustStop = true }
            try await ended
            throw error
        }
    }

    /// Decides what goes wrong from now on.
    public func set(_ fault: Fault) {
        state.withLock {
            $0.fault = fault
            $0.passed = 0
        }
    }

    /// The bytes from clients that were passed on since a fault was last set.
    public var passed: Int { state.withLock { $0.passed } }

    /// All bytes that were dropped so far.
    public var dropped: Int { state.withLock { $0.dropped } }

    /// The connections that were passed on to the server so far.
    public var accepted: Int { state.withLock { $0.accepted } }

    /// Resets all connections of clients, closes those to the server normally, and ends the fault.
    public func resetConnections() async throws {
        state.withLock { $0.mustReset = true }
        try await eventually("the connections are reset") { state.withLock { !$0.mustReset } }
    }

    /// Whether a cut or a hang has come to pass.
    public var hasStruck: Bool {
        state.withLock { state in
            switch state.fault {
            case .cut(let limit), .hang(let limit): state.passed >= limit
            case .none, .answer, .slow, .dropRequests, .dropAnswers: false
            }
        }
    }

    private func run() {
        var pairs: [Pair] = []
        while !state.withLock({ $0.mustStop }) {
            if state.withLock({ $0.mustReset }) { reset(&pairs) }
            var polled = ([listener] + pairs.flatMap { [$0.client, $0.server] }).map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            // A bell would be quicker, but a fault that starts some milliseconds late is a fault as well.
            poll(&polled, nfds_t(polled.count), 10)
            for index in pairs.indices.reversed() {
                let client = polled[1 + 2 * index].revents != 0
                let server = polled[2 + 2 * index].revents != 0
                if (client && !takeFromClient(&pairs[index])) || (server && !takeFromServer(&pairs[index])) || isCut {
                    close(pairs[index].client)
                    close(pairs[index].server)
                    pairs.remove(at: index)
                }
            }
            if polled[0].revents != 0 { pairs += acceptOne().map { [$0] } ?? [] }
        }
        for pair in pairs {
            close(pair.client)
            close(pair.server)
        }
        close(listener)
    }

    private func reset(_ pairs: inout [Pair]) {
        for pair in pairs {
            TestSocket.reset(pair.client)
            close(pair.server)
        }
        pairs = []
        // Only now, or data that is to be dropped could still pass on an old connection.
        set(.none)
        state.withLock { $0.mustReset = false }
    }

    private var isCut: Bool {
        state.withLock { state in
            guard case .cut(let limit) = state.fault else { return false }
            return state.passed >= limit
        }
    }

    private func acceptOne() -> Pair? {
        let client = accept(listener, nil, nil)
        _ = fcntl(client, F_SETFD, FD_CLOEXEC)
        guard client >= 0, !isCut, let server = TestSocket.connect(to: target) else {
            close(client)
            return nil
        }
        state.withLock { $0.accepted += 1 }
        return Pair(client: client, server: server)
    }

    private func takeFromClient(_ pair: inout Pair) -> Bool {
        // How much may pass is decided before it is read, so that a cut is exact.
        let room = state.withLock { state in
            switch state.fault {
            case .cut(let limit), .hang(let limit): min(max(limit - state.passed, 0), 1 << 16)
            case .none, .answer, .slow, .dropRequests, .dropAnswers: 1 << 16
            }
        }
        if case .slow(let speed) = state.withLock({ $0.fault }) { usleep(UInt32((1 << 16) * 1_000_000 / speed)) }
        guard room > 0 else {
            // The bytes stay where they are, as they do before a server that is stopped.
            usleep(2_000)
            return true
        }
        // A cut can be set while the bytes are read, and then they must not pass.
        guard let bytes = TestSocket.receive(pair.client, atMost: room), !isCut else { return false }
        if pair.isAnswered || drops(bytes, under: .dropRequests) { return true }
        if let answer = takeAnswer() {
            TestSocket.send(pair.client, Array(answer.utf8))
            shutdown(pair.client, Int32(SHUT_WR))
            pair.isAnswered = true
        } else {
            TestSocket.send(pair.server, bytes)
            state.withLock { $0.passed += bytes.count }
        }
        return true
    }

    private func takeAnswer() -> String? {
        state.withLock { state in
            guard case .answer(let text, let times) = state.fault, times > 0 else { return nil }
            state.fault = .answer(text, times: times - 1)
            return text
        }
    }

    private func takeFromServer(_ pair: inout Pair) -> Bool {
        if hasStruck {
            usleep(2_000)
            return true
        }
        guard let bytes = TestSocket.receive(pair.server) else { return pair.isAnswered }
        if !pair.isAnswered, !isCut, !drops(bytes, under: .dropAnswers) { TestSocket.send(pair.client, bytes) }
        return true
    }

    /// The fault is read after the bytes, so it is never older than they are.
    private func drops(_ bytes: [UInt8], under fault: Fault) -> Bool {
        state.withLock { state in
            guard state.fault == fault else { return false }
            state.dropped += bytes.count
            return true
        }
    }
}
