import HTTP2
import Synchronization

/// Sends many calls of one gRPC method over one connection without waiting, so that they reach the server in order.
///
/// Calls that are sent together leave in one piece, and answers are returned in groups. Only one thread may use the
/// pipeline, and it may block, like a thread of `BlockingTask`. Every thread can ring the bell.
///
/// Each request is written whole before the next, because etcd keeps the order of streams only if they arrive without
/// gaps.
public final class GRPCPipeline {
    public struct Answer: Sendable {
        /// The number of the call, counted from 0 in the order of sending.
        public let number: Int
        /// The message of the server, or why there is none.
        public let result: Result<GRPCMessage, GRPCError>

        /// The message of the server; nil if the server rejected the call or failed.
        public var message: GRPCMessage? { try? result.get() }
    }

    /// Ends the wait of a pipeline's thread.
    public final class Bell: Sendable {
        let poller: Poller

        /// Creates a bell.
        ///
        /// - Throws: `GRPCError` if the process has no free file descriptor.
        public init() throws(GRPCError) {
            guard let poller = Poller() else {
                throw GRPCVerdict(endpoint: "pipeline", isIdempotent: false).error(.noDescriptors, wasStarted: false)
            }
            self.poller = poller
        }

        deinit { poller.close() }

        /// Ends the current or the next wait.
        public func ring() { poller.wake() }

        /// Waits until the bell rings or the time is over, without a connection.
        public func wait(_ duration: Duration) { _ = events(within: duration) }

        fileprivate func events(within duration: Duration) -> [Poller.Event] {
            let rounded = duration.limited + .nanoseconds(999_999)
            return poller.wait(milliseconds: Int32(clamping: rounded.wholeMilliseconds))
        }
    }

    private final class Lookup: Sendable {
        let answer: Mutex<NameLookup.Answer?> = Mutex(nil)
    }

    public let endpoint: Endpoint
    private let bell: Bell
    private let headers: HTTP2Headers
    private let calls: OrderedCalls
    private let link: HTTP2Link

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
        let headers = try GRPCRequestHeaders.make(endpoint, method: method, metadata: metadata)
        let calls = OrderedCalls(GRPCVerdict(endpoint: endpoint.url, isIdempotent: false))
        // Waiting with the caller's bell would use up its ringing.
        let own = try Bell()
        let link = HTTP2Link(to: endpoint, delegate: calls, buffers: HTTP2Link.Buffers(), poller: own.poller, tag: 1)
        calls.link = link
        do {
            try Self.open(link, to: endpoint, until: .after(timeout), own)
        } catch {
            withExtendedLifetime(own) { link.close() }
            throw calls.verdict.error(error, wasStarted: false)
        }
        withExtendedLifetime(own) { link.move(to: bell.poller) }
        (self.endpoint, self.bell, self.headers, self.calls, self.link) = (endpoint, bell, headers, calls, link)
    }

    deinit { link.close() }

    /// The number of calls without an answer.
    public var unanswered: Int { calls.unanswered }

    /// Whether the connection should be replaced, because its stream numbers are nearly used up after a billion calls.
    public var isWornOut: Bool { calls.count > 0x3fff_8000 }

    /// Sends calls together in one piece, as far as the server accepts data.
    ///
    /// - Throws: `GRPCError` if the connection broke. Calls that were sent may have taken effect.
    public func send(_ messages: [[UInt8]]) throws(GRPCError) {
        for message in messages { calls.add(PinnedBody(framing: message), headers) }
        try advance([])
    }

    /// Sends one call of another method over the same connection.
    ///
    /// - Throws: `GRPCError` if the metadata is invalid or the connection broke.
    public func send(_ message: [UInt8], method: String, metadata: [(name: String, value: String)]) throws(GRPCError) {
        calls.add(
            PinnedBody(framing: message), try GRPCRequestHeaders.make(endpoint, method: method, metadata: metadata))
        try advance([])
    }

    /// Waits until answers arrive, the bell rings or the time is over, and returns all answers.
    ///
    /// - Throws: `GRPCError` if the connection broke. Calls without an answer may have taken effect.
    public func answers(within duration: Duration) throws(GRPCError) -> [Answer] {
        if calls.answers.isEmpty {
            do {
                try advance(calls.failure == nil ? bell.events(within: duration) : [])
            } catch {
                // The answers that came before the end are true; the next call reports the end.
                if calls.answers.isEmpty { throw error }
            }
        }
        return exchange(&calls.answers, with: [])
    }

    private func advance(_ events: [Poller.Event]) throws(GRPCError) {
        do throws(TransferFailure) {
            for event in events where calls.failure == nil { try link.handle(event) }
            if calls.failure == nil { try link.flush(refill: calls.beginNext) }
        } catch {
            calls.failure = calls.failure ?? error
        }
        guard let failure = calls.failure else { return }
        link.close()
        throw calls.verdict.error(failure, wasStarted: true)
    }

    private static func open(
        _ link: HTTP2Link, to endpoint: Endpoint, until deadline: ContinuousClock.Instant, _ bell: Bell
    ) throws(TransferFailure) {
        let context = try HTTP2Link.context(for: endpoint)
        try link.dial(try addresses(of: endpoint.host, until: deadline, bell), context: context)
        while !link.isOpen {
            guard .now < deadline else { throw .deadlineWhileConnecting }
            for event in bell.events(within: min(link.nextDial ?? deadline, deadline) - .now) { try link.handle(event) }
            if let due = link.nextDial, due <= .now { try link.dialNext() }
            try link.flush()
        }
    }

    private static func addresses(
        of host: String, until deadline: ContinuousClock.Instant, _ bell: Bell
    ) throws(TransferFailure) -> [NameLookup.Address] {
        if let addresses = NameLookup.immediately(host) { return addresses }
        let lookup = Lookup()
        NameLookup.start(host) { answer in
            lookup.answer.withLock { $0 = answer }
            bell.ring()
        }
        while .now < deadline {
            bell.wait(deadline - .now)
            if let answer = lookup.answer.withLock({ $0 }) { return try answer.get() }
        }
        throw .deadlineWhileConnecting
    }
}
