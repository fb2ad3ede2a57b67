/// The state of a streamed answer: the waiting bytes and how the stream ended.
struct HTTPStreamState {
    private(set) var queue = HTTPStreamQueue()
    private(set) var ending: HTTPStreamEnded?
    private(set) var isFinished = false
    let source: HTTPServerStream
    /// Whether the producer must be called again when it returns.
    private var isCalledAgain = false
    private var silentChecks = 0
    private var writer: (continuation: CheckedContinuation<Void, Never>, needed: Int)?
    private var refused = 0

    init(_ source: HTTPServerStream, ending: HTTPStreamEnded?) {
        self.source = source
        self.ending = ending
    }

    /// Creates the state of a complete answer; `closed` is called once after its end.
    init(complete bytes: [UInt8], closed: @escaping @Sendable () -> Void) {
        self.init(HTTPServerStream(closed: closed) { _ in .finished }, ending: nil)
        queue.append(bytes)
        isFinished = true
    }

    /// Adds bytes if they fit.
    ///
    /// A part larger than the queue fits if the queue is empty.
    mutating func append(_ bytes: [UInt8]) -> Bool {
        guard hasRoom(for: bytes.count) else {
            refused = bytes.count
            return false
        }
        queue.append(bytes)
        silentChecks = 0
        return true
    }

    /// Moves bytes to the client.
    ///
    /// Also returns the waiting writer if there is enough space for it now. The caller resumes it.
    mutating func take(into buffer: UnsafeMutableRawBufferPointer) -> (Int, CheckedContinuation<Void, Never>?) {
        let count = queue.take(into: buffer)
        guard let waiting = writer, hasRoom(for: waiting.needed) else { return (count, nil) }
        writer = nil
        return (count, waiting.continuation)
    }

    /// Stores a writer that waits for space.
    ///
    /// Returns false if it does not have to wait.
    mutating func wait(_ continuation: CheckedContinuation<Void, Never>) -> Bool {
        guard ending == nil, !hasRoom(for: refused) else { return false }
        writer = (continuation, refused)
        return true
    }

    /// Removes and returns the waiting writer.
    ///
    /// The caller resumes it.
    mutating func takeWriter() -> CheckedContinuation<Void, Never>? {
        defer { writer = nil }
        return writer?.continuation
    }

    /// Ends the stream; the first reason is kept.
    ///
    /// Returns the waiting writer, which the caller resumes.
    mutating func end(_ reason: HTTPStreamEnded, dropping: Bool) -> CheckedContinuation<Void, Never>? {
        ending = ending ?? reason
        if dropping {
            queue.removeAll()
        }
        return takeWriter()
    }

    /// Marks the stream as completely written.
    mutating func finish() {
        isFinished = true
    }

    /// Whether more bytes can be written.
    var isOpen: Bool { ending == nil && !isFinished }

    /// Records that the producer must be called again.
    mutating func callAgain() {
        isCalledAgain = true
    }

    /// Whether the producer must be called again after it returned.
    mutating func takeCall() -> Bool {
        defer { isCalledAgain = false }
        return isCalledAgain && isOpen
    }

    /// Counts a check of a silent stream.
    ///
    /// Returns true if a heartbeat was added.
    mutating func beats(after checks: Int) -> Bool {
        silentChecks += 1
        guard silentChecks >= checks, !source.heartbeat.isEmpty, ending == nil else { return false }
        silentChecks = 0
        queue.append(source.heartbeat)
        return true
    }

    private func hasRoom(for count: Int) -> Bool {
        queue.count == 0 || queue.count + count <= source.queueLimit
    }
}
