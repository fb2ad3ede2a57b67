import HTTP2

/// One HTTP/2 connection to a member, which carries the calls of all clients with one identity.
final class MemberLink: Link, HTTP2Delegate {
    /// The most calls on one connection, unless the member allows fewer.
    private static let capacity: Int = 4000

    let member: Member
    let pool: LinkPool
    /// Whether the member has sent its settings.
    ///
    /// No call uses the connection before, so none is lost by its failure.
    private(set) var isReady: Bool = false
    /// Whether the connection takes no more calls, and closes after the last one.
    private(set) var isRetired: Bool = false
    /// When the last call began or ended.
    private(set) var usedAt: Int64
    private var calls: [Int32: Call] = [:]
    private var headers: HTTP2Headers = HTTP2Headers()
    private var limit: Int = 0
    private lazy var session: HTTP2Session = HTTP2Session(.client, delegate: self)

    init(member: Member, pool: LinkPool, descriptor: Int32, tls: TLSSession?) {
        (self.member, self.pool, usedAt) = (member, pool, member.loop.now)
        super.init(loop: member.loop, descriptor: descriptor, tls: tls, isConnecting: true)
        // A weak reference would slow down every later retain of the connection.
        loop.at(loop.now + 5 * .second) { [self] in
            if !isReady { close("it does not answer within 5s") }
        }
    }

    var isIdle: Bool { calls.isEmpty }
    var hasRoom: Bool { isReady && calls.count < limit && !isRetired && endReason == nil }

    /// Begins a stream for a call; nil if the connection takes no more.
    func open(_ call: Call, token: [UInt8], timeout: Int64?) -> Int32? {
        headers.removeAll()
        headers.append(contentsOf: member.requestHead)
        call.head.append(to: &headers, token: token, timeout: timeout)
        guard let stream = session.request(headers, tag: call.tag) else {
            retire()
            return nil
        }
        calls[stream] = call
        usedAt = loop.now
        wake()
        return stream
    }

    /// Forgets a stream, and cancels it unless both sides have ended it.
    func end(_ stream: Int32, isComplete: Bool) {
        if isComplete { session.retag(stream, 0) } else { session.abandon(stream) }
        calls[stream] = nil
        usedAt = loop.now
        if isRetired, calls.isEmpty { close() } else { wake() }
    }

    func resume(_ stream: Int32) {
        session.resume(stream)
        wake()
    }

    func consume(_ stream: Int32, _ count: Int) {
        session.consume(stream, count)
        wake()
    }

    func ping() {
        session.ping()
        wake()
    }

    func retire() {
        isRetired = true
        if calls.isEmpty { close() }
    }

    override func receive(_ bytes: UnsafeRawBufferPointer) {
        member.heardAt = loop.now
        do { try session.receive(bytes) } catch { close(error.sentence) }
    }

    override func produce(into output: inout ByteQueue) {
        do { try session.send(into: &output, limit: Self.batch) } catch { close(error.sentence) }
        if session.isFinished { close(session.violation ?? "it closed the connection") }
    }

    override func ended() {
        pool.remove(self)
        if !isRetired { member.lost(self) }
        for call in calls.values.sorted(by: { $0.id < $1.id }) where call.link === self {
            call.memberClosed(isRefused: false)
        }
    }

    func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        if name.first == UInt8(ascii: "g") { Call.of(stream)?.memberHeader(name: name, value: value) }
    }

    func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer) { Call.of(stream)?.memberData(bytes) }

    func ended(_ stream: HTTP2Stream) { Call.of(stream)?.memberEnded() }

    func closed(_ stream: HTTP2Stream, code: HTTP2Code) {
        Call.of(stream)?.memberClosed(isRefused: code == .refusedStream)
    }

    func body(_ stream: HTTP2Stream, into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        Call.of(stream)?.body(into: buffer) ?? .wait
    }

    func requestSent(_ stream: HTTP2Stream) { Call.of(stream)?.requestSent() }

    func happened(_ event: HTTP2Event) {
        switch event {
        case .settings:
            limit = min(session.peerMaximumStreams, Self.capacity)
            guard !isReady else { return }
            isReady = true
            member.connected(self)
        case .goAway:
            // A member that stops waits for its streams, so they move now. Calls under way get their answers.
            guard !isRetired else { return }
            retire()
            member.lost(self)
            for call in Array(calls.values) { call.pipe?.leave() }
        case .pingAnswered: break
        }
    }
}
