import HTTP2

/// The calls of a pipeline, each of which is written whole before the next one begins.
///
/// A session would write the headers of all its requests first and their bodies in turns. etcd proposes a request when
/// its body is complete, so the session gets one request at a time.
final class OrderedCalls: HTTP2Delegate {
    /// Judges the answers.
    let verdict: GRPCVerdict
    /// The connection, whose owner keeps it as long as it uses the calls.
    unowned var link: HTTP2Link?
    var answers: [GRPCPipeline.Answer] = []
    /// Why the connection cannot be used any more.
    var failure: TransferFailure?
    /// The number of calls so far.
    private(set) var count: Int = 0
    /// The calls that have not begun, the next one last, and those that were added after them.
    private var next: [(body: PinnedBody, headers: HTTP2Headers)] = []
    private var later: [(body: PinnedBody, headers: HTTP2Headers)] = []
    private var writing: (id: Int32, body: PinnedBody, offset: Int)?
    private var open: [Int32: GRPCUnaryAnswer] = [:]

    init(_ verdict: GRPCVerdict) { self.verdict = verdict }

    /// The number of calls without an answer.
    var unanswered: Int { open.count + next.count + later.count }

    /// Adds a call after all others.
    func add(_ body: PinnedBody, _ headers: HTTP2Headers) {
        later.append((body, headers))
        count += 1
    }

    /// Gives the next call to the session, if it is its turn.
    func beginNext() -> Bool {
        // Until its settings arrive, the server's limit is unknown, and it would refuse all calls above it.
        guard let link, writing == nil, open.count < (link.isGreeted ? link.session.peerMaximumStreams : 1) else {
            return false
        }
        if next.isEmpty { next = exchange(&later, with: []).reversed() }
        let number = count - next.count - later.count
        guard let call = next.popLast() else { return false }
        guard let id = link.session.request(call.headers, tag: UInt(number + 1)) else {
            failure = .goneAway
            return false
        }
        writing = (id, call.body, 0)
        open[id] = GRPCUnaryAnswer()
        return true
    }

    func body(_ stream: HTTP2Stream, into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        guard let (id, body, offset) = writing, id == stream.id else { return .wait }
        let count = body.copy(from: offset, into: buffer)
        writing = offset + count < body.byteCount ? (id, body, offset + count) : nil
        return writing == nil ? .end(count) : .more(count)
    }

    func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        open[stream.id]?.status.read(name, value)
    }

    func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer) {
        link?.session.consume(stream.id, bytes.count)
        guard open[stream.id]?.read(bytes) == false else { return }
        link?.session.abandon(stream.id)
        finish(stream, .cancelled)
    }

    func ended(_ stream: HTTP2Stream) {
        // A server can answer before it has the whole request.
        if writing?.id == stream.id { link?.session.abandon(stream.id) }
        finish(stream, nil)
    }

    func closed(_ stream: HTTP2Stream, code: HTTP2Code) {
        if failure == nil { finish(stream, .callReset(code: code.rawValue)) }
    }

    func happened(_ event: HTTP2Event) {
        switch event {
        case .settings: link?.isGreeted = true
        case .goAway: failure = .goneAway
        case .pingAnswered: break
        }
    }

    private func finish(_ stream: HTTP2Stream, _ failure: TransferFailure?) {
        guard let answer = open.removeValue(forKey: stream.id) else { return }
        if writing?.id == stream.id { writing = nil }
        let result = answer.result(TransferOutcome(failure: failure, wasStarted: true), verdict)
        answers.append(GRPCPipeline.Answer(number: Int(stream.tag) - 1, result: result))
    }
}
