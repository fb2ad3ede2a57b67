/// The processor time and the memory that each member may use; placement reserves the same amounts.
public struct ClusterResources: Structure {
    /// The least memory with which etcd starts and serves a few clients.
    public static let leastMemory: ByteCount = .mebibytes(64)
    /// The least processor time with which a member sends its heartbeats in time.
    public static let leastCPU: CPUCount = CPUCount(millicores: 100)

    /// The processor time; nil for no limit.
    public var cpu: CPUCount?
    /// The memory; nil for no limit.
    public var memory: ByteCount?

    /// Creates a value without limits.
    public init() {}

    public init(cpu: CPUCount?, memory: ByteCount?) { (self.cpu, self.memory) = (cpu, memory) }

    /// Whether there is no limit.
    public var isEmpty: Bool { cpu == nil && memory == nil }

    public static let fields: [Field<ClusterResources>] = [
        Field(
            "cpu", \.cpu,
            "The processor time in cores, such as 2 or 500m. A member that needs more becomes slower. GOMAXPROCS is "
                + "this number, rounded up."),
        Field(
            "memory", \.memory,
            "The memory, such as 2Gi. The kernel kills a member that needs more. GOMEMLIMIT is 80 % of it, or 50 % "
                + "with storage.medium Memory, whose files count too."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if let cpu, cpu < Self.leastCPU {
            let message = "\(cpu) is too little for etcd; use at least \(Self.leastCPU)"
            problems.append(FieldProblem(path.appending("cpu"), .invalid, message))
        }
        if let memory, memory < Self.leastMemory {
            let advice: String = LikelyValue.advice(
                LikelyValue.size(withoutUnit: memory), or: "use at least \(Self.leastMemory)")
            let message = "\(memory.rounded) is too little for etcd; \(advice)"
            problems.append(FieldProblem(path.appending("memory"), .invalid, message))
        }
        if let memory, memory > .gibibytes(1 << 16) {
            let message = "\(memory.rounded) is more than any machine has; use at most 64Ti"
            problems.append(FieldProblem(path.appending("memory"), .invalid, message))
        }
        return problems
    }
}
