import Crypto
public import Etcd
import Glibc
import Model
import Threads

/// A database file on this machine: written by a member or by `etcdctl snapshot save`, or copied from a backup storage.
///
/// The file may be compressed, encrypted or both, by Lodestone or by another tool; its first bytes show the form. Such a
/// file is unpacked to a scratch file, which is deleted together with this object.
public struct SnapshotFile: Sendable {
    /// The database, open for reading.
    public let database: DatabaseFile
    /// The manifest in the same directory, if it describes this file.
    public let manifest: BackupManifest?
    /// The name of the encryption key; nil if the file is not encrypted.
    public let keyID: String?
    public let isCompressed: Bool

    private let scratch: ScratchFile?

    /// The path of the plain file while this object exists.
    var plainPath: String { scratch?.path ?? database.path }

    /// Opens a file.
    ///
    /// - Parameters:
    ///   - path: the path of the file.
    ///   - keys: the keys to decrypt it, if it is encrypted.
    ///   - scratch: a directory with space for the plain database, if the file is not plain.
    /// - Returns: the database. Its figures are not read and its bytes are not verified yet.
    /// - Throws: `ArchiveError` with the code `keyMissing`, `wrongKey` or `contradiction`, or `unsupportedForm` with the
    ///   name of a form that cannot be read; `DatabaseError`.
    public static func open(_ path: String, keys: BackupKeyring?, scratch: String) async throws -> SnapshotFile {
        try await BlockingTask.run { try await SnapshotFile(path, keys, scratch) }
    }

    /// Copies the bytes of a descriptor, such as standard input, to a scratch file, and opens that.
    ///
    /// Messages call it `name`. The errors are those of ``open(_:keys:scratch:)``.
    public static func open(
        descriptor: Int32, named name: String, keys: BackupKeyring?, scratch: String
    ) async throws -> SnapshotFile {
        try await BlockingTask.run {
            let copy = try ScratchFile(in: scratch)
            while true {
                let room = 1 << 20
                var count = 0
                let piece = [UInt8](unsafeUninitializedCapacity: room) { buffer, initialised in
                    count = Glibc.read(descriptor, buffer.baseAddress, room)
                    initialised = max(0, count)
                }
                if count < 0, errno == EINTR { continue }
                guard count >= 0 else { throw ArchiveError.system("reading", name, errno: errno) }
                guard count > 0 else { break }
                try piece.withUnsafeBytes { try copy.append($0) }
                try Task.checkCancellation()
            }
            return try await SnapshotFile(name, keys, scratch, copy: copy)
        }
    }

    /// Verifies the file: the SHA-256 at its end, its structure, and all figures of its manifest.
    ///
    /// The database file of a member has no SHA-256 at its end, so it cannot be verified.
    ///
    /// - Throws: `DatabaseError` or `ArchiveError` for the first problem.
    public func prove() async throws -> DatabaseSummary {
        let (database, manifest) = (database, manifest)
        let form = (key: keyID ?? "none", compression: isCompressed ? BackupCompression.zstd : .none)
        // Without a manifest the release is unknown, and nearly all that run follow the newer rule.
        let rule = manifest.map { TombstoneRule(etcdVersion: $0.etcdVersion) } ?? .skipped
        async let walked: DatabaseSummary = BlockingTask.run { try database.summary(tombstones: rule) }
        // A wrong checksum explains each fault of the structure, so it is reported first.
        let digest: String = try await BlockingTask.run { Hex.encode(try database.verifyTrailer()) }
        let summary: DatabaseSummary = try await walked
        if let manifest {
            let comparison = ManifestComparison(manifest, subject: database.path)
            try comparison.require("key", manifest.stored.encryption?.keyID ?? "none", form.key)
            try comparison.require("compression", manifest.stored.compression.rawValue, form.compression.rawValue)
            try comparison.compareFile(size: database.byteCount, sha256: digest, trailer: database.trailer)
            try comparison.compare(BackupManifest.Content(summary))
        }
        return summary
    }

    private init(
        _ path: String, _ keys: BackupKeyring?, _ scratch: String, copy: ScratchFile? = nil
    ) async throws {
        let manifest = copy == nil ? try Self.manifest(beside: path, keys: keys) : nil
        self.manifest = manifest
        var unpacking = SnapshotUnpacking(path: path, keys: keys, scratch: scratch, copy: copy)
        try await unpacking.run(manifest)
        (keyID, isCompressed, self.scratch) = (unpacking.keyID, unpacking.isCompressed, unpacking.result)
        database =
            if let copy = unpacking.result {
                try DatabaseFile(path: copy.path, isLockIgnored: true, name: path)
            } else {
                try DatabaseFile(path: path)
            }
    }

    /// The manifest in the same directory, if it describes the file.
    private static func manifest(beside path: String, keys: BackupKeyring?) throws -> BackupManifest? {
        guard let slash = path.lastIndex(of: "/") else { return nil }
        let place = "\(path[..<slash])/\(BackupID.manifestName)"
        guard access(place, F_OK) == 0 else { return nil }
        let bytes = try FileReader.bytes(of: place, upTo: BackupManifest.sizeLimit)
        // Other programs use this name too, for files that say nothing about the snapshot.
        if let document = try? Value(json: bytes), document["formatVersion"] == nil { return nil }
        let stored: ManifestDocument = try ManifestDocument(bytes: bytes, subject: place)
        guard stored.manifest.stored.name == path[path.index(after: slash)...] else { return nil }
        _ = try ManifestAuthentication.proves(stored, keys: keys, subject: place)
        return stored.manifest
    }
}
