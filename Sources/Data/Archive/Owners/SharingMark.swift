/// The object `shared` beside the claim, which says that two clusters have written to one folder.
///
/// The evidence is lost when etcd compacts its history, and the other cluster may never see it. Only the name counts.
enum SharingMark {
    private static let name: String = "shared"

    static func key(of cluster: ClusterIncarnation) throws(ArchiveError) -> ObjectKey {
        try cluster.key().appending(name)
    }

    static func exists(for cluster: ClusterIncarnation, among objects: [StoredObject]) -> Bool {
        let key: ObjectKey? = try? key(of: cluster)
        return objects.contains { $0.key == key }
    }

    /// Stores the mark with its reason, unless it exists.
    static func set(for cluster: ClusterIncarnation, in storage: any BackupStorage, because reason: String) async throws
    {
        do {
            try await storage.store(Array("\(reason)\n".utf8), as: try key(of: cluster))
        } catch let error as ArchiveError where error.code == .exists {
            // The first reason stays.
        }
    }
}
