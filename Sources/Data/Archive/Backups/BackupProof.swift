import Etcd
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
                let size: Int = try FileReader(path: path, subject: manifest.id.description).byteCount()
                try comparison.require("size", String(manifest.file.size), String(size))
                _ = try comparison.prove(DatabaseOutline(try content.open(at: path)))
            } else {
                let (file, size): (OutlineFile, Int) = (try OutlineFile(in: scratch), Int(manifest.file.size))
                let receiver: ContentReceiver = try ContentReceiver(manifest) { try file.append($0, of: size) }
                try await BoundedChannel<[UInt8]>.connect(content.send, to: { try receiver.write($0) })
                try receiver.finish()
                _ = try comparison.prove(try file.finish(named: manifest.id.description))
            }
        } catch let error as DatabaseError {
            throw error.converted(forBackup: manifest.id)
        }
    }
}
