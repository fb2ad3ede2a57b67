public enum MigrationCutoverMode: String, Choice {
    /// A user approves it.
    case manual = "Manual"
    /// It starts as soon as the destination has caught up and a comparison found equal data.
    case automatic = "Automatic"
    /// It does not start; the destination stays a standby.
    case never = "Never"
}

/// How writes to the source are stopped while the last changes are copied.
public enum MigrationFreeze: String, Choice {
    /// An alarm of type CORRUPT with the migration's own member ID; etcd then rejects every change of keys and leases.
    case alarm = "Alarm"
    /// Not by Lodestone: the user stops all clients that write, and the cut-over waits until writes have stopped.
    case none = "None"
    /// Only by the source's gateways, which let writes wait; all clients must use them.
    case gateway = "Gateway"
}

/// What happens to the source after the cut-over.
public enum MigrationSourceAfter: String, Choice {
    /// It is retired, so that no client uses the old cluster by mistake.
    case frozen = "Frozen"
    /// It accepts writes again.
    case released = "Released"
    /// It accepts writes again, and the moved keys are deleted from it.
    case removed = "Removed"
}

/// When and how the clients move to the destination.
public struct MigrationCutover: Structure {
    public var mode = MigrationCutoverMode.manual
    public var approved = false
    public var maxLag: Int64 = 1000
    /// The longest time without writes; a cut-over that takes longer is undone.
    ///
    /// The default is 30 s; with method Snapshot, which copies all data during this time, it is 30 min.
    public var maxPause: Duration?
    /// How writes to the source are stopped; `Alarm` if not given, and `None` for v2 keys.
    public var freeze: MigrationFreeze?
    public var source = MigrationSourceAfter.frozen

    /// The default of `maxPause`, except with method Snapshot.
    public static let usualPause = Duration.seconds(30)

    public init() {}

    public static let fields: [Field<MigrationCutover>] = [
        Field("mode", \.mode, "How the cut-over is started: Manual, Automatic, or Never for a standby."),
        Field(
            "approved", \.approved, "Whether a user approved the cut-over; \"lodestone migrate approve\" sets it.",
            .decision),
        Field(
            "maxLag", \.maxLag, "How many revisions the destination may be behind when the cut-over starts.",
            .range(0...1_000_000)),
        Field(
            "maxPause", \.maxPause,
            "The longest time without writes; a cut-over that takes longer is undone. 30s by default, 30m with "
                + "Snapshot.",
            .between(.milliseconds(100), .seconds(3600))),
        Field(
            "freeze", \.freeze,
            "How writes to the source are stopped. Alarm: etcd rejects changes because of an alarm. Gateway: only the "
                + "source's gateways stop them. None: you stop all clients that write yourself. With etcd "
                + "authentication, use Gateway or None. Gateways let writes wait in each case.", .decision),
        Field(
            "source", \.source,
            "What happens to the source after the cut-over. Frozen: it is retired, so that no client uses it by "
                + "mistake. Released: it accepts writes. Removed: it accepts writes, and the moved keys are deleted "
                + "from it in batches; only with spec.selection.", .decision),
    ]
}

/// How source and destination are compared.
public struct MigrationVerification: Structure {
    public var interval = Duration.seconds(600)
    public var kubernetesPrefix: String?
    /// The codes of differences that do not block the cut-over.
    public var accept: [String] = []

    public init() {}

    public static let fields: [Field<MigrationVerification>] = [
        Field(
            "interval", \.interval, "The interval between comparisons while the destination is a standby.",
            .between(.seconds(10), .seconds(30 * 86400))),
        Field(
            "kubernetesPrefix", \.kubernetesPrefix,
            "The key prefix of a Kubernetes API server's objects, such as /registry; they are also compared by UID, "
                + "generation and content.", .nonEmpty),
        Field(
            "accept", \.accept,
            "The codes of differences that do not block the cut-over, as in status.proof, such as Leases.", .decision),
    ]
}
