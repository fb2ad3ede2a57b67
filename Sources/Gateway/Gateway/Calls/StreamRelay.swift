/// Passes the messages of a stream that can move between members, and restores its state at each new member.
///
/// Messages have no prefix and are valid only during the call. No function is called while another one runs.
protocol StreamRelay: AnyObject {
    /// A stream to `call.member` is open, the first or a later one.
    func attached(_ call: Call)
    /// A message of the client; only while attached.
    func fromClient(_ message: UnsafeRawBufferPointer, _ call: Call)
    /// The client has sent its last message; once, and only while attached.
    func clientEnded(_ call: Call)
    /// A message of the member, up to `StreamPipe.wholeMessage` bytes.
    func fromMember(_ message: UnsafeRawBufferPointer, _ call: Call)
    /// The next part of a larger message, of which `remaining` bytes follow.
    func fromMember(part: UnsafeRawBufferPointer, remaining: Int, _ call: Call)
    /// The member's stream is gone, and another one will follow.
    func detached(_ call: Call)
    /// The member has ended the stream for a reason that is not its own; the relay finishes or moves the call.
    func memberEnded(_ status: CallStatus, _ call: Call)
    /// Whether a planned move can happen now; otherwise the relay moves the call soon.
    func prepareMove(_ call: Call) -> Bool
    /// A move is likely, or the history was compacted, so the relay should learn its position.
    func refresh(_ call: Call)
    /// The gateway is about to end the stream.
    func willEnd(_ call: Call)
    /// Called about once a second while attached.
    func tick(_ call: Call)
    var watchCount: Int { get }
    /// The memory that the relay's state occupies.
    var bufferedBytes: Int { get }
}

extension StreamRelay {
    func prepareMove(_ call: Call) -> Bool { true }
    func detached(_ call: Call) {}
    func refresh(_ call: Call) {}
    func willEnd(_ call: Call) {}
    func tick(_ call: Call) {}
    var watchCount: Int { 0 }
}
