/// The progress of one wave of an ``EtcdRollout``.
public struct WaveStatus: Structure {
    public var name: String = ""
    /// When its first cluster began to change.
    public var startTime: Timestamp?
    public var soaked: Duration?
    /// When they were last observed to be well; nil while evidence is missing.
    public var observedTime: Timestamp?
    public var completionTime: Timestamp?
    /// The clusters, the least important first.
    public var clusters: [WaveCluster] = []

    public init() {}

    public static let fields: [Field<WaveStatus>] = [
        Field("name", \.name, "The name of the wave."),
        Field("startTime", \.startTime, "When the first cluster began to change."),
        Field("soaked", \.soaked, "How long the changed clusters were observed to be well."),
        Field("observedTime", \.observedTime, "When they were last observed to be well."),
        Field("completionTime", \.completionTime, "When the wave passed."),
        Field("clusters", \.clusters, "The clusters, the least important first."),
    ]
}

/// The state of a cluster in an ``EtcdRollout``.
public enum WaveClusterState: String, Choice {
    /// It waits for its turn.
    case pending = "Pending"
    /// Its spec gets the change, or its members are following it.
    case changing = "Changing"
    /// It runs with the change.
    case changed = "Changed"
    /// It had the change already.
    case unchanged = "Unchanged"
    /// Its members could not follow the spec.
    case failed = "Failed"
    case skipped = "Skipped"
    /// A user changed the same fields after the rollout began, and that edit stays.
    case edited = "Edited"
    /// Its spec gets its former values, or its members are following them.
    case reverting = "Reverting"
    /// It runs with its former values again.
    case reverted = "Reverted"
}

/// One cluster of a wave; most fields are empty most of the time, so that a large rollout stays small.
public struct WaveCluster: Structure {
    public var name: String = ""
    /// The first eight characters of its uid.
    public var uid: String = ""
    public var state: WaveClusterState = .pending
    public var reason: String = ""
    public var message: String = ""
    /// The index of its patch in `formerValues`; a skipped or edited cluster has it only if it had the change.
    public var former: Int?
    public var wantedSettings: String = ""
    public var formerSettings: String = ""
    /// Its generation before the write; once it is changed, the last one that was checked for edits.
    public var generation: Int64?
    /// When it was first seen running with the change.
    public var changedTime: Timestamp?
    public var findings: [FindingCode] = []
    /// The unexpected restarts of its members when it was changed; nil for none.
    public var restarts: Int64?
    /// The time of a linearizable read before the present wave, in microseconds.
    public var readMicroseconds: Int64?
    public var clients: WaveClients?
    public var worseTime: Timestamp?
    /// The etcd versions from its present one to the wanted one; only in a dry run.
    public var path: [String] = []
    /// The warnings for its change; only in a dry run.
    public var warnings: [String] = []

    public init() {}

    /// Whether the rollout had changed the cluster before it was skipped or edited, so that a revert leaves it out.
    public var isLeftChanged: Bool { former != nil && (state == .skipped || state == .edited) }

    public static let fields: [Field<WaveCluster>] = [
        Field("name", \.name, "The cluster, as NAMESPACE/NAME."),
        Field("uid", \.uid, "The first eight characters of the cluster's uid."),
        Field("state", \.state, "The state of the cluster in this rollout."),
        Field("reason", \.reason, "Why the cluster waits, is left out or has failed, in one word for programs."),
        Field("message", \.message, "The details of the reason; stored for at most 100 clusters."),
        Field(
            "former", \.former,
            "The index of the cluster's patch in status.formerValues. A skipped or edited cluster has it only if the "
                + "rollout had changed it."),
        Field("wantedSettings", \.wantedSettings, "In a standing rollout, a digest of the settings in the spec."),
        Field("formerSettings", \.formerSettings, "In a standing rollout, a digest of the settings before the change."),
        Field("generation", \.generation, "The cluster's generation before the write, then the last one checked."),
        Field("changedTime", \.changedTime, "When the cluster was first seen running with the change."),
        Field("findings", \.findings, "The codes of the findings before the change, and of accepted ones."),
        Field("restarts", \.restarts, "The unexpected restarts of the members when the cluster was changed."),
        Field(
            "readMicroseconds", \.readMicroseconds,
            "The time of a linearizable read before the present wave, in microseconds."),
        Field("clients", \.clients, "How the clients were served before the change, until the wave has passed."),
        Field("worseTime", \.worseTime, "Since when the cluster is worse than before."),
        Field("path", \.path, "The etcd versions from the present one to the wanted one; only in a dry run."),
        Field("warnings", \.warnings, "The warnings for the change of this cluster; only in a dry run."),
    ]
}
