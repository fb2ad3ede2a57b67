internal import Crypto
public import Model

/// An encryption key for confidential records.
///
/// Its description shows only its name, so that logs and messages never contain the key.
public struct RecordKey: Sendable, Equatable, CustomStringConvertible, CustomDebugStringConvertible {
    /// The length of a key's name in bytes; encrypted rows start with this name.
    static let nameByteCount = 8

    /// The name: 16 hexadecimal digits derived from the key, so that different keys have different names.
    public let id: String
    public let created: Timestamp
    let bytes: [UInt8]

    /// Creates a key from 32 bytes; nil for any other length.
    init?(bytes: [UInt8], created: Timestamp) {
        guard bytes.count == AESGCM.keyByteCount else { return nil }
        self.bytes = bytes
        self.created = created
        let name = HKDF.derive(
            secret: bytes, salt: [], purpose: Array("lodestone record key name".utf8), count: Self.nameByteCount)
        id = Hex.encode(name)
    }

    static func fresh(at now: Timestamp) -> RecordKey? {
        RecordKey(bytes: RandomBytes.make(count: AESGCM.keyByteCount), created: now.wholeSeconds)
    }

    public var description: String { "key \(id)" }
    public var debugDescription: String { description }
}
