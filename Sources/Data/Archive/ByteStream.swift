/// The bytes of a stored object, delivered in pieces.
///
/// One task can read the stream once.
public struct ByteStream: AsyncSequence, AsyncIteratorProtocol, Sendable {
    /// A piece of the object, never empty.
    public typealias Element = [UInt8]

    private let read: @Sendable () async throws -> [UInt8]?

    /// Creates a stream from a function that returns the next piece, and nil at the end.
    public init(_ read: @escaping @Sendable () async throws -> [UInt8]?) {
        self.read = read
    }

    /// The stream itself, because it can be read only once.
    public func makeAsyncIterator() -> ByteStream { self }

    /// The next piece, or nil at the end.
    public mutating func next() async throws -> [UInt8]? {
        try await read()
    }

    /// Reads all bytes at once, for small objects.
    ///
    /// - Throws: `ArchiveError` with the code `invalidManifest` if the object has more than `limit` bytes.
    public func collect(upTo limit: Int, of subject: String) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await piece in self {
            guard bytes.count + piece.count <= limit else {
                throw ArchiveError(.invalidManifest, subject, "it is larger than \(limit) bytes")
            }
            bytes += piece
        }
        return bytes
    }
}
