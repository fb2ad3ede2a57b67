package import Model

/// The processor time, the memory and the space in `/dev/shm` that the members of all clusters reserve on each host.
package struct ResourceLedger: Sendable {
    private struct Amount: Equatable {
        var limits: ClusterResources = ClusterResources()
        var sharedMemory: Int64 = 0

        func adding(_ other: Amount, times: Int64 = 1) -> Amount {
            Amount(
                limits: limits.adding(other.limits, times: times),
                sharedMemory: sharedMemory + other.sharedMemory * times)
        }
    }

    /// By the uid of the cluster, and then by host.
    private var clusters: [String: [String: Amount]] = [:]
    private var totals: [String: Amount] = [:]

    package init(_ clusters: [EtcdCluster] = []) {
        for cluster in clusters { note(cluster) }
    }

    /// Replaces what a cluster reserves: for each member, the larger of its limits and those that it will get.
    ///
    /// - Parameters:
    ///   - cluster: The cluster.
    ///   - planned: The hosts of new members that the record does not have yet.
    package mutating func note(_ cluster: EtcdCluster, planned: [String] = []) {
        let spec = cluster.appliedSpec
        let wanted = Amount(limits: spec.resources ?? ClusterResources(), sharedMemory: spec.storage.sharedMemory)
        let present = cluster.hostedMembers.map { member -> (String, Amount) in
            let shared = max(wanted.sharedMemory, member.settings?.sharedMemory ?? 0)
            return (
                member.hostName,
                Amount(limits: wanted.limits.covering(member.settings?.resources), sharedMemory: shared)
            )
        }
        let all = (present + planned.map { ($0, wanted) }).filter { $0.1 != Amount() }
        replace(cluster.metadata.uid, with: Dictionary(all) { $0.adding($1) })
    }

    /// Frees what a cluster has reserved.
    package mutating func forget(clusterWith uid: String) { replace(uid, with: [:]) }

    /// What is reserved on a host; without the cluster with the uid `besides`.
    package func reserved(on host: String, besides uid: String = "") -> ClusterResources {
        amount(on: host, besides: uid).limits
    }

    private func amount(on host: String, besides uid: String) -> Amount {
        (totals[host] ?? Amount()).adding(clusters[uid]?[host] ?? Amount(), times: -1)
    }

    /// The hosts with what other clusters have reserved on them.
    package func hosts(_ hosts: [HostView], for cluster: EtcdCluster) -> [HostView] {
        guard !totals.isEmpty else { return hosts }
        return hosts.map { host in
            var host = host
            let others = amount(on: host.name, besides: cluster.metadata.uid)
            (host.reserved, host.reservedSharedMemory) = (others.limits, others.sharedMemory)
            return host
        }
    }

    private mutating func replace(_ uid: String, with new: [String: Amount]) {
        for (amounts, sign) in [(clusters[uid] ?? [:], Int64(-1)), (new, 1)] {
            for (host, amount) in amounts {
                let total = (totals[host] ?? Amount()).adding(amount, times: sign)
                totals[host] = total == Amount() ? nil : total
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
