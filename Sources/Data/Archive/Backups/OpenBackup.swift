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
        let size: Int = Int(manifest.file.size)
        let content: StoredContent = StoredContent(
            manifest: manifest, storage: storage, keys: keys, receiverHashes: false)
        do {
            if let path = try await content.plainPath() {
                file = try content.open(at: path)
                return
            }
            try requireRoom(size)
            let copy = try ScratchFile(in: scratch)
            try copy.reserve(size)
            let receiver: ContentReceiver = try ContentReceiver(manifest, hashes: false) { try copy.append($0) }
            try await content.send { try receiver.write($0) }
            try receiver.finish()
            file = try withExtendedLifetime(copy) { try DatabaseFile(path: copy.path, isLockIgnored: true) }
        } catch let error as DatabaseError {
            throw error.converted(forBackup: manifest.id)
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
            throw error.converted(forBackup: manifest.id)
        }
    }
}
