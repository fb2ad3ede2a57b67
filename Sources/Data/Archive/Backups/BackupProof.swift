import Etcd
import Glibc
import Model
import Threads

/// Verifies that the stored bytes of a backup match its manifest.
struct BackupProof {
    let content: StoredContent
    let scratch: String

    /// Verifies all stored bytes and the database file in them.
    func run() async throws {
        let manifest: BackupManifest = content.manifest
        let comparison: ManifestComparison = ManifestComparison(manifest)
        do {
            if let path = try await content.plainPath() {
                try comparison.require("size", String(manifest.file.size), String(try size(of: path)))
                _ = try comparison.prove(DatabaseOutline(try content.open(at: path)))
            } else {
                let (file, size): (OutlineFile, Int) = (try OutlineFile(in: scratch), Int(manifest.file.size))
                let receiver: ContentReceiver = try ContentReceiver(manifest) { try file.append($0, of: size) }
                try await BoundedChannel<[UInt8]>.connect(content.send) { try receiver.write($0) }
                try receiver.finish()
                _ = try comparison.prove(try file.finish(named: manifest.id.description))
            }
        } catch let error as DatabaseError {
            throw error.converted(forBackup: manifest.id)
        }
    }

    private func size(of path: String) throws(ArchiveError) -> Int {
        var status = stat()
        guard stat(path, &status) == 0 else { throw .system("reading the size of a file", path, errno: errno) }
        return Int(status.st_size)
    }
}
