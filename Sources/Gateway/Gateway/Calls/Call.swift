import HTTP2
import Model
import Traffic
import Transport

/// One gRPC call of a client, from its headers to its status, with any number of attempts at members.
///
/// The request is kept whole, so that it can wait and be sent again. The answer passes as it arrives, and the member
/// may send more only while the client reads.
final class Call {
    enum State {
        case receiving
        /// The limiter delays it.
        case limited
        /// It waits for a member or for the end of a hold.
        case waiting
        case sent
        case finished
    }

    /// The bytes of an answer above which its member must wait for the client.
    static let backlog: Int = 64 << 10
    /// An answer below this size passes only when it is complete, so that a broken read can be repeated.
    private static let smallAnswer: Int = 32 << 10

    unowned(unsafe) let loop: GatewayLoop
    let id: UInt64
    let peer: Peer
    let arrived: Int64
    /// Whether the gateway makes the call for itself, so that it is neither counted nor changed nor repeated.
    let isOwn: Bool
    private(set) var head: CallHead = CallHead()
    private(set) var kind: CallKind = .write
    private(set) var state: State = .receiving
    /// The messages of the request with their prefixes; of a stream only those that have not passed yet.
    var request: ByteQueue = ByteQueue()
    /// The messages for the client with their prefixes.
    var answer: ByteQueue = ByteQueue()
    private(set) var summary: AnswerSummary = AnswerSummary(.unknown)
    private(set) var status: CallStatus?
    /// Whether the answer ends inside a message, so that only a broken stream can report the end.
    private(set) var isCut: Bool = false
    /// Whether the client has sent its whole request.
    private(set) var isRequestComplete: Bool = false
    /// Whether bytes of the answer were given to the client before its end.
    private(set) var hasAnswered: Bool = false
    /// The member of the current attempt; after the end, that of the last one.
    private(set) var member: Member?
    private(set) var pipe: StreamPipe?
    private(set) var sentAt: Int64 = 0
    /// When bytes last came from the client or went to it.
    private(set) var activeAt: Int64
    /// The bytes that the memory budget counts for the call.
    private(set) var bufferedBytes: Int = 0
    /// The number of the stream at the client's connection, and whether its headers were sent.
    var clientStream: (id: Int32, hasHeaders: Bool) = (0, false)
    /// Whether the client uses the JSON API.
    var isJSON: Bool = false
    var limitedFor: Int64 = 0
    var ticket: LimitTicket?
    var record: TrafficRecorder.Record = TrafficRecorder.Record()
    var wait: Dispatcher.Wait = Dispatcher.Wait()

    private var sink: (any CallSink)?
    private var attempt: Attempt?
    private var hasBroken: Bool = false
    /// The text of the status of the current attempt.
    private var memberMessage: String = ""
    private var headBytes: Int = 0
    /// The bytes of the answer that the client may not have yet.
    private var staged: ByteQueue = ByteQueue()

    /// One stream at a member.
    private struct Attempt {
        let link: MemberLink
        let stream: Int32
        /// Whether the headers have left the gateway.
        var isSent: Bool = false
        /// Whether the dispatcher counts it as a proposal under way.
        var isProposing: Bool = false
        var requestOffset: Int = 0
        /// The received bytes for which the member's window is not open again.
        var owed: Int = 0
        var code: GRPCCode?
    }

    init(loop: GatewayLoop, peer: Peer, sink: any CallSink, isOwn: Bool = false) {
        (self.loop, self.peer, self.sink, self.isOwn) = (loop, peer, sink, isOwn)
        (arrived, activeAt, id) = (loop.now, loop.now, loop.calls.nextID())
        if !isOwn { loop.calls.add(self) }
    }

    var method: EtcdMethod { head.method }
    /// The token as the client sent it.
    var token: [UInt8] { head.token }
    var client: TrafficClient { head.token.isEmpty ? peer.client : peer.client(token: head.token, loop.tokens) }
    var relay: (any StreamRelay)? { pipe?.relay }
    var deadline: Int64? { head.timeout.map { arrived + $0 } }
    /// The member that the call removes from the cluster; nil for other calls.
    ///
    /// The call goes to a member that stays, so that the removal of the leader gets its answer too.
    var removedMember: MemberID? { method == .memberRemove ? RequestSummary(method, body: request.bytes).member : nil }
    /// The connection of the current attempt.
    var link: MemberLink? { attempt?.link }

    /// The tag of the call's streams, by which a session finds it without a table.
    ///
    /// The owner of a stream retains the call until it has removed the tag, or the stream has closed.
    var tag: UInt { UInt(bitPattern: Unmanaged.passUnretained(self).toOpaque()) }

    /// The call of a stream; nil for the tag 1, which a stream without a call has.
    static func of(_ stream: HTTP2Stream) -> Call? {
        stream.tag == 1
            ? nil : UnsafeRawPointer(bitPattern: stream.tag).map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    // MARK: The client's side

    func header(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) { head.read(name: name, value: value) }

    func headersEnded() {
        head.end()
        headBytes = head.byteCount
        summary = AnswerSummary(method)
        kind = CallKind(method, isWrite: true, isSerializable: false)
        guard !isOwn else { return }
        if let refusal = head.refusal ?? AnswerRewriter.refusal(of: method) { return finish(refusal) }
        guard loop.calls.count <= loop.bounds.calls || peer.calls <= loop.bounds.assuredCalls else {
            return finish(.tooManyRequests)
        }
        account()
        guard kind.isStream else { return }
        guard !loop.isRetiring || mayBeSingleRenewal else { return finish(.stopping) }
        pipe = StreamPipe(self)
        loop.dispatcher.submit(self)
    }

    /// Takes bytes of the request.
    func receive(_ bytes: UnsafeRawBufferPointer) {
        guard state != .finished, !bytes.isEmpty else { return }
        activeAt = loop.now
        request.append(bytes)
        if let pipe {
            pipe.received(bytes.count)
        } else {
            guard accepts(request.bytes, total: request.count) else { return }
            sink?.requestTaken(self, count: bytes.count)
            if state != .receiving {
                resumeRequest()
            } else if method == .unknown, let length = request.bytes.messageLength, request.count >= length + 5 {
                // An unknown method may be a stream, whose client waits for an answer before it ends its request.
                admit()
            }
        }
        account()
    }

    func requestEnded() {
        isRequestComplete = true
        if let pipe {
            pipe.received(0)
        } else if state == .receiving {
            if !isOwn { admit() }
        } else {
            resumeRequest()
        }
    }

    /// Removes bytes from `answer` that the client has taken.
    func answerTaken(_ count: Int) {
        answer.removeFirst(count)
        activeAt = loop.now
        if answer.isEmpty, pipe != nil { answer.release() }
        openWindow()
        pipe?.openClientWindow()
        account()
    }

    /// Ends the client's interest in the call.
    ///
    /// A write that was sent continues until the member answers, because a hold must know when it has ended.
    func close() {
        guard sink != nil else { return }
        sink = nil
        answer = ByteQueue()
        if state == .finished {
            forget()
        } else if kind == .write, method != .unknown, let attempt, attempt.isSent, attempt.isProposing {
            account()
        } else {
            finish(.cancelled)
        }
    }

    /// Whether the next message of a request is within the limits; otherwise the call ends.
    func accepts(_ bytes: UnsafeRawBufferPointer, total: Int) -> Bool {
        let (length, limit) = (max(bytes.messageLength ?? 0, total - 5), loop.bounds.requestBytes)
        if length > limit {
            finish(CallStatus(.resourceExhausted, "grpc: received message larger than max (\(length) vs. \(limit))"))
        } else if bytes.first ?? 0 != 0 {
            finish(CallHead.compressed)
        }
        return state != .finished
    }

    /// Lets the client send as many further bytes.
    func openClientWindow(_ count: Int) { sink?.requestTaken(self, count: count) }

    private func admit() {
        let summary = RequestSummary(method, body: request.bytes)
        kind = CallKind(method, isWrite: summary.isWrite, isSerializable: summary.isSerializable)
        state = .limited
        loop.dispatcher.admit(self, summary)
    }

    // MARK: The end

    /// Ends the call; the client gets the status after the bytes in `answer`.
    func finish(_ status: CallStatus) {
        guard state != .finished else { return }
        let former = state
        state = .finished
        endAttempt()
        self.status = status
        isCut = pipe?.isInsideAnswer ?? (status.code != .ok && hasAnswered && !summary.isComplete)
        if !isOwn { loop.dispatcher.finished(self, from: former) }
        // A relay may still read a message in `request`; the pipe empties it afterwards.
        if pipe == nil { request = ByteQueue() }
        staged = ByteQueue()
        guard let sink else { return forget() }
        account()
        sink.answerChanged(self)
    }

    /// Ends the call and frees its bytes, because the gateway needs the memory.
    func shed() {
        let message = "gateway: the client reads or writes too slowly, and the gateway has no memory left"
        finish(CallStatus(kind.isStream ? .unavailable : .resourceExhausted, message))
        isCut = isCut || !answer.isEmpty
        request = ByteQueue()
        answer = ByteQueue()
        // The call stays until the client has read its status, which may be never.
        (head, headBytes, pipe) = (CallHead(), 0, nil)
        account()
        if isCut { sink?.answerChanged(self) }
    }

    /// Ends the call if it would not end by itself, because the instance stops.
    func retire() {
        // The limiter's wait can outlast the process. With this status, clientv3 also repeats a write.
        guard state != .limited else { return finish(.noConnection) }
        guard state != .finished, kind.isStream || kind == .blockingWrite || kind == .observation else { return }
        guard !mayBeSingleRenewal else { return }
        if state == .sent { relay?.willEnd(self) }
        finish(.stopping)
    }

    /// Whether the call may be one renewal of a lease, which is a stream only in its form, and ends by itself.
    ///
    /// The end of a client's requests can arrive after the first of them, so a new stream gets a second.
    private var mayBeSingleRenewal: Bool {
        method == .leaseKeepAlive && (isRequestComplete || loop.now - arrived < .second)
    }

    /// Called once a second.
    func tick() {
        guard let pipe, state != .finished else { return }
        pipe.tick()
        account()
    }

    private func forget() {
        guard !isOwn else { return }
        loop.calls.bufferedBytes -= bufferedBytes
        bufferedBytes = 0
        loop.calls.remove(self)
    }

    private func account() {
        guard !isOwn, sink != nil || state != .finished else { return }
        let bytes = headBytes + request.count + staged.count + answer.count + (pipe?.bufferedBytes ?? 0)
        guard bytes != bufferedBytes else { return }
        loop.calls.bufferedBytes += bytes - bufferedBytes
        bufferedBytes = bytes
    }

    // MARK: The member's side

    /// Notes whether the call is in the queue of the dispatcher.
    func setWaiting(_ isWaiting: Bool) {
        if state != .finished { state = isWaiting ? .waiting : .receiving }
    }

    /// Begins an attempt on a connection; false if the connection takes no more calls.
    func send(on link: MemberLink) -> Bool {
        let token = head.token.isEmpty || isOwn ? head.token : loop.tokens.forMember(head.token)
        guard let stream = link.open(self, token: token, timeout: deadline.map { $0 - loop.now }) else { return false }
        let isProposing = kind.isProposal && kind != .blockingWrite && !isOwn
        attempt = Attempt(link: link, stream: stream, isProposing: isProposing)
        (state, member, sentAt) = (.sent, link.member, loop.now)
        if !isOwn { link.member.count(kind, by: 1) }
        if isProposing { loop.dispatcher.countProposal(kind, by: 1) }
        pipe?.attached()
        return true
    }

    func requestSent() { attempt?.isSent = true }

    /// Writes the next bytes of the request.
    func body(into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        if let pipe { return pipe.body(into: buffer) }
        guard let offset = attempt?.requestOffset else { return .wait }
        let count = min(buffer.count, request.count - offset)
        buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: request.bytes[offset..<offset + count]))
        attempt?.requestOffset += count
        return isRequestComplete && offset + count == request.count ? .end(count) : .more(count)
    }

    /// Lets the member's connection ask for more of the request.
    func resumeRequest() {
        if let attempt { attempt.link.resume(attempt.stream) }
    }

    func memberHeader(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        if name.spells("grpc-status") {
            let number: Int? = value.spells("0") ? 0 : Int(String(decoding: value, as: UTF8.self))
            attempt?.code = number.flatMap(GRPCCode.init(rawValue:)) ?? .unknown
        } else if name.spells("grpc-message"), !value.isEmpty {
            memberMessage = GRPCStatusText.decode(value)
        }
    }

    func memberData(_ bytes: UnsafeRawBufferPointer) {
        // An answer proves that the write is applied, however slowly the client reads it.
        endProposal()
        attempt?.owed += bytes.count
        if let pipe {
            pipe.fromMember(bytes)
        } else {
            summary.read(bytes)
            if hasAnswered {
                give(bytes)
            } else {
                staged.append(bytes)
                let isDue = method.shape != .unary || method == .unknown || staged.count >= Self.smallAnswer
                if isDue, !isOwn, !AnswerRewriter.rewrites(method) { passStaged() }
            }
        }
        openWindow()
        account()
    }

    func memberEnded() {
        guard let code = attempt?.code else { return fail(.broken) }
        guard code == .ok else { return fail(.answered(CallStatus(code, memberMessage))) }
        if let pipe { return pipe.relay.memberEnded(.ok, self) }
        if !isOwn, AnswerRewriter.rewrites(method), staged.bytes.messageLength == staged.count - 5 {
            let message = AnswerRewriter.rewrite(UnsafeRawBufferPointer(rebasing: staged.bytes[5...]), of: self)
            staged.removeAll()
            staged.appendPrefix(length: message.count)
            message.withUnsafeBytes { staged.append($0) }
        }
        if !hasAnswered, sink != nil { swap(&staged, &answer) }
        finish(.ok)
    }

    /// The stream at the member has ended without an answer.
    func memberClosed(isRefused: Bool) {
        guard let attempt else { return }
        fail(isRefused || !attempt.isSent ? .unsent : .broken)
    }

    /// Ends the current attempt, and repeats or ends the call.
    private func fail(_ failure: Repetition.Failure) {
        guard state == .sent else { return }
        var answered: CallStatus?
        if case .answered(let status) = failure { answered = status }
        guard !isOwn else { return finish(answered ?? .interrupted) }
        guard sink != nil else { return finish(answered ?? .cancelled) }
        if let deadline, deadline <= loop.now { return finish(answered ?? .deadlineExceeded) }
        if let answered, Repetition.blamesMember(answered) { member?.probe.hurry() }
        switch Repetition(after: failure, of: kind, hasAnswered: hasAnswered, hasBroken: hasBroken) {
        case .again:
            if failure == .broken { hasBroken = true }
            again(after: failure)
        case .end(let status):
            if let relay { relay.memberEnded(status, self) } else { finish(status) }
        }
    }

    /// Sends a stream, or a read whose answer has not begun, to the member that is right for it now.
    func move() { again(after: nil) }

    private func again(after failure: Repetition.Failure?) {
        guard state == .sent else { return }
        endAttempt()
        (member, memberMessage) = (nil, "")
        staged = ByteQueue()
        summary = AnswerSummary(method)
        pipe?.detached()
        loop.dispatcher.repeat(self, after: failure)
        account()
    }

    /// Appends bytes to the answer.
    func give(_ bytes: UnsafeRawBufferPointer) {
        guard let sink, state != .finished else { return }
        if answer.isEmpty { activeAt = loop.now }
        hasAnswered = true
        answer.append(bytes)
        sink.answerChanged(self)
    }

    private func passStaged() {
        guard let sink else { return finish(.cancelled) }
        (hasAnswered, activeAt) = (true, loop.now)
        swap(&staged, &answer)
        sink.answerChanged(self)
    }

    private func openWindow() {
        guard attempt?.owed ?? 0 >= Self.smallAnswer, answer.count <= Self.backlog, let attempt else { return }
        attempt.link.consume(attempt.stream, attempt.owed)
        self.attempt?.owed = 0
    }

    private func endProposal() {
        guard attempt?.isProposing == true else { return }
        attempt?.isProposing = false
        loop.dispatcher.countProposal(kind, by: -1)
    }

    private func endAttempt() {
        endProposal()
        guard let attempt = attempt.take() else { return }
        if !isOwn { attempt.link.member.count(kind, by: -1) }
        if kind == .blockingWrite, attempt.code == nil { loop.dispatcher.awaitUnlock() }
        let isWhole = pipe == nil && method != .unknown && attempt.requestOffset == request.count
        attempt.link.end(attempt.stream, isComplete: isWhole && attempt.code != nil)
    }

    // MARK: What a relay does

    /// Sends a message to the member of the current attempt.
    func toMember(_ message: UnsafeRawBufferPointer) { pipe?.toMember(message) }

    /// Ends the requests of the current attempt.
    func endRequests() { pipe?.endRequests() }

    func toClient(_ message: UnsafeRawBufferPointer) {
        beginAnswer(length: message.count)
        continueAnswer(message)
    }

    /// Begins a message to the client, whose bytes follow in parts.
    func beginAnswer(length: Int) { pipe?.beginAnswer(length: length) }

    /// Sends the next part of a message to the client.
    func continueAnswer(_ part: UnsafeRawBufferPointer) { pipe?.continueAnswer(part) }
}
