import Crypto
import Model

extension LogSegment {
    private typealias Output = (UnsafeRawBufferPointer) throws -> Void

    private static let frames: ZstdFrameReader = ZstdFrameReader()
    /// The size in bytes from which content is counted first, because growing would need its memory twice.
    private static let largeContent: Int = 32 << 20

    /// The plain bytes of a stored segment.
    ///
    /// Its name shows its compression and encryption. Content above `limit` counts as damaged; without a limit,
    /// `SegmentMemory` decides.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction`, `keyMissing`, `wrongKey`, `laterFormat` or `unsupportedForm`.
    static func plain(
        _ stored: [UInt8], of key: ObjectKey, keys: BackupKeyring?, limit: Int?, subject: String? = nil
    ) throws -> [UInt8] {
        try unpack(stored, of: key, keys: keys, limit: limit, subject: subject).bytes
    }

    /// The same, with the form in which they were stored.
    static func unpack(
        _ stored: [UInt8], of key: ObjectKey, keys: BackupKeyring?, limit: Int?, subject: String? = nil
    ) throws -> (bytes: [UInt8], form: StoredForm) {
        let name = key.components.last ?? ""
        let subject = subject ?? "segment \(name) of the change log"
        let isCompressed = name.hasSuffix(".zst") || name.hasSuffix(".zst.sealed")
        var used: SealingKey?
        var content: [UInt8] = stored
        var isSealed: Bool = name.hasSuffix(".sealed")
        func open(into output: @escaping Output) throws {
            guard isSealed else { return try content.withUnsafeBytes(output) }
            used = try Self.open(stored, key, keys, subject, into: output)
        }
        do {
            if isSealed, !isCompressed || stored.count <= FormWriter.smallSize {
                content = try gather(expecting: stored.count, upTo: limit, subject, open)
                isSealed = false
            }
            guard isCompressed else { return (content, StoredForm(compression: .none, key: used)) }
            let small: [UInt8]? =
                isSealed ? nil : frames.content(of: content, upTo: min(limit ?? .max, FormWriter.smallSize))
            let plain: [UInt8] =
                try small
                ?? gather(expecting: stored.count * 16, upTo: limit, subject) { output in
                    let decompressor: ZstdDecompressor = ZstdDecompressor(output: output)
                    try open(into: decompressor.write)
                    try decompressor.finish()
                }
            return (plain, StoredForm(compression: .zstd, key: used))
        } catch let error as SealingError {
            throw ArchiveError(error, subject)
        } catch let error as ZstdDecompressor.Failure {
            throw ArchiveError(.contradiction, subject, error.description)
        }
    }

    /// Decrypts an object, and returns its key.
    private static func open(
        _ stored: [UInt8], _ key: ObjectKey, _ keys: BackupKeyring?, _ subject: String, into output: @escaping Output
    ) throws -> SealingKey? {
        var used: SealingKey?
        let opener: StreamOpener = StreamOpener(
            findKey: { header in
                guard header.identity == key.description else {
                    throw ArchiveError(.contradiction, subject, "it was encrypted as \(header.identity)")
                }
                let found: SealingKey = try BackupKeyring.key(header.keyID, in: keys, of: subject)
                used = found
                return found
            }, output: output)
        try stored.withUnsafeBytes { try opener.write($0) }
        try opener.finish()
        return used
    }

    /// Collects what `produce` writes, which runs twice for a large content.
    ///
    /// A small malicious object so needs no memory before it is rejected.
    private static func gather(
        expecting size: Int, upTo limit: Int?, _ subject: String, _ produce: (@escaping Output) throws -> Void
    ) throws -> [UInt8] {
        var bytes: [UInt8] = []
        var count: Int = 0
        // Reserved pages that stay unused cost nothing.
        bytes.reserveCapacity(min(size, largeContent / 2))
        try produce { piece in
            count += piece.count
            if let limit, count > limit {
                throw ArchiveError(.contradiction, subject, "it holds more than \(limit) bytes")
            }
            if count <= largeContent {
                bytes.append(contentsOf: piece)
            } else {
                try SegmentMemory.require(count, subject)
            }
        }
        guard count > largeContent else { return bytes }
        bytes = []
        bytes.reserveCapacity(count)
        try produce { bytes.append(contentsOf: $0) }
        return bytes
    }
}
