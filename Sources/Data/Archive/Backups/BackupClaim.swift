import Model

/// Records which etcd cluster owns a backup location.
///
/// The document is stored next to the backups of the incarnation and is written before the first of them. If the claim
/// contains another cluster ID, nothing is written or deleted at the location. Clusters with the same ID differ
/// in their `WriterStamp`; of two that find the folder empty, the claim decides which one gets it.
struct BackupClaim: Structure {
    var formatVersion: Int = Self.currentFormat
    var cluster: BackupManifest.Cluster = BackupManifest.Cluster()
    var claimed: Timestamp = Timestamp(secondsSinceEpoch: 0)
    var writer: String = ""
    /// Two places never have equal claims, even from the same second; `BackupCopier` relies on that.
    var location: String = ""
    /// The `WriterStamp.writer` of the first backup; nil if it had no stamp.
    var record: String?

    init() {}

    static let objectName: String = "owner.json"
    private static let currentFormat: Int = 2
    private static let limit: Int = 1 << 16

    static let fields: [Field<BackupClaim>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true),
        Field("cluster", \.cluster, "The cluster whose backups are stored here.", required: true),
        Field("claimed", \.claimed, "When the first backup was stored here.", required: true),
        Field("writer", \.writer, "The program that wrote it, with its version."),
        Field("location", \.location, "The storage to which it was written."),
        Field("record", \.record, "The record that has stored the first backup."),
    ]

    /// Reads the claim of an incarnation, in any released format; nil if it has none.
    ///
    /// - Throws: `ArchiveError`, with the code `laterFormat`, or `fenced` if the document is no claim.
    static func read(of cluster: ClusterIncarnation, in storage: any BackupStorage) async throws -> BackupClaim? {
        let bytes: [UInt8]
        do {
            bytes = try await storage.read(try key(of: cluster)).collect(upTo: limit, of: cluster.description)
        } catch let error as ArchiveError where error.code == .notFound {
            return nil
        }
        let document: Value = (try? Value(json: bytes)) ?? .null
        if let format = document["formatVersion"]?.integer, format > currentFormat {
            throw ArchiveError.laterFormat(format, of: objectName, subject(cluster, storage))
        }
        var decoding: Decoding = .ignoringUnknownFields
        guard var claim = BackupClaim.decode(document, &decoding) else {
            throw ArchiveError(
                .fenced, subject(cluster, storage), "\(objectName) cannot be read, so it may belong to another cluster")
        }
        // In format 1, `writer` ends with the record.
        if claim.formatVersion == 1, let word = claim.writer.split(separator: " ").last, word.hasPrefix("record:") {
            claim.record = String(word.dropFirst("record:".count))
        }
        return claim
    }

    /// Checks that the location of an incarnation does not belong to a cluster with another ID.
    ///
    /// - Returns: the claim; nil if the location has no owner.
    /// - Throws: `ArchiveError` with the code `fenced`.
    @discardableResult
    static func require(
        _ clusterID: String, of cluster: ClusterIncarnation, in storage: any BackupStorage
    ) async throws -> BackupClaim? {
        guard let claim = try await read(of: cluster, in: storage) else { return nil }
        guard claim.cluster.id == clusterID else {
            throw ArchiveError(
                .fenced, subject(cluster, storage),
                "it belongs to the etcd cluster with ID \(claim.cluster.id), but this cluster has ID \(clusterID)")
        }
        return claim
    }

    /// Claims the location of an incarnation for a cluster, unless it already has an owner.
    ///
    /// - Returns: the claim that counts.
    /// - Throws: `ArchiveError` with the code `fenced` if a cluster with another ID owns it.
    @discardableResult
    static func take(
        _ clusterID: String, of cluster: ClusterIncarnation, in storage: any BackupStorage, writer: String,
        stamp: WriterStamp? = nil
    ) async throws -> BackupClaim? {
        if let claim = try await require(clusterID, of: cluster, in: storage) { return claim }
        var claim = BackupClaim()
        claim.cluster.namespace = cluster.namespace
        claim.cluster.name = cluster.name
        claim.cluster.incarnation = cluster.incarnation
        claim.cluster.id = clusterID
        claim.claimed = Timestamp.now.wholeSeconds
        claim.writer = writer
        claim.location = storage.location
        claim.record = stamp?.writer
        do {
            let file = try await storage.stage(try key(of: cluster))
            defer { file.discard() }
            try file.append(Array("\(claim.encoded.prettyJSON)\n".utf8))
            _ = try await storage.publish(file, as: try key(of: cluster))
            return claim
        } catch let error as ArchiveError where error.code == .exists {
            // Another writer created the claim first. Its claim is valid.
            return try await require(clusterID, of: cluster, in: storage)
        }
    }

    /// Deletes the claim of a location that contains nothing else, or only the mark that it was shared.
    static func release(_ cluster: ClusterIncarnation, in storage: any BackupStorage) async throws {
        let notes: [ObjectKey] = [try SharingMark.key(of: cluster), try key(of: cluster)]
        var found: [ObjectKey] = []
        // Most locations have backups, which a listing without the long log shows.
        for scope in [ListingScope.withoutSegments, .all] {
            found = try await storage.list(below: try cluster.key(), scope).map(\.key)
            guard !found.isEmpty, found.allSatisfy(notes.contains) else { return }
        }
        try await storage.delete(each: found[...])
    }

    /// The error for the second of two records that have found a location empty.
    static func contested(_ cluster: ClusterIncarnation, _ storage: any BackupStorage) -> ArchiveError {
        ArchiveError(
            .incomplete, subject(cluster, storage), "another record has just claimed it",
            remedy: "nothing was stored; the next attempt compares the data there with this cluster")
    }

    private static func subject(_ cluster: ClusterIncarnation, _ storage: any BackupStorage) -> String {
        "the backup location of \(cluster) in \(storage.location)"
    }

    static func key(of cluster: ClusterIncarnation) throws(ArchiveError) -> ObjectKey {
        try cluster.key().appending(objectName)
    }
}
