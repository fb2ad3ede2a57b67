internal import Crypto

/// The stored form of a confidential record: mark, key name, nonce, AES-256-GCM ciphertext, authentication tag.
///
/// The tag also covers the record's identity and revision, so bytes that were copied to another row or another revision
/// are rejected. An unencrypted document starts with `{`, never with the mark.
struct SealedDocument {
    static let mark: [UInt8] = [0x00, 0x4C, 0x44, 0x31]
    /// The length of mark and key name, the start of every row that a key encrypted.
    static let prefixCount = mark.count + RecordKey.nameByteCount
    private static let headerCount = prefixCount + AESGCM.nonceByteCount

    private let bytes: [UInt8]

    /// Takes the bytes of a row; nil for an unencrypted document.
    init?(_ bytes: [UInt8]) {
        guard bytes.starts(with: Self.mark) else { return nil }
        self.bytes = bytes
    }

    /// The first bytes of every row that this key encrypted.
    static func prefix(of key: RecordKey) -> [UInt8] { mark + (Hex.decode(key.id) ?? []) }

    /// The name of the key; nil if the bytes are too short for an encrypted document.
    var keyID: String? {
        guard bytes.count >= Self.headerCount + AESGCM.tagByteCount else { return nil }
        return Hex.encode(bytes[Self.mark.count..<Self.prefixCount])
    }

    /// Encrypts a document with a new random nonce.
    ///
    /// A key may encrypt 2^32 documents; beyond that, two equal nonces are too likely (NIST SP 800-38D, 8.3).
    static func seal(_ plain: [UInt8], of id: RecordID, at revision: Int64, with key: RecordKey) -> [UInt8] {
        let nonce = RandomBytes.make(count: AESGCM.nonceByteCount)
        let header = prefix(of: key) + nonce
        var sealed = [UInt8](repeating: 0, count: header.count + plain.count + AESGCM.tagByteCount)
        sealed.replaceSubrange(..<header.count, with: header)
        sealed.withUnsafeMutableBytes { sealed in
            plain.withUnsafeBytes { plain in
                AESGCM(key: key.bytes).seal(
                    plain, into: UnsafeMutableRawBufferPointer(rebasing: sealed[header.count...]), nonce: nonce,
                    authenticating: context(id, revision, key))
            }
        }
        return sealed
    }

    /// Decrypts the document; nil if the bytes were not encrypted for this record, revision and key.
    func open(as id: RecordID, at revision: Int64, with key: RecordKey) -> [UInt8]? {
        guard keyID == key.id else { return nil }
        let nonce = Array(bytes[Self.prefixCount..<Self.headerCount])
        var plain = [UInt8](repeating: 0, count: bytes.count - Self.headerCount - AESGCM.tagByteCount)
        let isGenuine = bytes.withUnsafeBytes { sealed in
            plain.withUnsafeMutableBytes { plain in
                AESGCM(key: key.bytes).open(
                    UnsafeRawBufferPointer(rebasing: sealed[Self.headerCount...]), into: plain, nonce: nonce,
                    authenticating: Self.context(id, revision, key))
            }
        }
        return isGenuine ? plain : nil
    }

    private static func context(_ id: RecordID, _ revision: Int64, _ key: RecordKey) -> [UInt8] {
        // Names contain no zero bytes, so two records never have the same context.
        Array("lodestone record\0\(key.id)\0\(id.kind.tableName)\0\(id.namespace)\0\(id.name)\0\(revision)".utf8)
    }
}
