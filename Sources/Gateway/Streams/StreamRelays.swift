/// Creates the relay of a stream.
enum StreamRelays {
    static func make(for call: Call) -> any StreamRelay { PlainRelay() }
}

/// Passes messages unchanged, and ends its stream when the member changes.
private final class PlainRelay: StreamRelay {
    private var isInsideMessage: Bool = false

    func attached(_ call: Call) {}
    func fromClient(_ message: UnsafeRawBufferPointer, _ call: Call) { call.toMember(message) }
    func clientEnded(_ call: Call) { call.endRequests() }
    func fromMember(_ message: UnsafeRawBufferPointer, _ call: Call) { call.toClient(message) }
    func fromMember(part: UnsafeRawBufferPointer, remaining: Int, _ call: Call) {
        if !isInsideMessage { call.beginAnswer(length: part.count + remaining) }
        isInsideMessage = remaining > 0
        call.continueAnswer(part)
    }
    func detached(_ call: Call) { call.finish(.interrupted) }
    func memberEnded(_ status: CallStatus, _ call: Call) { call.finish(status) }
    func prepareMove(_ call: Call) -> Bool { true }
    func refresh(_ call: Call) {}
    func willEnd(_ call: Call) {}
    func tick(_ call: Call) {}
    var watchCount: Int { 0 }
    var bufferedBytes: Int { 0 }
}
