import Traffic

/// Connects a call of Observe to its `ObserveStream`.
final class ObserveRelay: StreamRelay {
    private let stream: ObserveStream = ObserveStream()

    var bufferedBytes: Int { stream.bufferedBytes }

    func attached(_ call: Call) { stream.attach(to: CallOutlet(call)) }

    func fromClient(_ message: UnsafeRawBufferPointer, _ call: Call) { stream.request(message, to: CallOutlet(call)) }

    func clientEnded(_ call: Call) { stream.endRequests(to: CallOutlet(call)) }

    func fromMember(_ message: UnsafeRawBufferPointer, _ call: Call) { fromMember(part: message, remaining: 0, call) }

    func fromMember(part: UnsafeRawBufferPointer, remaining: Int, _ call: Call) {
        do { try stream.answer(part, remaining: remaining, to: CallOutlet(call)) } catch {
            CallOutlet(call).finish(error)
        }
    }

    func memberEnded(_ status: CallStatus, _ call: Call) {
        guard let end = stream.end(after: StreamEnd(status.code, status.message)) else { return call.move() }
        CallOutlet(call).finish(end)
    }
}
