import HTTP2

/// A request in the form that the engine uses for all protocols.
struct TransferRequest: Sendable {
    enum Kind: Sendable {
        /// A request and its answer on a connection of the pool, both before the deadline.
        case call
        /// Messages in both directions on a separate connection, without a time limit.
        case stream
        /// A separate connection without a request, which is opened before the deadline and closed again.
        case connect
    }

    enum Body: Sendable {
        case none
        case bytes(PinnedBody)
        /// A body that the observer supplies in parts, with its size if it is known.
        case streamed(byteCount: Int?)
    }

    var kind: Kind
    /// The HTTP method, such as GET or POST.
    var method: String
    /// The path and the query, already percent-encoded.
    var path: String
    /// The header lines for HTTP/1.1.
    var headers: [String] = []
    /// The headers for gRPC, with the method and the path.
    var fields: HTTP2Headers = HTTP2Headers()
    var body: Body = .none
    /// When the transfer must be finished.
    ///
    /// With an idle timeout it is when the request must be sent.
    var deadline: ContinuousClock.Instant
    /// The connections that it can use.
    var lane: Lane = .unary
    /// The longest time without data in either direction.
    ///
    /// For a call it replaces the deadline after the request was sent.
    var idleTimeout: Duration?
    /// Whether the request can be sent twice without harm.
    var isIdempotent = false
    /// How much longer than the deadline the client waits for the server's own error.
    ///
    /// If it is set, the remaining time is sent as `grpc-timeout`.
    var serverGrace: Duration?
    /// Whether the outcome has the certificates of the server; with libcurl, only if it opens a connection for the request.
    var readsCertificates: Bool = false
    /// Whether it is a gRPC stream whose socket is one of the `UnhurriedSockets`.
    var isUnhurried: Bool = false

    /// Whether it is a gRPC call that shares its connection with others at the same time.
    var isShared: Bool { lane == .shared && isIdempotent && !needsNewConnection }

    /// Whether it gets a connection of HTTP/2 that ends with it.
    var needsNewConnection: Bool { kind != .call || readsCertificates }
}

/// The bytes of a request at a fixed memory address, so that libcurl does not copy them.
///
/// `@unchecked Sendable` is correct because the bytes never change after `init`.
final class PinnedBody: @unchecked Sendable {
    let base: UnsafeMutableRawPointer
    let byteCount: Int

    /// Creates a gRPC frame for a message: a flag byte, the length and the bytes.
    init(framing message: [UInt8]) {
        byteCount = message.count + 5
        base = .allocate(byteCount: byteCount, alignment: 8)
        base.storeBytes(of: 0, as: UInt8.self)
        base.storeBytes(of: UInt32(message.count).bigEndian, toByteOffset: 1, as: UInt32.self)
        message.withUnsafeBytes { copy($0, at: 5) }
    }

    /// Creates a body with unchanged bytes.
    init(_ bytes: [UInt8]) {
        byteCount = bytes.count
        base = .allocate(byteCount: max(byteCount, 1), alignment: 8)
        bytes.withUnsafeBytes { copy($0, at: 0) }
    }

    deinit { base.deallocate() }

    /// The bytes, which are valid as long as the object.
    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: base, count: byteCount) }

    /// Copies as many bytes from an offset as fit, and returns their number.
    func copy(from offset: Int, into buffer: UnsafeMutableRawBufferPointer) -> Int {
        let count = min(byteCount - offset, buffer.count)
        buffer.copyMemory(from: UnsafeRawBufferPointer(start: base + offset, count: count))
        return count
    }

    private func copy(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        if let source = bytes.baseAddress {
            base.advanced(by: offset).copyMemory(from: source, byteCount: bytes.count)
        }
    }
}
