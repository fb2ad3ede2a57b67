/// What a new Local cluster does with the backups that its storages have of its namespace and name.
public enum BootstrapPolicy: String, Choice {
    /// It gets their latest state, and starts empty if there are none.
    case restoreOrEmpty = "RestoreOrEmpty"
    /// It starts empty, and the storages are not read.
    case empty = "Empty"
}

/// The backups of its own name that a new cluster has found, and which of them it restores.
public struct ClusterBootstrapStatus: Structure {
    public var reason: String = ""
    public var problem: String = ""
    public var remedy: String = ""
    public var location: String = ""
    public var lastWrite: Timestamp?
    public var quietTime: Timestamp?
    public var wasActive: Bool = false
    public var incarnation: String = ""
    public var copy: String = ""
    public var generation: Int64?
    public var decisionTime: Timestamp?

    public init() {}

    public static let fields: [Field<ClusterBootstrapStatus>] = [
        Field("reason", \.reason, "Why the cluster waits, in one word for programs; empty if it does not."),
        Field("problem", \.problem, "What was found."),
        Field("remedy", \.remedy, "What a person can do; empty if the wait ends by itself."),
        Field("location", \.location, "The storage in which backups were found."),
        Field("lastWrite", \.lastWrite, "When a former cluster last stored something, by the clock of the storage."),
        Field("quietTime", \.quietTime, "Since when the controller has seen no sign of life of a former cluster."),
        Field("wasActive", \.wasActive, "Whether a former cluster has written or answered while this one waited."),
        Field("incarnation", \.incarnation, "The incarnation that is restored; empty while the cluster waits."),
        Field("copy", \.copy, "The copy from which it is restored; empty for the first storage."),
        Field("generation", \.generation, "The generation of the spec for which the restore was decided."),
        Field("decisionTime", \.decisionTime, "When the restore was decided."),
    ]
}
