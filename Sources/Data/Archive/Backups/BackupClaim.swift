import Model

/// Records which etcd cluster owns a backup location.
///
/// The document is stored next to the backups of the incarnation and is written before the first of them. Names can be
/// reused and tokens can be copied, but the etcd cluster ID does not change. If the claim contains another cluster ID,
/// nothing is written or deleted at the location.
struct BackupClaim: Structure {
    var formatVersion = 1
    var cluster = BackupManifest.Cluster()
    var claimed = Timestamp(secondsSinceEpoch: 0)
    var writer = ""

    init() {}

    static let objectName = "owner.json"
    private static let limit = 1 << 16

    static let fields: [Field<BackupClaim>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true, .range(1...1)),
        Field("cluster", \.cluster, "The cluster whose backups are stored here.", required: true),
        Field("claimed", \.claimed, "When the first backup was stored here.", required: true),
        Field("writer", \.writer, "The program that wrote it, with its version, and the storage."),
    ]

    /// Checks that the location of an incarnation does not belong to another cluster.
    ///
    /// - Returns: whether the location has an owner.
    /// - Throws: `ArchiveError` with the code `fenced`.
    @discardableResult
    static func require(
        _ clusterID: String, of cluster: ClusterIncarnation, in storage: any BackupStorage
    ) async throws -> Bool {
        let bytes: [UInt8]
        do {
            bytes = try await storage.read(try key(of: cluster)).collect(upTo: limit, of: cluster.description)
        } catch let error as ArchiveError where error.code == .notFound {
            return false
        }
        let subject = "the backup location of \(cluster) in \(storage.location)"
        var decoding = Decoding()
        guard let document = try? Value(json: bytes), let claim = BackupClaim.decode(document, &decoding) else {
            throw ArchiveError(.fenced, subject, "\(objectName) cannot be read, so it may belong to another cluster")
        }
        guard claim.cluster.id == clusterID else {
            throw ArchiveError(
                .fenced, subject,
                "it belongs to the etcd cluster with ID \(claim.cluster.id), but this cluster has ID \(clusterID)")
        }
        return true
    }

    /// Claims the location of an incarnation for a cluster, unless it already has an owner.
    ///
    /// - Throws: `ArchiveError` with the code `fenced` if another cluster owns it.
    static func take(
        _ clusterID: String, of cluster: ClusterIncarnation, in storage: any BackupStorage, writer: String
    ) async throws {
        guard try await !require(clusterID, of: cluster, in: storage) else { return }
        var claim = BackupClaim()
        claim.cluster.namespace = cluster.namespace
        claim.cluster.name = cluster.name
        claim.cluster.incarnation = cluster.incarnation
        claim.cluster.id = clusterID
        claim.claimed = Timestamp.now.wholeSeconds
        // Two places never have equal claims, even from the same second; `BackupCopier` relies on that.
        claim.writer = "\(writer), to \(storage.location)"
        do {
            let file = try await storage.stage(try key(of: cluster))
            defer { file.discard() }
            try file.append(Array("\(claim.encoded.prettyJSON)\n".utf8))
            _ = try await storage.publish(file, as: try key(of: cluster))
        } catch let error as ArchiveError where error.code == .exists {
            // Another writer created the claim first. Its claim is valid.
            try await require(clusterID, of: cluster, in: storage)
        }
    }

    /// Deletes the claim of a location that contains nothing else.
    static func release(_ cluster: ClusterIncarnation, in storage: any BackupStorage) async throws {
        let claim = try key(of: cluster)
        // Most locations have backups, which a listing without the long log shows.
        for scope in [ListingScope.withoutSegments, .all] {
            guard try await storage.list(below: try cluster.key(), scope).map(\.key) == [claim] else { return }
        }
        do {
            try await storage.delete(claim)
        } catch let error as ArchiveError where error.code == .notFound {
            // Another deletion already removed the claim.
        }
    }

    private static func key(of cluster: ClusterIncarnation) throws(ArchiveError) -> ObjectKey {
        try cluster.key().appending(objectName)
    }
}
