/// The processor time and the memory that Kubernetes reserves for the Pod of a gateway's instance, and limits it to.
public struct GatewayResources: Structure {
    /// The least processor time with which the readiness probe is answered in time.
    private static let leastCPU: CPUCount = CPUCount(millicores: 50)
    /// The memory for the agent and the instance, beside the requests that are held.
    private static let overhead: ByteCount = .mebibytes(32)

    /// The processor time; nil for no limit.
    public var cpu: CPUCount?
    /// The memory; nil for no limit.
    public var memory: ByteCount?

    /// Creates a value without limits.
    public init() {}

    public static let fields: [Field<GatewayResources>] = [
        Field("cpu", \.cpu, "The processor time in cores, such as 1 or 500m."),
        Field("memory", \.memory, "The memory, such as 512Mi. It must be at least 32Mi more than spec.hold.maxBytes."),
    ]

    func validate(at path: FieldPath, in spec: EtcdGatewaySpec) -> [FieldProblem] {
        guard spec.placement?.pool.isEmpty == false else {
            return [FieldProblem(path, .forbidden, "applies only to Pods; remove it, or set spec.placement.pool")]
        }
        var problems: [FieldProblem] = []
        if let cpu, cpu < Self.leastCPU {
            let message = "\(cpu) is too little for a gateway; use at least \(Self.leastCPU)"
            problems.append(FieldProblem(path.appending("cpu"), .invalid, message))
        }
        if let memory, memory.bytes - Self.overhead.bytes < spec.hold.maxBytes.bytes {
            let message =
                "\(memory.rounded) is too little; use at least \(Self.overhead) more than spec.hold.maxBytes, which is "
                + "\(spec.hold.maxBytes)"
            problems.append(FieldProblem(path.appending("memory"), .invalid, message))
        }
        return problems
    }
}
