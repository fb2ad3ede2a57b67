import Crypto
package import Model
import Threads

/// What a node leaves beside the backups when it starts a cluster again.
///
/// Further nodes find the new cluster by it, also at new addresses, and none of them starts a second one.
package struct RecoveryNote: Structure {
    package var formatVersion: Int = 1
    package var clusterID: String = ""
    package var member: String = ""
    package var peerURLs: [String] = []
    package var clientURLs: [String] = []
    package var revision: Int64 = 0

    package init() {}

    package static let fields: [Field<RecoveryNote>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true),
        Field("clusterID", \.clusterID, "The ID of the new cluster.", required: true),
        Field("member", \.member, "The name of the node's member.", required: true),
        Field("peerURLs", \.peerURLs, "Its peer URLs."),
        Field("clientURLs", \.clientURLs, "Its client URLs."),
        Field("revision", \.revision, "A revision that the new cluster has reached."),
    ]

    private static let prefix: String = "recovery-"

    /// The notes of a cluster, oldest first.
    ///
    /// With keys, only encrypted notes count: the right to write to the storage must not lead a node to another address.
    package static func all(at place: BackupLocation, keys: BackupKeyring?) async throws -> [RecoveryNote] {
        try await BlockingTask.run {
            var notes: [RecoveryNote] = []
            for key in try await place.storage.list(
                below: try ObjectKey([place.namespace, place.cluster]), .withoutSegments
            ).map(\.key)
                .sorted()
            where key.components.count == 3 && key.components[2].hasPrefix(prefix)
                && ObjectSealer.isSealed(key) == (keys != nil)
            {
                var decoding: Decoding = Decoding.ignoringUnknownFields
                // A note with a retired key, or in an archive tier, is older than the backups that say the same.
                guard let stored = try? await place.storage.read(key).collect(upTo: 1 << 16, of: key.description),
                    let document = try? Value(json: try LogSegment.plain(stored, of: key, keys: keys, limit: 1 << 16)),
                    let note = Self.decode(document, &decoding), note.formatVersion == 1
                else { continue }
                notes.append(note)
            }
            return notes
        }
    }

    /// Stores the note; it gets no directory of its own, which the user of the controller might be unable to list.
    package func store(at place: BackupLocation, keys: BackupKeyring?, time: Timestamp) async throws {
        let key: SealingKey? = try keys?.current()
        let stamp: String = time.wholeSeconds.description.filter(\.isNumber)
        let name: String =
            "\(Self.prefix)\(stamp)-\(Hex.encode(RandomBytes.make(count: 4))).json.zst\(key == nil ? "" : ".sealed")"
        let object: ObjectKey = try ObjectKey([place.namespace, place.cluster, name])
        try await BlockingTask.run {
            let file: StagingFile = try await place.storage.stage(object)
            defer { file.discard() }
            let writer: FormWriter = FormWriter(
                StoredForm(compression: .zstd, key: key), identity: object.description, into: file)
            try encoded.jsonBytes.withUnsafeBytes { try writer.write($0) }
            _ = try writer.finish()
            _ = try await place.storage.publish(file, as: object)
        }
    }
}
