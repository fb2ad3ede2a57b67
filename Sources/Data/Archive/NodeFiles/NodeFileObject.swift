import Crypto
import Model
import Threads

/// Reads the node files of a stored backup.
package struct NodeFileObject: Sendable {
    /// A manifest is not authenticated, so no other name is read: it could be that of an object without encryption.
    static let name: String = "node-files.json.zst.sealed"
    private static let sizeLimit: Int = 16 << 20

    /// The name that a note gives the object; it is the second one after the object has got another key.
    static func name(in note: NodeFileNote?) -> String {
        note?.name == ObjectSealer.successor(of: name) ? ObjectSealer.successor(of: name) : name
    }

    var name: String { Self.name(in: manifest.nodeFiles) }
    private let manifest: BackupManifest
    private let storage: any BackupStorage

    package init(of manifest: BackupManifest, in storage: any BackupStorage) {
        (self.manifest, self.storage) = (manifest, storage)
    }

    /// Compares the object with the manifest, if the backup has one; this needs no key.
    ///
    /// - Throws: `ArchiveError`, with the code `contradiction` if it is missing or damaged.
    package func verify() async throws { _ = try await storedBytes() }

    /// The files of each node; none if the backup has none.
    ///
    /// - Throws: `ArchiveError`.
    package func sets(keys: BackupKeyring?) async throws -> [NodeFileSet] {
        guard let stored = try await storedBytes() else { return [] }
        let plain: [UInt8] = try LogSegment.plain(
            stored, of: try manifest.id.key(of: name), keys: keys, limit: Self.sizeLimit,
            subject: manifest.id.description)
        guard let sets = NodeFileSet.list(in: plain) else { throw damage("have an unknown format") }
        return sets
    }

    private func storedBytes() async throws -> [UInt8]? {
        guard let note = manifest.nodeFiles else { return nil }
        let key: ObjectKey = try manifest.id.key(of: name)
        do {
            let bytes: [UInt8] = try await BlockingTask.run {
                try await storage.read(key).collect(upTo: Self.sizeLimit, of: key.description)
            }
            guard Hex.encode(SHA256.hash(bytes)) == note.sha256 else { throw damage("are damaged") }
            return bytes
        } catch let error as ArchiveError where error.code == .notFound {
            throw damage("are missing")
        }
    }

    private func damage(_ detail: String) -> ArchiveError {
        ArchiveError(
            .contradiction, manifest.id.description, "its node files (\(name)) \(detail)",
            remedy: "use another backup or a copy, or restore only the data with --data-dir and --node-files none")
    }
}
