import Transport

/// A piece of a database file, which stays in the memory of the message.
public struct SnapshotChunk: Sendable {
    /// The number of bytes of the file that follow after this piece.
    public let remainingBytes: UInt64
    /// The size of the piece in bytes.
    public let byteCount: Int
    /// The storage version of the file, from etcd 3.6 on.
    public let storageVersion: String?
    private let message: GRPCMessage
    private let start: Int

    init(_ message: GRPCMessage) throws(ProtobufError) {
        self.message = message
        (remainingBytes, byteCount, start, storageVersion) = try message.decode { (bytes) throws(ProtobufError) in
            var (remaining, count, start) = (UInt64(0), 0, 0)
            var version: String?
            var reader = ProtobufReader(bytes)
            while let field = try reader.next() {
                switch field.number {
                case 2: remaining = UInt64(try reader.amount(field))
                case 3:
                    count = try reader.bytes(field).count
                    start = reader.offset - count
                case 4: version = try reader.string(field)
                default: try reader.skip(field)
                }
            }
            return (remaining, count, start, version)
        }
    }

    /// Calls `body` with the bytes, which are valid only during the call.
    public func withBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try message.withSpan { (span) throws(Failure) -> Result in
            try span.withUnsafeBytes { (bytes) throws(Failure) -> Result in
                try body(UnsafeRawBufferPointer(rebasing: bytes[start..<start + byteCount]))
            }
        }
    }

    /// A copy of the bytes.
    public var bytes: [UInt8] { withBytes { [UInt8]($0) } }
}
