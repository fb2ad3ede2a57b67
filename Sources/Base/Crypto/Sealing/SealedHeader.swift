/// The unencrypted header of an encrypted stream: the name of its key, and the identity of its content.
///
/// The authentication tag of every segment covers the header. Changes of the header, and segments from another stream,
/// are therefore detected. docs/developers/stored-formats.md describes the layout.
public struct SealedHeader: Sendable, Equatable {
    /// The name of the key.
    ///
    /// It is not secret.
    public let keyID: String
    /// The identity of the content, such as the storage key of an object.
    public let identity: String
    /// The length of the message in each segment in bytes.
    ///
    /// Only the last segment can be shorter.
    let segmentSize: Int
    let salt: [UInt8]
    /// Identifies the key, so that a wrong key is detected without decrypting data.
    let commitment: [UInt8]
    /// Whether the stream says that an authenticated manifest describes it.
    package let announcesManifest: Bool

    /// The header in the current format.
    var bytes: [UInt8] {
        var bytes: [UInt8] = Self.magic + [Self.currentFormat, announcesManifest ? Self.manifestFlag : 0]
        bytes += Self.bigEndian(UInt32(segmentSize)).dropFirst()
        bytes += salt + commitment
        for text in [keyID, identity] { bytes += Self.bigEndian(UInt16(text.utf8.count)) + Array(text.utf8) }
        return bytes
    }

    /// The first bytes of every encrypted stream; the digit of its format follows them.
    public static let magic: [UInt8] = Array("LODESEA".utf8)
    private static let currentFormat: UInt8 = UInt8(ascii: "2")
    private static let manifestFlag: UInt8 = 1
    static let saltByteCount = 32
    /// The bytes before the two texts; all formats have as many, so an object has the same size in each.
    static let fixedByteCount = 12 + saltByteCount + SHA256.byteCount
    /// The maximum length of a text in the header in bytes.
    static let longestText = 1024
    /// The maximum length of a header in bytes.
    package static let longest: Int = fixedByteCount + 2 * (2 + longestText)
    /// The maximum segment size in bytes, which the header stores in three bytes.
    static let largestSegment: Int = 0xFF_FFFF

    init(key: SealingKey, identity: String, segmentSize: Int, announcesManifest: Bool = false) {
        precondition(identity.utf8.count <= Self.longestText && (1...Self.largestSegment).contains(segmentSize))
        keyID = key.id
        self.identity = identity
        self.segmentSize = segmentSize
        self.announcesManifest = announcesManifest
        salt = RandomBytes.make(count: Self.saltByteCount)
        commitment = Self.derive(key, salt).commitment
    }

    /// Reads the header of any released format from the first bytes of a stream; nil if more bytes are needed.
    ///
    /// - Throws: `SealingError` if the bytes are not the header of an encrypted stream.
    package init?(_ bytes: [UInt8]) throws(SealingError) {
        guard Self.magic.starts(with: bytes.prefix(Self.magic.count)) else { throw .notSealed }
        guard bytes.count >= Self.fixedByteCount else { return nil }
        segmentSize = Self.number(bytes[9..<12])
        salt = Array(bytes[12..<44])
        commitment = Array(bytes[44..<76])
        switch bytes[7] {
        case UInt8(ascii: "1"): announcesManifest = salt.starts(with: "MANIFEST".utf8)
        case Self.currentFormat: announcesManifest = bytes[8] & Self.manifestFlag != 0
        case (Self.currentFormat + 1)...UInt8(ascii: "9"): throw .laterFormat(Int(bytes[7] - UInt8(ascii: "0")))
        default: throw .notSealed
        }
        guard (1...Self.largestSegment).contains(segmentSize) else {
            throw .damagedHeader("segment size of \(segmentSize) bytes")
        }
        var texts: [String] = []
        var offset = Self.fixedByteCount
        for _ in 0..<2 {
            guard offset + 2 <= bytes.count else { return nil }
            let count = Self.number(bytes[offset..<offset + 2])
            guard count <= Self.longestText else { throw .damagedHeader("text length of \(count) bytes") }
            guard offset + 2 + count <= bytes.count else { return nil }
            guard let text = String(validating: bytes[(offset + 2)..<(offset + 2 + count)], as: UTF8.self) else {
                throw .damagedHeader("a text is not valid UTF-8")
            }
            texts.append(text)
            offset += 2 + count
        }
        keyID = texts[0]
        identity = texts[1]
    }

    /// Whether the stream was encrypted with a key.
    package func isOpened(by key: SealingKey) -> Bool { (try? cipher(under: key)) != nil }

    /// Returns the cipher for this stream.
    ///
    /// - Throws: `SealingError.wrongKey` if the stream was encrypted with another key.
    func cipher(under key: SealingKey) throws(SealingError) -> AESGCM {
        let derived = Self.derive(key, salt)
        guard ConstantTime.areEqual(derived.commitment, commitment) else { throw .wrongKey(id: keyID) }
        return AESGCM(key: derived.key)
    }

    private static func derive(_ key: SealingKey, _ salt: [UInt8]) -> (key: [UInt8], commitment: [UInt8]) {
        let derived = HKDF.derive(
            secret: key.bytes, salt: salt, purpose: Array("lodestone sealed stream 1".utf8),
            count: AESGCM.keyByteCount + SHA256.byteCount)
        return (Array(derived.prefix(AESGCM.keyByteCount)), Array(derived.dropFirst(AESGCM.keyByteCount)))
    }

    /// The nonce of a segment: three zero bytes, its number, and whether it is the last one.
    static func nonce(_ number: UInt64, isLast: Bool) -> [UInt8] {
        [0, 0, 0] + bigEndian(number) + [isLast ? 1 : 0]
    }

    private static func bigEndian(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> Int {
        bytes.reduce(0) { $0 << 8 | Int($1) }
    }
}
