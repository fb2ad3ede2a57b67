import CPlatform
import Glibc

/// Sends many calls of one gRPC method over one connection without waiting, so that they reach the server in order.
///
/// Calls that are sent together leave in one piece, and answers are returned in groups. Only one thread may use the
/// pipeline, and it may block, like a thread of `BlockingTask`. Every thread can ring the bell. If the server answers a
/// call without a message, the reason is unknown; see `HTTP2Session`.
public final class GRPCPipeline {
    /// The answer to a call.
    public struct Answer: Sendable {
        /// The number of the call, counted from 0 in the order of sending.
        public let number: Int
        /// The message of the server; nil if the server rejected the call or failed.
        public let message: GRPCMessage?
    }

    /// Ends the wait of a pipeline's thread.
    public final class Bell: Sendable {
        let poller: Poller

        /// Creates a bell.
        ///
        /// - Throws: `GRPCError` if the process has no free file descriptor.
        public init() throws(GRPCError) {
            guard let poller = Poller() else {
                throw GRPCPipeline.error(TransferFailure.noDescriptors, "pipeline", wasSent: .no)
            }
            self.poller = poller
        }

        deinit { poller.close() }

        /// Ends the current or the next wait.
        public func ring() { poller.wake() }

        /// Waits until the bell rings or the time is over, without a connection.
        public func wait(_ duration: Duration) {
            _ = poller.wait(milliseconds: GRPCPipeline.milliseconds(duration))
        }
    }

    /// The endpoint of the server.
    public let endpoint: Endpoint
    private let bell: Bell
    private let connection: CurlConnection
    private let socket: Int32
    private let head: HTTP2RequestHead
    private var session = HTTP2Session()
    /// The bytes for libcurl.
    ///
    /// They must not move until libcurl accepted all of them.
    private var sending: UnsafeMutableRawBufferPointer
    private var sendingCount = 0
    private var sent = 0
    private var watchesWriting = false
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 16, alignment: 8)

    /// Opens a connection and waits until it is open.
    ///
    /// - Parameters:
    ///   - endpoint: the endpoint of the server.
    ///   - method: the service and the method, such as `/etcdserverpb.KV/Txn`.
    ///   - metadata: additional request headers, equal for every call.
    ///   - timeout: the time limit for the connection.
    ///   - bell: ends a wait.
    /// - Throws: `GRPCError`. Nothing was sent.
    public init(
        _ endpoint: Endpoint, method: String, metadata: [(name: String, value: String)] = [],
        timeout: Duration = .seconds(5), bell: Bell
    ) throws(GRPCError) {
        // OpenSSL may write to a broken connection, which causes SIGPIPE on this thread.
        var pipe = sigset_t()
        sigemptyset(&pipe)
        sigaddset(&pipe, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &pipe, nil)
        let head = try Self.head(endpoint, method, metadata)
        guard let connection = CurlConnection() else { throw Self.error(.noDescriptors, endpoint.url, wasSent: .no) }
        do throws(TransferFailure) {
            try connection.open(endpoint, milliseconds: Int(Self.milliseconds(timeout)))
        } catch {
            throw Self.error(error, endpoint.url, wasSent: .no)
        }
        self.endpoint = endpoint
        self.bell = bell
        self.connection = connection
        socket = connection.socket
        self.head = head
        sending = .allocate(byteCount: 1 << 16, alignment: 8)
        bell.poller.watch(socket, tag: 1, reads: true, writes: false)
    }

    deinit {
        bell.poller.forget(socket)
        sending.deallocate()
        buffer.deallocate()
    }

    /// The number of calls without an answer.
    public var unanswered: Int { session.unanswered }

    /// Whether the connection should be replaced, because its stream numbers are nearly used up after a billion calls.
    public var isWornOut: Bool { session.isWornOut }

    /// Sends calls together in one piece, as far as the server accepts data.
    ///
    /// - Throws: `GRPCError` if the connection broke. Calls that were sent may have taken effect.
    public func send(_ messages: [[UInt8]]) throws(GRPCError) {
        for message in messages { session.send(RequestBody(framing: message), head) }
        try flush()
    }

    /// Sends one call of another method over the same connection.
    ///
    /// - Throws: `GRPCError` if the metadata is invalid or the connection broke.
    public func send(_ message: [UInt8], method: String, metadata: [(name: String, value: String)]) throws(GRPCError) {
        session.send(RequestBody(framing: message), try Self.head(endpoint, method, metadata))
        try flush()
    }

    private static func head(
        _ endpoint: Endpoint, _ method: String, _ metadata: [(name: String, value: String)]
    ) throws(GRPCError) -> HTTP2RequestHead {
        guard let head = HTTP2RequestHead(endpoint, path: method, metadata: metadata) else {
            throw GRPCError(
                code: .invalidArgument, message: "the metadata is not valid in a header", endpoint: endpoint.url,
                wasSent: .no, isTransport: true, isIdempotent: false)
        }
        return head
    }

    /// Waits until answers arrive, the bell rings or the time is over, and returns all answers.
    ///
    /// - Throws: `GRPCError` if the connection broke. Calls without an answer may have taken effect.
    public func answers(within duration: Duration) throws(GRPCError) -> [Answer] {
        var answers = session.takeAnswers()
        guard answers.isEmpty else { return answers.map { Answer(number: $0.number, message: $0.message) } }
        for event in bell.poller.wait(milliseconds: Self.milliseconds(duration))
        where event.isReadable || event.isBroken {
            try receive()
        }
        try flush()
        answers = session.takeAnswers()
        return answers.map { Answer(number: $0.number, message: $0.message) }
    }

    private func receive() throws(GRPCError) {
        while true {
            let count = connection.receive(into: buffer)
            if count == -1 { return }
            guard count > 0 else {
                throw Self.error(.library(code: 56, detail: "the connection ended"), endpoint.url, wasSent: .unknown)
            }
            do throws(HTTP2Session.Failure) {
                try session.receive(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            } catch {
                throw Self.error(.library(code: 16, detail: error.sentence), endpoint.url, wasSent: .unknown)
            }
        }
    }

    private func flush() throws(GRPCError) {
        while true {
            if sent == sendingCount {
                let output = session.takeOutput()
                (sent, sendingCount) = (0, output.count)
                if output.isEmpty { break }
                if output.count > sending.count {
                    sending.deallocate()
                    sending = .allocate(byteCount: output.count, alignment: 8)
                }
                sending.copyBytes(from: output)
            }
            let count = connection.send(UnsafeRawBufferPointer(rebasing: sending[sent..<sendingCount]))
            if count == -1 { break }
            guard count >= 0 else {
                throw Self.error(.library(code: 55, detail: "sending failed"), endpoint.url, wasSent: .unknown)
            }
            sent += count
        }
        let mustWait = sent < sendingCount
        guard mustWait != watchesWriting else { return }
        watchesWriting = mustWait
        bell.poller.watch(socket, tag: 1, reads: true, writes: mustWait)
    }

    private static func milliseconds(_ duration: Duration) -> Int32 {
        let (seconds, rest) = duration.components
        return Int32(clamping: max(seconds, 0) * 1000 + rest / 1_000_000_000_000_000 + (rest > 0 ? 1 : 0))
    }

    private static func error(_ failure: TransferFailure, _ endpoint: String, wasSent: Sent) -> GRPCError {
        GRPCError(
            code: failure.isDeadline ? .deadlineExceeded : .unavailable, message: failure.sentence,
            endpoint: endpoint, wasSent: wasSent, isTransport: true, isOfTrust: failure.isOfTrust, isIdempotent: false)
    }
}
