/// What the machine of a running member confirms about its limits.
public struct MemberResourceStatus: Structure {
    public var enforced: Bool = false
    /// Why it does or does not, in one word for programs.
    public var reason: String = ""
    public var message: String = ""
    /// The limit of processor time that the kernel enforces.
    public var cpu: CPUCount?
    /// The limit of memory that the kernel enforces.
    public var memory: ByteCount?

    public init() {}

    /// Creates the status of limits that the kernel does not enforce.
    public init(unenforced reason: String, _ message: String) { (self.reason, self.message) = (reason, message) }

    /// Creates the status of limits that the kernel enforces.
    public init(enforcing limits: ClusterResources) {
        (enforced, reason, cpu, memory) = (true, "Enforced", limits.cpu, limits.memory)
    }

    public static let fields: [Field<MemberResourceStatus>] = [
        Field("enforced", \.enforced, "Whether the kernel enforces the limits."),
        Field("reason", \.reason, "Why it does or does not, in one word for programs."),
        Field("message", \.message, "The cause and the remedy."),
        Field("cpu", \.cpu, "The limit of processor time that the kernel enforces."),
        Field("memory", \.memory, "The limit of memory that the kernel enforces."),
    ]
}
