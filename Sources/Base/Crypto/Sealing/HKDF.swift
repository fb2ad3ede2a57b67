/// Derives keys from a secret key: HKDF with SHA-256 (RFC 5869).
public enum HKDF {
    /// Derives bytes from a secret.
    ///
    /// Results for different salts or purposes are independent of each other.
    ///
    /// - Parameters:
    ///   - secret: The secret key, which must be random.
    ///   - salt: Bytes that make the result unique. They need not be secret.
    ///   - purpose: The purpose of the derived bytes; `info` in RFC 5869.
    ///   - count: The number of bytes to derive, at most 8160.
    /// - Returns: `count` bytes.
    public static func derive(secret: [UInt8], salt: [UInt8], purpose: [UInt8], count: Int) -> [UInt8] {
        precondition((1...255 * SHA256.byteCount).contains(count), "HKDF gives at most 255 blocks")
        let extracted = authenticate(secret, key: salt)
        var derived: [UInt8] = []
        var block: [UInt8] = []
        var number: UInt8 = 1
        while derived.count < count {
            block = authenticate(block + purpose + [number], key: extracted)
            derived += block
            number &+= 1
        }
        return Array(derived.prefix(count))
    }

    /// HMAC-SHA256 (RFC 2104).
    private static func authenticate(_ message: [UInt8], key: [UInt8]) -> [UInt8] {
        let blockSize = 64
        var key = key.count > blockSize ? SHA256.hash(key) : key
        key += repeatElement(0, count: blockSize - key.count)
        return SHA256.hash(key.map { $0 ^ 0x5C } + SHA256.hash(key.map { $0 ^ 0x36 } + message))
    }
}
