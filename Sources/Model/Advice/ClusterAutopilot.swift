/// What the controller does with its advice on a cluster.
public enum AutopilotMode: String, Choice {
    /// It gives no advice, and changes nothing.
    case off = "Off"
    /// It shows its advice in the status.
    case advise = "Advise"
    /// It also changes quota, memory and CPU within the bounds.
    case apply = "Apply"
}

/// Whether the controller sizes the members of a cluster, and within which bounds.
public struct ClusterAutopilot: Structure {
    public var mode: AutopilotMode = .advise
    /// The highest quota; nil if the quota is not changed.
    public var maxQuota: ByteCount?
    /// The least memory of a member; nil for the value in the spec.
    public var minMemory: ByteCount?
    /// The most memory of a member; nil if the memory is not changed.
    public var maxMemory: ByteCount?
    /// The least CPU of a member; nil for the value in the spec.
    public var minCPU: CPUCount?
    /// The most CPU of a member; nil if the CPU is not changed.
    public var maxCPU: CPUCount?
    /// The shortest time between a change and the next one that is not urgent.
    public var coolDown: Duration = .seconds(6 * 3600)

    public init() {}

    public static let fields: [Field<ClusterAutopilot>] = [
        Field(
            "mode", \.mode,
            "Advise: the status shows advice. Apply: the controller also changes quota, memory and CPU within the "
                + "bounds; Local only. Off: neither. With Advise and Off, the members keep what Apply has given them."),
        Field(
            "maxQuota", \.maxQuota,
            "The highest quota. Without it, the quota is not changed. The quota is raised when the data uses 80 % of "
                + "it, or would reach it within the time of two rolling restarts and 10 minutes."),
        Field("minMemory", \.minMemory, "The least memory of a member; spec.resources.memory if not given."),
        Field(
            "maxMemory", \.maxMemory,
            "The most memory of a member. Without it, the memory is not changed. It needs spec.resources.memory. The "
                + "memory is doubled at once after a kill, and lowered by at most a quarter in a week."),
        Field("minCPU", \.minCPU, "The least CPU of a member; spec.resources.cpu if not given."),
        Field(
            "maxCPU", \.maxCPU,
            "The most CPU of a member. Without it, the CPU is not changed. It needs spec.resources.cpu."),
        Field(
            "coolDown", \.coolDown,
            "The shortest time between two changes. A kill for memory and a quota that is nearly reached do not wait.",
            .between(.seconds(60), .seconds(30 * 86400))),
    ]

    /// The settings for a copy of the cluster, without the bounds of resources that the copy does not limit.
    package func limited(to resources: ClusterResources?) -> ClusterAutopilot {
        var copy = self
        if resources?.memory == nil { (copy.minMemory, copy.maxMemory) = (nil, nil) }
        if resources?.cpu == nil { (copy.minCPU, copy.maxCPU) = (nil, nil) }
        if mode == .apply, !copy.hasBound { copy.mode = .advise }
        return copy
    }

    private var hasBound: Bool { maxQuota != nil || maxMemory != nil || maxCPU != nil }

    func validate(in spec: EtcdClusterSpec, at path: FieldPath) -> [FieldProblem] {
        guard spec.provider == .local else {
            guard mode == .apply else { return [] }
            return [FieldProblem(path.appending("mode"), .forbidden, "Apply needs provider Local; use Advise")]
        }
        var problems: [FieldProblem] = []
        if mode == .apply, !hasBound {
            problems.append(
                FieldProblem(path, .required, "mode Apply needs a bound; give maxQuota, maxMemory or maxCPU"))
        }
        func check<Amount: Comparable>(_ name: String, _ low: Amount?, _ high: Amount?, start: Amount?, least: Amount) {
            let (lower, upper) = (path.appending("min\(name)"), path.appending("max\(name)"))
            for case (let field, let bound?) in [(lower, low), (upper, high)] where bound < least {
                problems.append(FieldProblem(field, .invalid, "\(bound) is too little for etcd; use \(least) or more"))
            }
            if let low, let high, low > high {
                problems.append(FieldProblem(lower, .invalid, "\(low) is more than max\(name), which is \(high)"))
            }
            if low != nil, high == nil {
                problems.append(FieldProblem(upper, .required, "must be given with min\(name)"))
            }
            if high != nil, start == nil {
                problems.append(
                    FieldProblem(
                        upper, .invalid, "needs spec.resources.\(name.lowercased()), with which the members start"))
            }
        }
        check("Memory", minMemory, maxMemory, start: spec.resources?.memory, least: ClusterResources.leastMemory)
        check("CPU", minCPU, maxCPU, start: spec.resources?.cpu, least: ClusterResources.leastCPU)
        return problems
    }
}
