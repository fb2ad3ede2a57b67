import Crypto
import Model

extension LogSegment {
    private static let frames: ZstdFrameReader = ZstdFrameReader()

    /// The plain bytes of a stored segment.
    ///
    /// Its name shows its compression and encryption.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction`, `keyMissing` or `wrongKey`.
    static func plain(
        _ stored: [UInt8], of key: ObjectKey, keys: BackupKeyring?, limit: Int, subject: String? = nil
    ) throws -> [UInt8] {
        try unpack(stored, of: key, keys: keys, limit: limit, subject: subject).bytes
    }

    /// The same, with the form in which they were stored.
    static func unpack(
        _ stored: [UInt8], of key: ObjectKey, keys: BackupKeyring?, limit: Int, subject: String? = nil
    ) throws -> (bytes: [UInt8], form: StoredForm) {
        let name = key.components.last ?? ""
        let subject = subject ?? "segment \(name) of the change log"
        do {
            let (opened, used): ([UInt8], SealingKey?) =
                name.hasSuffix(".sealed") ? try open(stored, key, keys, subject, limit) : (stored, nil)
            let isCompressed = name.hasSuffix(".zst") || name.hasSuffix(".zst.sealed")
            let form: StoredForm = StoredForm(compression: isCompressed ? .zstd : .none, key: used)
            return (isCompressed ? try decompress(opened, subject, limit) : opened, form)
        } catch let error as SealingError {
            var code = ArchiveError.Code.contradiction
            if case .wrongKey = error { code = .wrongKey }
            throw ArchiveError(code, subject, error.description)
        } catch let error as ZstdDecompressor.Failure {
            throw ArchiveError(.contradiction, subject, error.description)
        }
    }

    private static func open(
        _ stored: [UInt8], _ key: ObjectKey, _ keys: BackupKeyring?, _ subject: String, _ limit: Int
    ) throws -> ([UInt8], SealingKey?) {
        var plain: [UInt8] = []
        var used: SealingKey?
        let opener = StreamOpener { header in
            guard header.identity == key.description else {
                throw ArchiveError(.contradiction, subject, "it was encrypted as \(header.identity)")
            }
            let found: SealingKey = try BackupKeyring.key(header.keyID, in: keys, of: subject)
            used = found
            return found
        } output: { bytes in
            try require(plain.count + bytes.count, limit, subject)
            plain.append(contentsOf: bytes)
        }
        try stored.withUnsafeBytes { try opener.write($0) }
        try opener.finish()
        return (plain, used)
    }

    private static func decompress(_ stored: [UInt8], _ subject: String, _ limit: Int) throws -> [UInt8] {
        if let small = frames.content(of: stored, upTo: min(limit, FormWriter.smallSize)) { return small }
        var plain: [UInt8] = []
        // Growing would copy the bytes again and again; reserved pages that stay unused cost nothing.
        plain.reserveCapacity(min(stored.count * 16, 16 << 20))
        let decompressor = ZstdDecompressor { bytes in
            try require(plain.count + bytes.count, limit, subject)
            plain.append(contentsOf: bytes)
        }
        try stored.withUnsafeBytes { try decompressor.write($0) }
        try decompressor.finish()
        return plain
    }

    /// Prevents a small malicious object from filling the memory.
    private static func require(_ count: Int, _ limit: Int, _ subject: String) throws {
        guard count <= limit else {
            throw ArchiveError(.contradiction, subject, "it holds more than \(limit) bytes")
        }
    }
}
