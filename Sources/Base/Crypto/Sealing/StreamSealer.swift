/// Encrypts a stream of any length in segments.
///
/// The authentication tag of a segment protects its content, its position and the end of the stream.
///
/// This is the STREAM construction (Hoang, Reyhanitabar, Rogaway, Vizár 2015) with AES-256-GCM. Each stream has its own
/// key, derived from the secret key and a random salt. The nonces are the segment numbers, so they never repeat for a
/// key. The sealer uses the memory of two segments. docs/developers/stored-formats.md describes the layout.
public final class StreamSealer {
    /// The default length of the message in a segment in bytes.
    public static let segmentSize = 1 << 20

    private let header: SealedHeader
    private let clear: [UInt8]
    private let cipher: AESGCM
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private let plain: UnsafeMutableRawBufferPointer
    private let sealed: UnsafeMutableRawBufferPointer
    private var filled = 0
    private var number: UInt64 = 0
    private var isBegun = false

    /// Creates a sealer.
    ///
    /// - Parameters:
    ///   - key: The secret key.
    ///   - identity: The identity of the content, at most 1024 bytes. It is stored unencrypted.
    ///   - segmentSize: The length of the message in a segment in bytes.
    ///   - announcesManifest: Whether the stream says that an authenticated manifest describes it.
    ///   - output: Receives the encrypted stream in pieces.
    public init(
        key: SealingKey, identity: String, segmentSize: Int = StreamSealer.segmentSize, announcesManifest: Bool = false,
        output: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) {
        header = SealedHeader(
            key: key, identity: identity, segmentSize: segmentSize, announcesManifest: announcesManifest)
        clear = header.bytes
        do throws(SealingError) {
            cipher = try header.cipher(under: key)
        } catch {
            preconditionFailure("a new header does not match its own key")
        }
        self.output = output
        plain = .allocate(byteCount: segmentSize, alignment: 64)
        sealed = .allocate(byteCount: segmentSize + AESGCM.tagByteCount, alignment: 64)
    }

    deinit {
        plain.deallocate()
        sealed.deallocate()
    }

    /// Encrypts the next bytes of the message.
    ///
    /// - Throws: every error of `output`.
    public func write(_ bytes: UnsafeRawBufferPointer) throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            // A full segment is written only when more bytes follow. Until then it can be the last segment.
            if filled == plain.count { try finishSegment(isLast: false) }
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(plain.count - filled))
            UnsafeMutableRawBufferPointer(rebasing: plain[filled...]).copyMemory(from: part)
            filled += part.count
            rest = rest.dropFirst(part.count)
        }
    }

    /// Ends the message and writes the last segment.
    ///
    /// Do not call `write` afterwards.
    ///
    /// - Throws: every error of `output`.
    public func finish() throws {
        try finishSegment(isLast: true)
    }

    private func finishSegment(isLast: Bool) throws {
        if !isBegun {
            isBegun = true
            try clear.withUnsafeBytes { try output($0) }
        }
        let target = UnsafeMutableRawBufferPointer(rebasing: sealed[..<(filled + AESGCM.tagByteCount)])
        cipher.seal(
            UnsafeRawBufferPointer(rebasing: plain[..<filled]), into: target,
            nonce: SealedHeader.nonce(number, isLast: isLast), authenticating: clear)
        number += 1
        filled = 0
        try output(UnsafeRawBufferPointer(target))
    }
}
