import Crypto
import Model
import Threads

/// The small documents that lie beside the incarnations of a cluster.
///
/// They get no directory of their own, which the user of the controller might be unable to list.
struct NoteFolder: Sendable {
    let storage: any BackupStorage
    let namespace: String
    let cluster: String
    let keys: BackupKeyring?

    private static let limit: Int = 1 << 16

    /// All objects of the cluster, except the segments of its logs.
    func objects() async throws -> [ObjectKey] {
        try await BlockingTask.run {
            try await storage.list(below: try ObjectKey([namespace, cluster]), .withoutSegments).map(\.key)
        }
    }

    /// The notes of one kind among the objects of a cluster, in the order of their names.
    static func notes(named prefix: String, among objects: [ObjectKey]) -> [ObjectKey] {
        objects.filter { $0.components.count == 3 && $0.components[2].hasPrefix(prefix) }.sorted()
    }

    /// Reads a note, and returns it with the key that has opened it.
    ///
    /// - Throws: `ArchiveError`.
    func read<Note: Structure>(_ type: Note.Type, at key: ObjectKey) async throws -> (note: Note, key: SealingKey?) {
        try await BlockingTask.run {
            let subject: String = storage.address(of: key)
            let stored: [UInt8] = try await storage.read(key).collect(upTo: Self.limit, of: subject)
            let (bytes, form): ([UInt8], StoredForm) = try LogSegment.unpack(
                stored, of: key, keys: keys, limit: Self.limit, subject: subject)
            var decoding: Decoding = Decoding.ignoringUnknownFields
            guard let document = try? Value(json: bytes), let note = Note.decode(document, &decoding) else {
                throw ArchiveError(.contradiction, subject, "it is not a valid document")
            }
            return (note, form.key)
        }
    }

    /// Stores a note under a new name that begins with `stem`; with keys, it is encrypted.
    func store(_ note: some Structure, as stem: String) async throws {
        let key: SealingKey? = try keys?.current()
        let name: String = "\(stem)-\(Hex.encode(RandomBytes.make(count: 4))).json.zst\(key == nil ? "" : ".sealed")"
        let object: ObjectKey = try ObjectKey([namespace, cluster, name])
        let bytes: [UInt8] = note.encoded.jsonBytes
        try await BlockingTask.run {
            let file: StagingFile = try await storage.stage(object)
            defer { file.discard() }
            // Root writes notes on the nodes, and the controller reads them as its own user.
            try file.giveToOwnerOfDirectory()
            let writer: FormWriter = FormWriter(
                StoredForm(compression: .zstd, key: key), identity: object.description, into: file)
            try bytes.withUnsafeBytes { try writer.write($0) }
            _ = try writer.finish()
            _ = try await storage.publish(file, as: object)
        }
    }
}

extension NoteFolder {
    init(at place: BackupLocation, keys: BackupKeyring?) {
        self.init(storage: place.storage, namespace: place.namespace, cluster: place.cluster, keys: keys)
    }
}
