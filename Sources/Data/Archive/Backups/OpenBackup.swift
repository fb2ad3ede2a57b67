import Crypto
package import Etcd
import Model

/// The database of a backup, open for reading.
///
/// A plain file on this machine is read in place. Other backups are unpacked into a file without a name, which only
/// this process can read and which disappears with this value.
package struct OpenBackup: Sendable {
    package let manifest: BackupManifest
    package let file: DatabaseFile

    /// Opens a backup after comparing the SHA-256 of its stored bytes with its manifest; this blocks the thread.
    ///
    /// `requireRoom` receives the size of a copy before it is made in the directory `scratch`.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`, and the errors of `requireRoom`.
    package init(
        _ manifest: BackupManifest, in storage: any BackupStorage, keys: BackupKeyring?, scratch: String,
        requireRoom: (Int) throws -> Void
    ) async throws {
        self.manifest = manifest
        let (subject, size) = (manifest.id.description, Int(manifest.file.size))
        let key = try manifest.id.key(of: manifest.stored.name)
        do {
            if manifest.stored.isPlain, let path = try await storage.localPath(of: key) {
                file = try DatabaseFile(path: path, isLockIgnored: true)
                try ManifestComparison(manifest, subject: subject).compareFile(
                    size: file.byteCount, sha256: Hex.encode(try file.verifyTrailer()), trailer: file.trailer)
                return
            }
            try requireRoom(size)
            let copy = try ScratchFile(in: scratch)
            try copy.reserve(Int(manifest.file.size))
            let reader = try FormReader(
                FormReader.Expectation(manifest, at: key.description), keys: keys, subject: subject
            ) { bytes in
                // A damaged or malicious object could otherwise fill the disk.
                guard copy.byteCount + bytes.count <= size else {
                    throw ArchiveError(
                        .contradiction, subject, "the data is longer than the \(size) bytes in the manifest")
                }
                try copy.append(bytes)
            }
            try copy.reserve(size)
            for try await piece in try await storage.read(key) {
                try piece.withUnsafeBytes { try reader.write($0) }
                try Task.checkCancellation()
            }
            try reader.finish()
            file = try withExtendedLifetime(copy) { try DatabaseFile(path: copy.path, isLockIgnored: true) }
        } catch let error as DatabaseError {
            throw Self.failure(error, of: manifest)
        }
    }

    /// Calls `body` with every version of every key and every deletion, in the order of the revisions.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    package func forEachRecord(_ body: (DatabaseRecord) -> Void) throws {
        do throws(DatabaseError) {
            try file.forEachRecord { (record) throws(DatabaseError) in
                // A record without a key is the marker of a restore with a higher revision.
                if !record.content.key.isEmpty { body(record) }
            }
        } catch {
            throw Self.failure(error, of: manifest)
        }
    }

    private static func failure(_ error: DatabaseError, of manifest: BackupManifest) -> any Error {
        if error.code == .cancelled { return CancellationError() }
        let failure = ArchiveError(error, manifest.id.description)
        // The backup was valid when it was stored, so a damaged file no longer matches the manifest.
        return failure.code == .damaged ? ArchiveError(.contradiction, failure.subject, failure.detail) : failure
    }
}
