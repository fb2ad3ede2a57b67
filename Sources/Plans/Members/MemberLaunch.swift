package import Model

/// How a member is started, as far as its record decides it.
package struct MemberLaunch: Sendable {
    /// The size in bytes up to which a member accepts requests while a migration fills it, unless its flags allow more.
    private static let fencedRequestSize: Int = 64 << 20

    package let member: MemberStatus
    package let settings: MemberSettings
    /// All members of the cluster at this start, including this one.
    package let peers: [MemberPeer]
    /// Whether an empty directory means lost data, so that the member must not start with one.
    package let mustHoldData: Bool
    package private(set) var clientURL: String
    package private(set) var flags: [String: String]
    /// How many threads run at the same time; nil for the number of processors.
    package private(set) var processors: Int?
    /// Where the data is; nil for the disk.
    package private(set) var medium: StorageMedium?

    /// The start with the stored settings; only the first start of a member that joins needs `peers`.
    package init(of member: MemberStatus, in cluster: EtcdCluster, joining peers: [MemberPeer] = []) {
        let planned = cluster.plannedMembers.filter(\.mayRun).map { MemberPeer(name: $0.name, url: $0.peerURL) }
        self.member = member
        let others = member.isJoining && !peers.isEmpty ? peers : planned
        let own =
            cluster.status.hasLearner(named: member.name) ? [MemberPeer(name: member.name, url: member.peerURL)] : []
        self.peers = others.filter { $0.url != own.first?.url } + own
        settings = member.settings ?? MemberSettings(of: cluster.spec)
        // After the cluster has formed, an empty directory means lost data. A restored cluster never starts with one.
        mustHoldData = !member.isJoining && (!cluster.status.clusterID.isEmpty || cluster.spec.restore != nil)
        (clientURL, flags, medium) = (member.endpoint, settings.flags, settings.medium)
        if cluster.status.isFollowing { fence(at: cluster.status.address(of: member), in: cluster) }
    }

    /// What ``MemberEffect/run(joining:)`` starts.
    package static func all(in cluster: EtcdCluster, joining peers: [MemberPeer]) -> [MemberLaunch] {
        cluster.hostedMembers.filter { member in
            // A new member of a standby waits for its private address.
            let isExposed = cluster.status.isFollowing && cluster.status.restore?.fence[member.name] == nil
            return member.mayRun && !cluster.isRetiring(member) && !isExposed
        }.map { MemberLaunch(of: $0, in: cluster, joining: peers) }
    }

    /// What ``MemberEffect/runFenced(_:)`` starts.
    package static func all(in cluster: EtcdCluster, behind fence: [String: String]) -> [MemberLaunch] {
        cluster.plannedMembers.compactMap { member in
            guard let url = fence[member.name], member.mayRun else { return nil }
            var launch = MemberLaunch(of: member, in: cluster)
            launch.fence(at: url, in: cluster)
            return launch
        }
    }

    private mutating func fence(at url: String, in cluster: EtcdCluster) {
        clientURL = url
        // No restore can continue with members that have lost their data.
        medium = nil
        flags = flags.filter { !$0.key.hasPrefix("auto-compaction") }
        guard cluster.spec.restore?.migrationRef != nil else { return }
        // One processor and requests in order double the speed of a replay. A replayed revision contains conditions, so
        // its request is larger than the original one.
        processors = 1
        let own: Int = flags["max-request-bytes"].flatMap { Int($0) } ?? 0
        flags["max-request-bytes"] = "\(max(Self.fencedRequestSize, min(own, 1 << 30) + (1 << 20)))"
        flags["max-txn-ops"] = "100000"
    }
}

extension MemberStatus {
    /// Plans the member with a number, at a client port and a peer port of a host.
    ///
    /// It gets the way of connecting that the other members have. A new cluster has no clients yet, so it begins with TLS
    /// if the spec asks for it. While TLS is optional, the member still needs its ``otherPeerURL``.
    package init(_ number: Int, of cluster: EtcdCluster, on host: String, at address: String, ports: [Int]) {
        self.init()
        let others = cluster.plannedMembers.filter { $0.settings != nil }
        let stages = others.compactMap { $0.settings?.tls }
        let first: MemberTLS = cluster.spec.tls == nil ? .off : .required
        let stage = stages.contains(.off) ? .off : stages.contains(.optional) ? .optional : stages.first ?? first
        let scheme = stage != .off && others.first?.endpoint.hasPrefix("https://") ?? true ? "https" : "http"
        (name, self.host) = ("\(cluster.metadata.name)-\(number)", host)
        (endpoint, peerURL) = ("\(scheme)://\(address):\(ports[0])", "\(scheme)://\(address):\(ports[1])")
        settings = MemberSettings(of: cluster.spec)
        settings?.tls = stage
        if stage != .off { settings?.trust = others.first?.settings?.trust ?? "" }
    }
}

extension [MemberStatus] {
    /// The members by the name of their host, in the order in which the hosts first occur.
    package var byHost: [(name: String, members: [MemberStatus])] {
        var groups: [(name: String, members: [MemberStatus])] = []
        for member in self {
            if let index = groups.firstIndex(where: { $0.name == member.hostName }) {
                groups[index].members.append(member)
            } else {
                groups.append((member.hostName, [member]))
            }
        }
        return groups
    }
}
