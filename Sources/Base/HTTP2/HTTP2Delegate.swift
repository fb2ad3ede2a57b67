/// Receives what an `HTTP2Session` reads, and supplies the bodies that it sends.
///
/// Bytes are valid only during a call. A call may use every method of every session except `receive` and `send` of the
/// session that calls, and must not free that session.
public protocol HTTP2Delegate: AnyObject {
    /// Returns the tag for a request that begins at a server; 0 refuses it.
    func opened(_ id: Int32) -> UInt
    /// Takes one header or trailer.
    func header(_ stream: HTTP2Stream, name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer)
    /// Notes the end of the headers, or with `endsStream` that of trailers or of a message without a body.
    func headersEnded(_ stream: HTTP2Stream, endsStream: Bool)
    /// Takes a part of a body, which counts against the stream's window until `HTTP2Session.consume` is called.
    func data(_ stream: HTTP2Stream, _ bytes: UnsafeRawBufferPointer)
    /// Notes that the peer has sent everything.
    func ended(_ stream: HTTP2Stream)
    /// Notes the end of a stream, in the last call for it.
    ///
    /// It is not called for the streams of a session that is freed, or after `HTTP2Session.abandon`.
    func closed(_ stream: HTTP2Stream, code: HTTP2Code)
    /// Writes the next part of a body.
    func body(_ stream: HTTP2Stream, into: UnsafeMutableRawBufferPointer) -> HTTP2Body
    /// Notes that the headers of a request are in the output.
    func requestSent(_ stream: HTTP2Stream)
    /// Notes something that concerns the connection.
    func happened(_ event: HTTP2Event)
}

extension HTTP2Delegate {
    /// Refuses the request.
    public func opened(_ id: Int32) -> UInt { 0 }
    public func headersEnded(_ stream: HTTP2Stream, endsStream: Bool) {}
    public func ended(_ stream: HTTP2Stream) {}
    public func requestSent(_ stream: HTTP2Stream) {}
    public func happened(_ event: HTTP2Event) {}
}

/// A stream, as a session names it to its delegate.
public struct HTTP2Stream: Sendable, Hashable {
    public let id: Int32
    /// What the delegate chose to find its own state with; never 0.
    public let tag: UInt

    public init(id: Int32, tag: UInt) {
        self.id = id
        self.tag = tag
    }
}

/// How many bytes of a body were written, and what follows them.
public enum HTTP2Body: Sendable {
    /// The body continues, and the session asks again.
    case more(Int)
    /// Nothing was written; the session asks again after `HTTP2Session.resume`.
    case wait
    case end(Int)
    /// The stream ends with trailers.
    case trailers(Int, HTTP2Headers)
}

/// Something that concerns a whole connection.
public enum HTTP2Event: Sendable, Hashable {
    /// The peer's settings arrived, which shows that it speaks HTTP/2.
    case settings
    case pingAnswered
    /// The peer takes no new streams, and has not processed those after the last one.
    case goAway(lastStream: Int32, code: HTTP2Code)
}

/// Why a stream or a connection ended (RFC 9113, section 7).
public struct HTTP2Code: RawRepresentable, Sendable, Hashable {
    /// The number on the wire.
    public let rawValue: UInt32

    @inlinable public init(rawValue: UInt32) { self.rawValue = rawValue }

    /// A normal end.
    @inlinable public static var noError: HTTP2Code { HTTP2Code(rawValue: 0) }
    /// The peer broke a rule.
    @inlinable public static var protocolError: HTTP2Code { HTTP2Code(rawValue: 1) }
    /// The sender failed.
    @inlinable public static var internalError: HTTP2Code { HTTP2Code(rawValue: 2) }
    /// The request was not processed, so it can be sent again.
    @inlinable public static var refusedStream: HTTP2Code { HTTP2Code(rawValue: 7) }
    /// The stream is not needed any more.
    @inlinable public static var cancel: HTTP2Code { HTTP2Code(rawValue: 8) }
}

/// Why an HTTP/2 connection cannot be used any more.
public struct HTTP2Failure: Error, Sendable, Hashable {
    /// The cause, as a clause.
    public let sentence: String
}
