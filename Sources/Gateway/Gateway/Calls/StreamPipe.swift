import HTTP2

/// Cuts the bytes of a stream into messages for its relay, and holds the client back while a side does not read.
final class StreamPipe {
    /// The size up to which a message of a member reaches the relay whole.
    static let wholeMessage: Int = 256 << 10

    private unowned let call: Call
    let relay: any StreamRelay
    /// The start of a message of the member.
    private var inbound: ByteQueue = ByteQueue()
    /// The bytes still to come of a large message of the member.
    private var inboundRest: Int = 0
    /// The messages for the member.
    private var outbound: ByteQueue = ByteQueue()
    private var endsRequests: Bool = false
    /// The bytes still to come of the current message for the client.
    private var answerRest: Int = 0
    /// The received bytes for which the client's window is not open again.
    private var owed: Int = 0
    private var isAttached: Bool = false
    /// Whether the relay still has to hear that its member is gone.
    private var owesDetached: Bool = false
    private var hasClientEnded: Bool = false
    private var isDelivering: Bool = false
    private var relayBytes: Int = 0
    /// When a planned move happens even if the relay is not ready.
    private var moveBy: Int64?

    init(_ call: Call) { (self.call, relay) = (call, StreamRelays.make(for: call)) }

    var bufferedBytes: Int { inbound.count + outbound.count + relayBytes }
    /// Whether the client has a part of a message.
    var isInsideAnswer: Bool { answerRest > 0 }

    func attached() {
        isAttached = true
        relay.attached(call)
        received(0)
    }

    /// Drops what belongs to the member's stream; `settle()` informs the relay, which may be running now.
    func detached() {
        (isAttached, owesDetached, endsRequests, inboundRest, moveBy) = (false, true, false, 0, nil)
        inbound = ByteQueue()
        outbound = ByteQueue()
    }

    func settle() {
        guard owesDetached else { return }
        owesDetached = false
        relay.detached(call)
    }

    /// Moves the stream as soon as the relay is ready.
    func leave() {
        guard isOpen, moveBy == nil else { return }
        if relay.prepareMove(call) { call.move() } else if isOpen { moveBy = call.loop.now + .second }
    }

    func tick() {
        if let moveBy, moveBy <= call.loop.now { call.move() }
        if isOpen { relay.tick(call) }
        relayBytes = relay.bufferedBytes
    }

    /// Gives the relay the whole messages in `call.request`, to which `count` bytes were added.
    func received(_ count: Int) {
        owed += count
        guard !isDelivering else { return }
        isDelivering = true
        let held = call.request.count
        while call.accepts(call.request.bytes, total: 0), isOpen, let length = call.request.bytes.messageLength,
            call.request.count >= length + 5
        {
            let message = UnsafeRawBufferPointer(rebasing: call.request.bytes[5..<length + 5])
            call.loop.recorder.streamed(call, request: message)
            relay.fromClient(message, call)
            call.request.removeFirst(length + 5)
        }
        isDelivering = false
        if call.state == .finished { call.request.removeAll() }
        call.request.release()
        if !call.request.isEmpty, call.request.count < held / 2 {
            // The start of the next message must not keep the memory of a large one, which no budget counts.
            var rest = ByteQueue()
            rest.append(call.request.bytes)
            swap(&rest, &call.request)
        }
        if isOpen, call.isRequestComplete, !hasClientEnded {
            hasClientEnded = true
            relay.clientEnded(call)
        }
        relayBytes = relay.bufferedBytes
        openClientWindow()
    }

    /// Lets the client send more, if the member and the client take their waiting bytes.
    func openClientWindow() {
        guard owed > 0, isOpen, outbound.count <= Call.backlog, call.answer.count <= Call.backlog else { return }
        let count = owed
        owed = 0
        call.openClientWindow(count)
    }

    func fromMember(_ bytes: UnsafeRawBufferPointer) {
        var rest = bytes
        while !rest.isEmpty, isOpen {
            if inboundRest > 0 {
                let part = rest.takeFirst(inboundRest)
                inboundRest -= part.count
                relay.fromMember(part: part, remaining: inboundRest, call)
            } else if inbound.isEmpty, let length = rest.messageLength, rest.count >= length + 5 {
                _ = rest.takeFirst(5)
                relay.fromMember(rest.takeFirst(length), call)
            } else {
                collect(from: &rest)
            }
        }
    }

    private func collect(from rest: inout UnsafeRawBufferPointer) {
        if inbound.count < 5 { inbound.append(rest.takeFirst(5 - inbound.count)) }
        guard let length = inbound.bytes.messageLength else { return }
        guard length <= Self.wholeMessage else {
            inbound = ByteQueue()
            inboundRest = length
            return
        }
        let missing = length + 5 - inbound.count
        _ = inbound.room(missing)
        inbound.append(rest.takeFirst(missing))
        guard inbound.count == length + 5 else { return }
        // The relay may move the call, which drops `inbound`.
        var message = ByteQueue()
        swap(&message, &inbound)
        relay.fromMember(UnsafeRawBufferPointer(rebasing: message.bytes[5...]), call)
        message.removeAll()
    }

    func toMember(_ message: UnsafeRawBufferPointer) {
        guard isOpen, !endsRequests else { return }
        outbound.appendPrefix(length: message.count)
        outbound.append(message)
        call.resumeRequest()
    }

    func endRequests() {
        guard isOpen else { return }
        endsRequests = true
        call.resumeRequest()
    }

    func body(into buffer: UnsafeMutableRawBufferPointer) -> HTTP2Body {
        let count = outbound.move(into: buffer)
        outbound.release()
        openClientWindow()
        return endsRequests && outbound.isEmpty ? .end(count) : .more(count)
    }

    func beginAnswer(length: Int) {
        guard call.state != .finished else { return }
        answerRest = length
        // The bytes 3 to 7 are a zero and the length.
        withUnsafeBytes(of: UInt64(UInt32(length)).bigEndian) { call.give(UnsafeRawBufferPointer(rebasing: $0[3...])) }
    }

    func continueAnswer(_ part: UnsafeRawBufferPointer) {
        guard call.state != .finished else { return }
        answerRest -= part.count
        call.loop.recorder.streamed(call, answer: part)
        call.give(part)
    }

    private var isOpen: Bool { isAttached && call.state == .sent }
}
