/// Splits the body of a gRPC answer into messages, independent of the parts in which it arrives.
///
/// A frame consists of one flag byte, four bytes of length in network order, and the message (gRPC over HTTP/2,
/// "Requests"). The length is known in advance, so each message needs only one memory allocation.
struct GRPCFrameReader {
    /// Why the body cannot be read further.
    enum Failure: Error, Equatable {
        /// The message is compressed, although this client does not offer compression.
        case compressed
        /// The message is longer than `limit`.
        case tooLong(byteCount: Int)

        var sentence: String {
            switch self {
            case .compressed: "the server sent a compressed message, which this client does not accept"
            case .tooLong(let byteCount):
                "the server sent a message of \(byteCount) bytes, above the limit of \(GRPCFrameReader.limit)"
            }
        }
    }

    /// The maximum length in bytes of a message that is delivered whole.
    ///
    /// A higher value is more likely a damaged length than a real answer.
    static let limit = 1 << 30

    private let limit: Int
    private var prefix: UInt64 = 0
    private var prefixCount = 0
    private var message: GRPCMessage?
    private var filled = 0
    /// The bytes of the frame that follow `message`.
    private var remaining: Int = 0
    private let partSize: Int?

    /// Creates a reader that refuses messages above `limit` bytes, or delivers any message in parts of `partSize` bytes.
    init(limit: Int = GRPCFrameReader.limit, partSize: Int? = nil) {
        self.limit = limit
        self.partSize = partSize
    }

    /// Whether the last frame is complete.
    ///
    /// A body may end only then.
    var isAtBoundary: Bool { prefixCount == 0 && message == nil }

    /// Reads more bytes and passes each complete message to `body`.
    mutating func read(_ chunk: UnsafeRawBufferPointer, _ body: (GRPCMessage) -> Void) throws(Failure) {
        var rest = chunk[...]
        while !rest.isEmpty {
            if let message {
                let part = rest.prefix(message.byteCount - filled)
                message.fill(from: UnsafeRawBufferPointer(rebasing: part), at: filled)
                filled += part.count
                rest = rest.dropFirst(part.count)
                finishMessageIfComplete(body)
            } else {
                prefix = prefix << 8 | UInt64(rest[rest.startIndex])
                prefixCount += 1
                rest = rest.dropFirst()
                if prefixCount == 5 {
                    try beginMessage()
                    finishMessageIfComplete(body)
                }
            }
        }
    }

    private mutating func beginMessage() throws(Failure) {
        let byteCount = Int(prefix & 0xffff_ffff)
        if prefix >> 32 != 0 {
            throw .compressed
        }
        if partSize == nil, byteCount > limit {
            throw .tooLong(byteCount: byteCount)
        }
        prefix = 0
        prefixCount = 0
        remaining = byteCount
        beginPart()
    }

    private mutating func beginPart() {
        let byteCount: Int = min(remaining, partSize ?? .max)
        remaining -= byteCount
        filled = 0
        message = GRPCMessage(byteCount: byteCount, isContinued: remaining > 0)
    }

    private mutating func finishMessageIfComplete(_ body: (GRPCMessage) -> Void) {
        guard let complete = message, filled == complete.byteCount else {
            return
        }
        message = nil
        if remaining > 0 { beginPart() }
        body(complete)
    }
}
