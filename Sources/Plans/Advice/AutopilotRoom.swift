import Inspectors
import Model

/// The bounds within which the autopilot sizes a cluster: those of the user, and what the hosts can hold.
struct AutopilotRoom {
    /// A highest value, and what sets it.
    struct Ceiling {
        let amount: Int64
        /// What sets it, in one word for programs.
        let reason: String
        /// What sets it, and the remedy.
        let message: String
    }

    /// The record, whose spec has the values of the autopilot.
    let cluster: EtcdCluster
    /// The hosts, with what other clusters have reserved on them.
    let hosts: [HostView]

    /// The user's bounds; the autopilot leaves a value without an upper one alone.
    func bounds(of dimension: Sizing.Dimension) -> (least: Int64?, most: Int64)? {
        let autopilot = cluster.spec.autopilot
        switch dimension {
        case .quota: return autopilot?.maxQuota.map { (nil, $0.bytes) }
        case .memory: return autopilot?.maxMemory.map { (autopilot?.minMemory?.bytes, $0.bytes) }
        case .cpu: return autopilot?.maxCPU.map { (autopilot?.minCPU?.millicores, $0.millicores) }
        }
    }

    /// The highest value that the members can get now; nil without an upper bound.
    func ceiling(of dimension: Sizing.Dimension) -> Ceiling? {
        guard let most = bounds(of: dimension)?.most else { return nil }
        let field = "spec.autopilot.max\(dimension.subject.rawValue)"
        var all = [
            Ceiling(amount: most, reason: "BoundReached", message: "\(field) is \(dimension.text(most)); raise it")
        ]
        // The files count for the limit, and a kill would delete them.
        if dimension == .quota, cluster.spec.storage.isInMemory, let limit = cluster.spec.resources?.memory {
            all.append(
                Ceiling(
                    amount: limit.bytes / 2, reason: "MemoryLimit",
                    message: "a database in memory can use half of the members' \(limit); raise spec.resources.memory"))
        }
        for host in hosts {
            let count = Int64(cluster.hostedMembers.count { $0.hostName == host.name })
            guard count > 0, let most = room(for: dimension, on: host, members: count) else { continue }
            let what = dimension == .quota ? "space" : dimension.noun
            all.append(
                Ceiling(
                    amount: max(most, 0) / dimension.unit * dimension.unit, reason: "MachineFull",
                    message: "the machine \(host.name) has no \(what) for more; move other members away from it"))
        }
        return all.min { $0.amount < $1.amount }
    }

    /// The value that each member on a host can have; nil if the host does not report its size, which is no obstacle.
    private func room(for dimension: Sizing.Dimension, on host: HostView, members count: Int64) -> Int64? {
        let memory = host.capacity.memory.map { ($0.bytes - host.reserved.bytes) / count }
        switch dimension {
        case .quota where cluster.spec.storage.isInMemory:
            let files = host.sharedMemory.map { ($0 - host.reservedSharedMemory) / count - ClusterStorage.logSize }
            return [memory.map { $0 / 2 }, files].compactMap(\.self).min()
        case .quota:
            let size = cluster.status.members.compactMap(\.dbSize?.bytes).max() ?? 0
            // One more copy must fit, for a defragmentation or a snapshot from the leader.
            return host.freeDisk.map { ($0 - Placement.memberOverhead + size * count) / (count + 1) }
        case .memory: return memory
        case .cpu: return host.capacity.cpu.map { ($0.millicores - host.reserved.millicores) / count }
        }
    }
}

extension Sizing.Dimension {
    /// The amount to which a computed value is rounded: a mebibyte, or a hundredth of a core.
    var unit: Int64 { self == .cpu ? 10 : 1 << 20 }
}
