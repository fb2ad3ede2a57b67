/// AES-256 in Galois/Counter Mode (NIST SP 800-38D) with one key.
///
/// It encrypts messages and detects changes.
///
/// Never use a nonce twice with the same key. An attacker could then read both messages and forge others.
public final class AESGCM {
    /// The length of a key in bytes.
    public static let keyByteCount = 32
    /// The length of a nonce in bytes.
    public static let nonceByteCount = 12
    /// The length of the authentication tag after each message in bytes.
    public static let tagByteCount = 16

    private let cipher: OpenSSLGCM

    /// Creates a cipher with a key of 32 bytes.
    public init(key: [UInt8]) {
        precondition(key.count == Self.keyByteCount, "an AES-256 key has 32 bytes")
        cipher = OpenSSLGCM(key: key)
    }

    /// Encrypts a message and writes its authentication tag after it.
    ///
    /// The tag also protects the bytes in `clear`, which are not encrypted. `sealed` must have the size of the message
    /// and the tag.
    public func seal(
        _ plain: UnsafeRawBufferPointer, into sealed: UnsafeMutableRawBufferPointer, nonce: [UInt8],
        authenticating clear: [UInt8]
    ) {
        precondition(nonce.count == Self.nonceByteCount && sealed.count == plain.count + Self.tagByteCount)
        cipher.seal(plain, into: sealed, nonce: nonce, authenticating: clear)
    }

    /// Decrypts a message and verifies its authentication tag.
    ///
    /// - Returns: false if the message, the tag or the bytes in `clear` were changed. Do not use the output then.
    public func open(
        _ sealed: UnsafeRawBufferPointer, into plain: UnsafeMutableRawBufferPointer, nonce: [UInt8],
        authenticating clear: [UInt8]
    ) -> Bool {
        precondition(nonce.count == Self.nonceByteCount && sealed.count == plain.count + Self.tagByteCount)
        return cipher.open(sealed, into: plain, nonce: nonce, authenticating: clear)
    }
}
