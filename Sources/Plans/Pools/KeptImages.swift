import Model

/// The images of etcd that the Pods of a pool get.
///
/// An image that leaves the spec stays while a cluster needs its version, because that cluster could get no new member
/// without it. A refusal of the change would stop each `helm upgrade` whose chart has a newer default.
struct KeptImages {
    /// The images by version.
    private(set) var all: [String: String]
    /// A sentence for each image that is not in the spec.
    private(set) var notes: [String] = []

    init(of pool: EtcdHostPool, _ facts: PoolFacts) {
        all = pool.spec.etcdImages
        for (version, image) in pool.status.etcdImages.sorted(by: { $0.key < $1.key })
        where all[version] == nil && !facts.releases.contains(version) {
            let user = facts.clusters.first { cluster in
                guard [cluster.spec.pool, cluster.spec.learnerPool].contains(pool.metadata.name) else { return false }
                let use = ReleaseUse(clusters: [cluster])
                // A cluster without members needs the version of its spec on any host.
                return (cluster.hostedMembers.map(\.hostName) + [""]).contains { use.isNeeded(version, on: $0) }
            }
            guard let user else { continue }
            all[version] = image
            notes.append("etcd \(version) is not in spec.etcdImages, and its image stays for \(user.displayName)")
        }
    }
}
