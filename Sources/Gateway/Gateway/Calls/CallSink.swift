/// The client's side of calls.
protocol CallSink: AnyObject {
    /// The call has more bytes in `answer`, or its `status`, which follows those bytes.
    func answerChanged(_ call: Call)
    /// The call has room for as many further bytes of its request.
    func requestTaken(_ call: Call, count: Int)
}
