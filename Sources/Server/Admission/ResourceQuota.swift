import Model
import Plans

/// An amount that the members of a namespace reserve together; the names are those of Kubernetes where it has one.
enum ResourceQuota: String, CaseIterable {
    case cpu = "limits.cpu"
    case memory = "limits.memory"
    /// The files of clusters with the medium Memory.
    case sharedMemory = "storage.memory"

    /// The field of a cluster that sets the amount.
    var field: FieldPath {
        switch self {
        case .cpu: "spec.resources.cpu"
        case .memory: "spec.resources.memory"
        case .sharedMemory: "spec.storage.quota"
        }
    }

    var example: String { self == .cpu ? "8 or 500m" : "16Gi" }

    /// Reads the value of an annotation, in millicores or bytes.
    func amount(_ text: String) -> Int64? { self == .cpu ? CPUCount(text)?.millicores : ByteCount(text)?.bytes }

    func text(_ amount: Int64) -> String {
        self == .cpu ? CPUCount(millicores: amount).description : ByteCount(amount).description
    }

    /// What a cluster uses at most: its members may still run with former values, and the autopilot may raise them.
    func use(by cluster: EtcdCluster) -> Int64 {
        var highest = MemberSettings(of: cluster.appliedSpec)
        let present = amount(of: highest)
        if let bounds = cluster.spec.autopilot, bounds.mode == .apply {
            (highest.quota, highest.resources) = (
                bounds.maxQuota ?? highest.quota, ClusterResources(cpu: bounds.maxCPU, memory: bounds.maxMemory)
            )
        }
        let running = cluster.hostedMembers.compactMap(\.settings).reduce(0) { $0 + amount(of: $1) }
        return max(max(present, amount(of: highest)) * Self.members(of: cluster), running)
    }

    /// How many members of a cluster have no limit, and could use a whole machine.
    func unlimitedMembers(of cluster: EtcdCluster) -> Int64 {
        self != .sharedMemory && amount(of: MemberSettings(of: cluster.spec)) == 0 ? Self.members(of: cluster) : 0
    }

    private func amount(of settings: MemberSettings) -> Int64 {
        switch self {
        case .cpu: settings.resources?.cpu?.millicores ?? 0
        // A bound of the autopilot can be any number, and sums must not overflow.
        case .memory: min(settings.resources?.memory?.bytes ?? 0, 1 << 46)
        case .sharedMemory: settings.sharedMemory
        }
    }

    /// The number of members that Lodestone runs for a cluster.
    private static func members(of cluster: EtcdCluster) -> Int64 {
        cluster.spec.provider == .local ? Int64((cluster.spec.size ?? 0) + (cluster.spec.learners?.count ?? 0)) : 0
    }
}
