/// A secret encryption key of 32 bytes, with a name that is not secret.
///
/// The description contains only the name, so logs and messages never show the key.
public struct SealingKey: Sendable, Equatable, CustomStringConvertible, CustomDebugStringConvertible {
    /// The length of a key in bytes.
    public static let byteCount = AESGCM.keyByteCount

    /// The name of the key.
    ///
    /// Encrypted data contains it, so that readers can find the key.
    public let id: String
    /// The secret bytes.
    package let bytes: [UInt8]

    /// Creates a key; nil if it does not have 32 bytes or if the name is invalid.
    public init?(id: String, bytes: [UInt8]) {
        guard bytes.count == Self.byteCount, Self.isName(id) else { return nil }
        self.id = id
        self.bytes = bytes
    }

    /// Whether a text is a valid key name: 1 to 200 ASCII letters, digits, `-`, `_` and `.`.
    public static func isName(_ text: String) -> Bool {
        (1...200).contains(text.utf8.count)
            && text.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
                    true
                default: false
                }
            }
    }

    /// The HMAC-SHA256 of a message in hexadecimal, under a key that is derived for one purpose.
    package func code(of message: [UInt8], for purpose: String) -> String {
        let derived: [UInt8] = HKDF.derive(
            secret: bytes, salt: [], purpose: Array("lodestone \(purpose)".utf8), count: SHA256.byteCount)
        return Hex.encode(HMACSHA256.code(of: message, key: derived))
    }

    /// The name of the key, without its bytes.
    public var description: String { "key \"\(id)\"" }
    /// The name of the key, without its bytes.
    public var debugDescription: String { description }
}
