/// Which clusters depend on the releases that were added.
public struct ReleaseUse: Sendable {
    private let clusters: [EtcdCluster]
    private let hosts: [String: EtcdHostStatus]

    /// Reads the records.
    public init(clusters: [EtcdCluster], hosts: [EtcdHost] = []) {
        self.clusters = clusters.filter { $0.spec.provider == .local }
        self.hosts = Dictionary(hosts.map { ($0.metadata.name, $0.status) }) { first, _ in first }
    }

    /// The clusters that run a release, may return to it or wait for it.
    ///
    /// Members do not count on a machine that has another architecture, or its own installation of the version.
    public func users(of release: EtcdReleaseSpec) -> [EtcdCluster] {
        clusters(with: release.version) { name in
            guard let host = hosts[name] else { return true }
            let isOwn = host.etcdVersions.contains(release.version) && host.fetchedReleases[release.version] == nil
            return !isOwn && host.architecture == release.architecture
        }
    }

    /// Whether a member on a machine needs a version.
    public func isNeeded(_ version: String, on host: String) -> Bool {
        !clusters(with: version) { $0 == host }.isEmpty
    }

    private func clusters(with version: String, on counts: (String) -> Bool) -> [EtcdCluster] {
        clusters.filter { cluster in
            let change = cluster.status.rollout.flatMap { $0.completionTime == nil ? $0 : nil }
            let isWanted = [cluster.spec.version, change?.next, change?.from].contains(version)
            let members = cluster.status.members + cluster.status.learners
            return members.isEmpty
                ? isWanted
                : members.contains { member in
                    let isRun = [member.settings?.version, member.formerSettings?.version].contains(version)
                    return (isWanted || isRun) && counts(member.host.isEmpty ? "local" : member.host)
                }
        }
    }
}
