import Crypto
import Model

/// Converts stored bytes back to the plain file: hashes, decrypts and decompresses them.
///
/// One task at a time may use it.
final class FormReader {
    /// What is known about the stored bytes in advance.
    ///
    /// A nil value is read from the bytes or not compared.
    struct Expectation {
        var isSealed: Bool
        var compression: BackupCompression?
        var keyID: String?
        /// The key under which the object is stored.
        var identity: String?
        var size: Int64?
        var sha256: String?
        /// The manifest that describes the bytes.
        var manifest: BackupManifest?

        /// Takes the expected values from a manifest.
        init(_ manifest: BackupManifest, at identity: String) {
            let stored: BackupManifest.Stored = manifest.stored
            self.manifest = manifest
            isSealed = stored.encryption != nil
            compression = stored.compression
            keyID = stored.encryption?.keyID
            self.identity = identity
            size = stored.size
            sha256 = stored.sha256
        }

        /// Takes what is known from the first bytes of a file and from its manifest, if it has one.
        init(head: [UInt8], _ manifest: BackupManifest?) {
            isSealed = head.starts(with: SealedHeader.magic)
            size = manifest?.stored.size
            sha256 = manifest?.stored.sha256
            self.manifest = manifest
        }
    }

    /// The name of the encryption key, after it was read from the stream.
    private(set) var keyID: String?
    var isCompressed: Bool { decompressor != nil }

    private let expected: Expectation
    private let keys: BackupKeyring?
    private let subject: String
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private var opener: StreamOpener?
    private var decompressor: ZstdDecompressor?
    private var isBegun = false
    private var digest = SHA256()
    private var byteCount = 0
    /// The first error.
    ///
    /// All bytes are still hashed, because only the digest shows whether they are damaged or the key is wrong.
    private var failure: ArchiveError?

    /// Creates a reader for bytes with known properties.
    ///
    /// - Throws: `ArchiveError` with the code `keyMissing` before any byte is read, so that a missing key is reported
    ///   immediately.
    init(
        _ expected: Expectation, keys: BackupKeyring?, subject: String,
        output: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) throws(ArchiveError) {
        self.expected = expected
        self.keys = keys
        self.subject = subject
        self.output = output
        if let keyID = expected.keyID { _ = try BackupKeyring.key(keyID, in: keys, of: subject) }
        if expected.isSealed {
            opener = StreamOpener(
                findKey: { [unowned self] in try key(for: $0) }, output: { [unowned self] in try unpack($0) })
        }
    }

    /// Processes more stored bytes.
    ///
    /// - Throws: the errors of `output`. `finish()` reports damaged bytes.
    func write(_ bytes: UnsafeRawBufferPointer) throws {
        if expected.sha256 != nil { digest.update(bytes) }
        byteCount += bytes.count
        guard failure == nil else { return }
        try noting { try opener.map { try $0.write(bytes) } ?? unpack(bytes) }
    }

    /// Checks that all stored bytes arrived unchanged and that their content is complete.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction`, `wrongKey` or `keyMissing`.
    func finish() throws {
        if failure == nil {
            try noting {
                try opener?.finish()
                try decompressor?.finish()
            }
        }
        if let size = expected.size, byteCount != size {
            throw contradiction("the stored object has \(byteCount) bytes, but the manifest lists \(size)")
        }
        if let sha256 = expected.sha256 {
            let found = Hex.encode(digest.finalize())
            guard found == sha256 else {
                throw contradiction("the stored object has the SHA-256 \(found), but the manifest lists \(sha256)")
            }
        }
        if let failure { throw failure }
    }

    private func key(for header: SealedHeader) throws(ArchiveError) -> SealingKey {
        keyID = header.keyID
        if let keyID = expected.keyID, header.keyID != keyID {
            throw contradiction("the manifest names the key \"\(keyID)\", but the object names \"\(header.keyID)\"")
        }
        if let identity = expected.identity, header.identity != identity {
            throw contradiction("the stored object was encrypted as \(header.identity)")
        }
        let key: SealingKey = try BackupKeyring.key(header.keyID, in: keys, of: subject)
        if let manifest = expected.manifest {
            try ManifestAuthentication.require(of: manifest, announcedBy: header, key: key, subject: subject)
        }
        return key
    }

    /// Processes decrypted bytes.
    private func unpack(_ bytes: UnsafeRawBufferPointer) throws {
        if !isBegun, !bytes.isEmpty {
            isBegun = true
            let compression = expected.compression ?? (bytes.starts(with: ZstdDecompressor.magic) ? .zstd : .none)
            if compression == .zstd { decompressor = ZstdDecompressor(output: output) }
        }
        if let decompressor {
            try decompressor.write(bytes)
        } else {
            try output(bytes)
        }
    }

    private func contradiction(_ detail: String) -> ArchiveError { ArchiveError(.contradiction, subject, detail) }

    private func noting(_ body: () throws -> Void) throws {
        do {
            try body()
        } catch let error as SealingError {
            failure = ArchiveError(error, subject)
        } catch let error as ZstdDecompressor.Failure {
            failure = contradiction(error.description)
        } catch let error as ArchiveError where [.contradiction, .keyMissing].contains(error.code) {
            failure = error
        }
    }
}
