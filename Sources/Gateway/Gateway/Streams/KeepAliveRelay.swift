import Traffic

/// Connects a call of LeaseKeepAlive to its `KeepAliveStream`.
final class KeepAliveRelay: StreamRelay {
    private let stream: KeepAliveStream = KeepAliveStream()

    var bufferedBytes: Int { stream.bufferedBytes }

    func attached(_ call: Call) {
        let outlet = CallOutlet(call)
        stream.attach(at: outlet.place, to: outlet)
    }

    func fromClient(_ message: UnsafeRawBufferPointer, _ call: Call) {
        do {
            let lease: Int64 = try stream.request(message, to: CallOutlet(call))
            call.loop.renewals.note(lease, at: call.loop.now)
        } catch {
            CallOutlet(call).finish(error)
        }
    }

    func clientEnded(_ call: Call) { stream.endRequests(to: CallOutlet(call)) }

    func fromMember(_ message: UnsafeRawBufferPointer, _ call: Call) { stream.answer(message, to: CallOutlet(call)) }

    /// Ends the call, because the answer to a renewal has a few bytes.
    func fromMember(part: UnsafeRawBufferPointer, remaining: Int, _ call: Call) { call.finish(.interrupted) }

    func memberEnded(_ status: CallStatus, _ call: Call) {
        guard let end = stream.end(after: StreamEnd(status.code, status.message)) else {
            call.member?.probe.hurry()
            return call.move()
        }
        CallOutlet(call).finish(end)
    }
}
