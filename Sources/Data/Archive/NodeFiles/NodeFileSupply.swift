import Crypto
import Etcd
package import Model

/// The node files for a new backup, from the Secret that its cluster names.
///
/// A problem with them never stops the backup of the data; the manifest names it.
package struct NodeFileSupply: Sendable {
    private var sets: [NodeFileSet] = []
    private var problems: [String] = []

    /// Reads a Secret, which is nil if it does not exist.
    ///
    /// A backup with another key than that of its cluster gets no files: its author may lack the right to read them.
    package init(_ secret: Secret?, named name: String, hasOtherKey: Bool = false) {
        guard !hasOtherKey else {
            problems = ["the backup is not encrypted with the key of spec.backup.encryption"]
            return
        }
        guard let secret, !secret.data.isEmpty else {
            problems = ["Secret \"\(name)\" \(secret == nil ? "does not exist" : "is empty")"]
            return
        }
        for entry in secret.data.keys.sorted() {
            if let document = try? Value(json: secret.bytes(entry) ?? []), let set = NodeFileSet(stored: document) {
                sets.append(set)
            } else if problems.isEmpty {
                problems = ["the entry \"\(entry.inert)\" of Secret \"\(name)\" does not contain node files"]
            }
        }
    }

    /// What `store` needs of the values in the database.
    var keptBytes: DatabaseOutline.KeptBytes { NodeFileNeeds.keptBytes(knowing: sets) }

    /// Compares the files with the database, stores them encrypted, and notes both in the manifest.
    func store(
        for manifest: inout BackupManifest, database: DatabaseOutline, in storage: any BackupStorage, key: SealingKey?
    ) async throws {
        var note: NodeFileNote = NodeFileNote()
        var problems: [String] = problems
        if key == nil {
            problems.append("the backup is not encrypted")
        } else if !sets.isEmpty {
            let needs: NodeFileNeeds = try NodeFileNeeds(of: database, knowing: sets)
            if let problem = needs.problem(with: sets) { problems.append(problem) }
            let object: ObjectKey = try manifest.id.key(of: NodeFileObject.name)
            let file: StagingFile = try await storage.stage(object)
            defer { file.discard() }
            let writer: FormWriter = FormWriter(
                StoredForm(compression: .zstd, key: key), identity: object.description, into: file)
            try sets.encoded.jsonBytes.withUnsafeBytes { try writer.write($0) }
            note.sha256 = Hex.encode(try writer.finish())
            (note.name, note.size, note.nodes) = (NodeFileObject.name, Int64(file.byteCount), sets.map(\.node))
            _ = try await storage.publish(file, as: object)
        }
        note.problem = problems.joined(separator: "; ")
        manifest.nodeFileNote = note
    }
}
