/// Where a host keeps what new members start from: `.restore/<uid of the cluster>` below the data root.
package struct StagingRoom {
    private let path: String

    init(below root: String) { path = "\(root)/.restore" }

    /// The directory for the snapshot of a cluster.
    func directory(of cluster: String) -> String { "\(path)/\(cluster)" }

    /// The directory for stored objects that were sent for a new cluster.
    func objects(for cluster: String) -> String { "\(directory(of: cluster)).objects" }

    /// The uids of the clusters that have something here.
    package func clusters() throws -> Set<String> {
        Set(try WorkDirectory(path).names().map { name in String(name.prefix { $0 != "." }) })
    }
}
