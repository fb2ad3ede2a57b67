/// Decrypts an encrypted stream.
///
/// Each segment is verified before its content is passed on.
///
/// The opener throws an error if bytes were changed, cut off, reordered or taken from another stream. The message is
/// complete only after `finish` has succeeded. The opener uses the memory of two segments.
public final class StreamOpener {
    private let findKey: (SealedHeader) throws -> SealingKey
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private var headerBytes: [UInt8] = []
    private var body: Body?

    /// The state after the header has been read.
    private struct Body {
        let clear: [UInt8]
        let cipher: AESGCM
        let segments: SegmentBuffers
        var filled = 0
        var number: UInt64 = 0
    }

    /// Creates an opener.
    ///
    /// - Parameters:
    ///   - findKey: Returns the key for a header, or throws an error if the stream must not be decrypted.
    ///   - output: Receives the decrypted message in pieces.
    public init(
        findKey: @escaping (SealedHeader) throws -> SealingKey,
        output: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) {
        self.findKey = findKey
        self.output = output
    }

    /// Decrypts the next bytes of the stream.
    ///
    /// They can have any length.
    ///
    /// - Throws: `SealingError`, and every error of `findKey` and `output`.
    public func write(_ bytes: UnsafeRawBufferPointer) throws {
        var rest = bytes[...]
        while body == nil, let byte = rest.popFirst() {
            headerBytes.append(byte)
            // The two texts after the fixed part are short, so parsing the header after each byte is fast enough.
            guard headerBytes.count <= 8 || headerBytes.count >= SealedHeader.fixedByteCount else { continue }
            if let header = try SealedHeader(headerBytes) { try begin(header) }
        }
        guard var body else { return }
        defer { self.body = body }
        while !rest.isEmpty {
            if body.filled == body.segments.sealed.count { try open(&body, isLast: false) }
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(body.segments.sealed.count - body.filled))
            UnsafeMutableRawBufferPointer(rebasing: body.segments.sealed[body.filled...]).copyMemory(from: part)
            body.filled += part.count
            rest = rest.dropFirst(part.count)
        }
    }

    /// Verifies that the stream is complete, and decrypts its last segment.
    ///
    /// - Throws: `SealingError`, and every error of `output`.
    public func finish() throws {
        guard var body else {
            throw headerBytes.starts(with: SealedHeader.magic) ? SealingError.truncated : .notSealed
        }
        guard body.filled >= AESGCM.tagByteCount else { throw SealingError.truncated }
        try open(&body, isLast: true)
        self.body = body
    }

    private func begin(_ header: SealedHeader) throws {
        let cipher = try header.cipher(under: try findKey(header))
        body = Body(clear: headerBytes, cipher: cipher, segments: SegmentBuffers(header.segmentSize))
    }

    private func open(_ body: inout Body, isLast: Bool) throws {
        let count = body.filled - AESGCM.tagByteCount
        let target = UnsafeMutableRawBufferPointer(rebasing: body.segments.plain[..<count])
        guard
            body.cipher.open(
                UnsafeRawBufferPointer(rebasing: body.segments.sealed[..<body.filled]), into: target,
                nonce: SealedHeader.nonce(body.number, isLast: isLast), authenticating: body.clear)
        else { throw SealingError.damagedSegment(body.number) }
        body.number += 1
        body.filled = 0
        if count > 0 { try output(UnsafeRawBufferPointer(target)) }
    }
}

/// Buffers for one segment in encrypted and in decrypted form.
private final class SegmentBuffers {
    let sealed: UnsafeMutableRawBufferPointer
    let plain: UnsafeMutableRawBufferPointer

    init(_ segmentSize: Int) {
        sealed = .allocate(byteCount: segmentSize + AESGCM.tagByteCount, alignment: 64)
        plain = .allocate(byteCount: segmentSize, alignment: 64)
    }

    deinit {
        sealed.deallocate()
        plain.deallocate()
    }
}
