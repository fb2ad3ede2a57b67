/// Computes a SHA-256 digest: `update` adds bytes, `finalize` returns the digest.
///
/// The type is a value: a copy continues from the same state and does not affect the original. OpenSSL does the
/// computation, with the SHA instructions of the processor if it has them. Add large data in large pieces, because each
/// call has a fixed cost.
public struct SHA256: Sendable {
    /// The length of every digest in bytes.
    public static let byteCount = 32

    private var context: OpenSSLDigest

    /// Creates the digest of an empty message.
    public init() {
        context = OpenSSLDigest()
    }

    /// Adds the bytes of a buffer.
    public mutating func update(_ bytes: UnsafeRawBufferPointer) {
        if !isKnownUniquelyReferenced(&context) {
            context = OpenSSLDigest(copying: context)
        }
        context.update(bytes)
    }

    /// Adds the bytes of an array.
    public mutating func update(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { update($0) }
    }

    /// The digest of all bytes so far, 32 bytes long.
    ///
    /// More bytes can be added afterwards.
    public func finalize() -> [UInt8] {
        OpenSSLDigest(copying: context).finish(byteCount: Self.byteCount)
    }

    /// The digest of an array of bytes.
    public static func hash(_ bytes: [UInt8]) -> [UInt8] {
        var digest = SHA256()
        digest.update(bytes)
        return digest.finalize()
    }

    /// The digest of the UTF-8 bytes of a text.
    public static func hash(_ text: String) -> [UInt8] {
        hash(Array(text.utf8))
    }
}
