package import Model

/// How clients reach a restored cluster without a second start of its members.
extension ClusterRestoreStatus {
    /// Whether the members have their data, and an attempt to start them has failed.
    var hasFailedStart: Bool { [.starting, .opening].contains(phase) && !isOpen && failures > 0 }

    /// Whether the members can serve clients as they run while they are verified.
    ///
    /// With users, compaction by etcd or data in memory, they need other settings first. A recovered cluster keeps its
    /// addresses, and so does a Pod, because its Service and its readiness probe name the port.
    package func opensInPlace(_ cluster: EtcdCluster) -> Bool {
        guard cluster.spec.restore?.migrationRef == nil, cluster.recoveredChoice == nil, !cluster.isDrill, !authEnabled,
            cluster.spec.auth == nil, !cluster.spec.storage.isInMemory
        else { return false }
        // A single member restarts to give the leases their full time again.
        guard leases ?? 0 == 0 || cluster.plannedMembers.count > 1 else { return false }
        return cluster.plannedMembers.allSatisfy { member in
            let args = member.settings?.args ?? [:]
            return fence[member.name]?.hasPrefix("https://") == member.usesTLS
                && !args.keys.contains { $0.hasPrefix("auto-compaction") }
                && PodNames.serviceHosts(ofPodAt: MemberStatus.host(of: member.peerURL) ?? "").isEmpty
        }
    }

    /// Makes the private addresses of the members those for clients.
    ///
    /// The planned ones, which no client has used, take their place and are released with them.
    package mutating func open(_ cluster: inout EtcdCluster) {
        for index in cluster.status.members.indices {
            let member = cluster.status.members[index]
            guard let address = fence[member.name] else { continue }
            fence[member.name] = member.endpoint
            cluster.status.members[index].endpoint = address
        }
    }
}
