package import Model

/// The processor time and the memory that the members of all clusters reserve on each host.
package struct ResourceLedger: Sendable {
    /// By the uid of the cluster, and then by host.
    private var clusters: [String: [String: ClusterResources]] = [:]
    private var totals: [String: ClusterResources] = [:]

    /// Creates the ledger of these clusters.
    package init(_ clusters: [EtcdCluster] = []) {
        for cluster in clusters { note(cluster) }
    }

    /// Replaces what a cluster reserves: for each member, the larger of its limits and those that it will get.
    ///
    /// - Parameters:
    ///   - cluster: The cluster.
    ///   - planned: The hosts of new members that the record does not have yet.
    package mutating func note(_ cluster: EtcdCluster, planned: [String] = []) {
        let wanted = cluster.appliedSpec.resources ?? ClusterResources()
        let present = cluster.hostedMembers.map { ($0.hostName, wanted.covering($0.settings?.resources)) }
        let all = (present + planned.map { ($0, wanted) }).filter { !$0.1.isEmpty }
        replace(cluster.metadata.uid, with: Dictionary(all) { $0.adding($1) })
    }

    /// Frees what a cluster has reserved.
    package mutating func forget(clusterWith uid: String) { replace(uid, with: [:]) }

    /// What is reserved on a host; without the cluster with the uid `besides`.
    package func reserved(on host: String, besides uid: String = "") -> ClusterResources {
        (totals[host] ?? ClusterResources()).adding(clusters[uid]?[host] ?? ClusterResources(), times: -1)
    }

    /// The hosts with what other clusters have reserved on them.
    package func hosts(_ hosts: [HostView], for cluster: EtcdCluster) -> [HostView] {
        guard !totals.isEmpty else { return hosts }
        return hosts.map { host in
            var host = host
            host.reserved = reserved(on: host.name, besides: cluster.metadata.uid)
            return host
        }
    }

    private mutating func replace(_ uid: String, with new: [String: ClusterResources]) {
        for (amounts, sign) in [(clusters[uid] ?? [:], Int64(-1)), (new, 1)] {
            for (host, amount) in amounts {
                let total = (totals[host] ?? ClusterResources()).adding(amount, times: sign)
                totals[host] = total.isEmpty ? nil : total
            }
        }
        clusters[uid] = new.isEmpty ? nil : new
    }
}

/// Limits as amounts, of which a missing one is 0.
extension ClusterResources {
    var millicores: Int64 { cpu?.millicores ?? 0 }
    var bytes: Int64 { memory?.bytes ?? 0 }

    private init(millicores: Int64, bytes: Int64) {
        self.init(
            cpu: millicores > 0 ? CPUCount(millicores: millicores) : nil, memory: bytes > 0 ? ByteCount(bytes) : nil)
    }

    func adding(_ other: ClusterResources, times: Int64 = 1) -> ClusterResources {
        ClusterResources(millicores: millicores + other.millicores * times, bytes: bytes + other.bytes * times)
    }

    /// The larger of each amount.
    func covering(_ other: ClusterResources?) -> ClusterResources {
        ClusterResources(millicores: max(millicores, other?.millicores ?? 0), bytes: max(bytes, other?.bytes ?? 0))
    }
}
