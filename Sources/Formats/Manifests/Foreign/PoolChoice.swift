public import Model

/// Decides in which pool a new cluster of Kstone's operator runs.
public struct PoolChoice: Sendable {
    /// The annotation of a cluster of Kstone that names its pool.
    static let annotation: String = "lodestone.dev/pool"

    /// The pool for clusters without the annotation; nil to choose one.
    public var named: String?
    public var pools: [EtcdHostPool] = []
    /// The records that the conversion replaces.
    public var existing: [EtcdCluster] = []

    /// Creates a choice that knows no pool.
    public init(named: String? = nil) {
        self.named = named
    }

    /// Chooses the pool of a cluster.
    ///
    /// Only a name that the user gives moves an existing cluster; a pool that was added or removed does not.
    ///
    /// - Returns: The pool, or nil for machines; and the reason, unless there is no pool to consider.
    func choose(for name: String, in namespace: String, annotated: String?) -> (pool: String?, reason: String?) {
        if let pool = annotated ?? named { return (pool, "runs as Pods in the pool \"\(pool)\"") }
        var granted: [String] = []
        for pool in pools where pool.metadata.deletionTimestamp == nil {
            // A later record replaces an earlier one of its name.
            granted.removeAll { $0 == pool.metadata.name }
            if pool.grants(namespace) { granted.append(pool.metadata.name) }
        }
        let remedy = "name a pool in the annotation \(Self.annotation)"
        if let cluster = existing.first(where: { $0.metadata.name == name && $0.metadata.namespace == namespace }) {
            let pool = cluster.spec.placement?.pool ?? ""
            guard pool.isEmpty else { return (pool, "stays in the pool \"\(pool)\"") }
            return (nil, granted.isEmpty ? nil : "exists and stays on machines; to move it to Pods, \(remedy)")
        }
        guard let only = granted.first else { return (nil, nil) }
        guard granted.count == 1 else {
            let all = granted.sorted().joined(separator: ", ")
            return (nil, "runs on machines, because its namespace may use several pools (\(all)); \(remedy)")
        }
        return (only, "runs as Pods in \"\(only)\", the only pool that its namespace may use")
    }
}
