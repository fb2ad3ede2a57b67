import Crypto
import Etcd
import Model

/// Reads the stored object of a backup, compares it with the manifest and decrypts it; it stays compressed.
///
/// `ContentReceiver` does the rest, on another thread or on another machine.
struct StoredContent: Sendable {
    let manifest: BackupManifest
    let storage: any BackupStorage
    let keys: BackupKeyring?
    /// Whether the receiver computes the digest of the plain file, so that a plain object is not hashed twice.
    var receiverHashes: Bool = true

    /// How many bytes are handed over together, so that the threads seldom wait for each other.
    private static let batchSize: Int = 256 << 10

    /// The path of the object, if it is a plain file on this machine and can be read in place.
    func plainPath() async throws -> String? {
        let key: ObjectKey = try manifest.id.key(of: manifest.stored.name)
        return manifest.stored.isPlain ? try await storage.localPath(of: key) : nil
    }

    /// Opens the object at that path, and compares its bytes with the manifest.
    func open(at path: String) throws -> DatabaseFile {
        let file: DatabaseFile = try DatabaseFile(path: path, isLockIgnored: true)
        try ManifestComparison(manifest).compareFile(
            size: file.byteCount, sha256: Hex.encode(try file.verifyTrailer()), trailer: file.trailer)
        return file
    }

    /// Passes on the content, which is verified only after this function returns.
    @Sendable func send(to take: ([UInt8]) async throws -> Void) async throws {
        let key = try manifest.id.key(of: manifest.stored.name)
        var expected = FormReader.Expectation(manifest, at: key.description)
        expected.compression = BackupCompression.none
        if manifest.stored.isPlain, receiverHashes { (expected.sha256, expected.size) = (nil, nil) }
        var batch: [UInt8] = []
        let reader = try FormReader(expected, keys: keys, subject: manifest.id.description) { bytes in
            if batch.isEmpty { batch.reserveCapacity(Self.batchSize + bytes.count) }
            batch.append(contentsOf: bytes)
        }
        for try await piece in try await storage.read(key) {
            try piece.withUnsafeBytes { try reader.write($0) }
            try Task.checkCancellation()
            guard batch.count >= Self.batchSize else { continue }
            try await take(batch)
            batch = []
        }
        try reader.finish()
        if !batch.isEmpty { try await take(batch) }
    }
}

/// Decompresses the content of a backup, and compares the plain file with the manifest and with its own SHA-256.
///
/// One task at a time may use it.
final class ContentReceiver {
    private let manifest: BackupManifest
    private var plain: SnapshotDigest?
    private var byteCount: Int = 0
    private var reader: FormReader?

    /// Creates a receiver; the bytes that `output` gets are verified only after `finish`.
    ///
    /// Without `hashes`, the caller must compare the digest of these bytes, or of the stored ones, with the manifest.
    init(_ manifest: BackupManifest, hashes: Bool = true, output: @escaping (UnsafeRawBufferPointer) throws -> Void)
        throws(ArchiveError)
    {
        self.manifest = manifest
        plain = hashes ? SnapshotDigest() : nil
        var expected = FormReader.Expectation(head: [], nil)
        expected.compression = manifest.stored.compression
        let (limit, subject) = (Int(manifest.file.size), manifest.id.description)
        reader = try FormReader(expected, keys: nil, subject: subject) { [unowned self] bytes in
            // A damaged or malicious object could otherwise fill the disk.
            byteCount += bytes.count
            guard byteCount <= limit else {
                throw ArchiveError(
                    .contradiction, subject, "the data is longer than the \(limit) bytes in the manifest")
            }
            plain?.update(bytes)
            try output(bytes)
        }
    }

    func write(_ bytes: [UInt8]) throws { try bytes.withUnsafeBytes { try reader?.write($0) } }

    func finish() throws {
        try reader?.finish()
        if let plain { try ManifestComparison(manifest).compare(plain) }
    }
}

extension DatabaseError {
    /// The error for a reader of a stored backup.
    func converted(forBackup id: BackupID) -> any Error {
        let error: any Error = converted(for: id.description)
        guard let failure = error as? ArchiveError, failure.code == .damaged else { return error }
        // The backup was valid when it was stored, so a damaged file no longer matches the manifest.
        return ArchiveError(.contradiction, failure.subject, failure.detail)
    }
}
