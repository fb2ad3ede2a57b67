package import Etcd
package import Model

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
    package var sourceRevision: Int64?

    package init() {}

    package init(of member: EtcdMember, in cluster: ClusterID, at revision: Int64) {
        (clusterID, self.member, self.revision) = (cluster.text, member.name, revision)
        (peerURLs, clientURLs) = (member.peerURLs, member.clientURLs)
    }

    package static let fields: [Field<RecoveryNote>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true),
        Field("clusterID", \.clusterID, "The ID of the new cluster.", required: true),
        Field("member", \.member, "The name of the node's member.", required: true),
        Field("peerURLs", \.peerURLs, "Its peer URLs."),
        Field("clientURLs", \.clientURLs, "Its client URLs."),
        Field("revision", \.revision, "A revision that the new cluster has reached."),
        Field("sourceRevision", \.sourceRevision, "The revision of the data with which this node has started it."),
    ]

    /// Whether this release knows the format, and each value is one of its kind.
    var isUsable: Bool {
        // A revision is raised above these, and the sum must not overflow.
        let areRevisions: Bool = [revision, sourceRevision ?? 0].allSatisfy { (0..<Int64.max / 4).contains($0) }
        return formatVersion == 1 && areRevisions && ClusterID(text: clusterID) != nil
            && EtcdMember(name: member, peerURLs: peerURLs, clientURLs: clientURLs).isWellFormed
    }

    private static let prefix: String = "recovery-"

    /// The notes of a cluster, oldest first.
    ///
    /// With keys, only encrypted notes count: the right to write to the storage must not lead a node to another address.
    package static func all(at place: BackupLocation, keys: BackupKeyring?) async throws -> [RecoveryNote] {
        let folder: NoteFolder = NoteFolder(at: place, keys: keys)
        var notes: [RecoveryNote] = []
        for key in NoteFolder.notes(named: prefix, among: try await folder.objects())
        where ObjectSealer.isSealed(key) == (keys != nil) {
            // A note with a retired key, or in an archive tier, is older than the backups that say the same.
            if let note = try? await folder.read(Self.self, at: key).note, note.isUsable {
                notes.append(note)
            }
        }
        return notes
    }

    /// Stores the note.
    package func store(at place: BackupLocation, keys: BackupKeyring?, time: Timestamp) async throws {
        try await NoteFolder(at: place, keys: keys).store(
            self, as: Self.prefix + time.wholeSeconds.description.filter(\.isNumber))
    }
}
