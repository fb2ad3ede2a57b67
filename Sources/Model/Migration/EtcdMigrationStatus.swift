/// The phase of a migration; it is stored in the record before the work of the phase starts.
public enum MigrationPhase: String, Choice {
    /// Source and destination are checked, and problems are reported.
    case preflight = "Preflight"
    /// The data of the source is copied to the destination.
    case seeding = "Seeding"
    /// The destination receives later changes of the source.
    case replaying = "Replaying"
    /// The destination has caught up, and a comparison found equal data.
    case ready = "Ready"
    /// The destination's members restart with their final addresses and flags.
    case opening = "Opening"
    /// The source is frozen, the last changes are copied, and both clusters are compared.
    case cutOver = "CutOver"
    /// The destination serves.
    case completed = "Completed"
    /// The migration failed, and the source serves as before.
    case failed = "Failed"
    /// The migration was cancelled, and the source serves as before.
    case cancelled = "Cancelled"
    /// After the cut-over, the source accepts writes again.
    case rolledBack = "RolledBack"

    public var isOver: Bool { [.completed, .failed, .cancelled, .rolledBack].contains(self) }
}

/// The observed state of a migration.
public struct EtcdMigrationStatus: Structure {
    public var phase = MigrationPhase.preflight
    public var message = ""
    /// The progress of the first copy of the data, in percent.
    public var progress: Int64 = 0
    public var observedGeneration: Int64?
    /// The cluster ID of the source; a cluster with another ID is not the source.
    public var sourceClusterID = ""
    public var destinationClusterID = ""
    public var destinationUID = ""
    public var recordedAfter: Int64?
    /// How many times the destination was refilled; the number identifies the present copy of the data.
    public var seeding: Int64 = 0
    public var reseedReason = ""
    public var refills: Int64 = 0
    public var avoidedMembers: [String] = []
    /// When the last refill started, or when the next one will start; missing if there is no delay.
    public var nextFillTime: Timestamp?
    public var applied: Int64?
    public var recorded: Int64?
    /// The last revision that another controller has recorded, while this one and the destination lack it.
    public var recordedElsewhere: Int64?
    public var sourceRevision: Int64?
    public var sourceTime: Timestamp?
    /// How many revisions the destination is behind; missing while the source's present revision is unknown.
    public var lagRevisions: Int64?
    /// The age of the oldest change that the destination does not have yet.
    public var lag: Duration?
    /// How many revisions or keys the destination receives per second.
    public var rate: Int64?
    public var keys: Int64?
    /// Since when the migration may have frozen the source; stored before the freeze starts.
    public var freezeTime: Timestamp?
    /// The member ID of the alarm that freezes the source, in hexadecimal.
    ///
    /// Empty if no alarm freezes the source.
    public var freezeTag = ""
    /// What the migration has last read about that alarm after the cut-over; nil until it has read it.
    public var freezeState: MigrationFreezeState?
    public var frozenRevision: Int64?
    public var pause: Duration?
    public var cutoverFailures: Int64 = 0
    public var nextCutoverTime: Timestamp?
    public var proof: MigrationProof?
    /// Until when the goal RolledBack is accepted; missing if a rollback is not possible.
    public var rollbackUntil: Timestamp?
    /// The destination during and after a rollback; missing while a way back looks after it.
    @Indirect public var rollback: MigrationRollback?
    public var rollbackLoss: MigrationRollbackLoss?
    public var risks: [MigrationRisk] = []
    /// The name of the cluster that the move has left; empty if both clusters stay in use.
    public var retiredCluster: String = ""
    /// The revision that the serving cluster must pass, because clients may have seen it; missing once it has.
    public var raiseTo: Int64?
    /// The way back; missing before the cut-over, and if a rollback cannot keep the writes.
    public var wayBack: MigrationWayBack?
    /// When the users and roles of both clusters were last equal; only with method Exact.
    public var users: MigrationUsers?
    public var apiServerFlag = ""
    /// The writes that clients still made at the source after the cut-over; missing if the source did not change.
    public var lateWrites: MigrationLateWrites?
    /// How many moved keys were deleted from the source; missing until all are deleted.
    public var removedKeys: Int64?
    /// The gateways that the migration sends to another cluster; missing if there are none.
    public var gateways: MigrationGateways?
    /// The leases after the move; missing before it.
    @Indirect public var leases: MigrationLeases?
    public var startTime: Timestamp?
    public var completionTime: Timestamp?
    public var failures: Int64 = 0
    public var conditions: [Condition] = []

    public init() {}

    /// The revision that the destination can reach without the source and without another controller.
    public var keptRevision: Int64 { max(applied ?? 0, recorded ?? 0) }

    public static let fields: [Field<EtcdMigrationStatus>] = [
        Field("phase", \.phase, "The phase of the migration."),
        Field("message", \.message, "Details about the phase."),
        Field("progress", \.progress, "The progress of the first copy of the data, in percent."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last applied."),
        Field("sourceClusterID", \.sourceClusterID, "The cluster ID of the source."),
        Field("destinationClusterID", \.destinationClusterID, "The cluster ID of the destination."),
        Field("destinationUID", \.destinationUID, "The uid of the destination's record."),
        Field(
            "recordedAfter", \.recordedAfter,
            "The revision of the source after which every change is recorded for the destination."),
        Field("seeding", \.seeding, "How many times the destination was refilled."),
        Field("reseedReason", \.reseedReason, "The reason for the last refill."),
        Field(
            "refills", \.refills,
            "The number of refills since the destination was last up to date for a whole hour."),
        Field(
            "nextFillTime", \.nextFillTime,
            "When the last refill started, or when the next one will start; missing if there is no delay."),
        Field("applied", \.applied, "The revision of the source that the destination has reached."),
        Field(
            "recorded", \.recorded,
            "The last revision of the source that is recorded on the controller's disk; a failover applies it."),
        Field(
            "recordedElsewhere", \.recordedElsewhere,
            "The last revision that a former leader has recorded, while the leader and the destination lack it."),
        Field("sourceRevision", \.sourceRevision, "The newest revision of the source."),
        Field("sourceTime", \.sourceTime, "When the source was last seen at that revision."),
        Field(
            "lagRevisions", \.lagRevisions,
            "How many revisions the destination is behind; missing while the source's present revision is unknown."),
        Field(
            "lag", \.lag, "The age of the oldest change that the destination does not have yet."),
        Field("rate", \.rate, "How many revisions or keys the destination receives per second."),
        Field("keys", \.keys, "The number of copied keys."),
        Field("freezeTime", \.freezeTime, "Since when the migration may have frozen the source."),
        Field("freezeTag", \.freezeTag, "The member ID of the alarm that freezes the source, in hexadecimal."),
        Field("freezeState", \.freezeState, "What the migration has last read about that alarm after the cut-over."),
        Field("frozenRevision", \.frozenRevision, "The revision of the source when it was frozen."),
        Field("pause", \.pause, "How long neither cluster accepted writes during the cut-over."),
        Field("cutoverFailures", \.cutoverFailures, "How many cut-overs failed and were undone."),
        Field("nextCutoverTime", \.nextCutoverTime, "When the next cut-over is attempted."),
        Field("proof", \.proof, "The last comparison of source and destination."),
        Field(
            "rollbackUntil", \.rollbackUntil,
            "Until when the goal RolledBack is accepted; missing if a rollback is not possible."),
        Field(
            "rollback", \.rollback,
            "The destination during and after a rollback; missing while a way back looks after it."),
        Field("rollbackLoss", \.rollbackLoss, "What the requested rollback would lose, if it has no way back."),
        Field("risks", \.risks, "What the cut-over cannot make safe; it waits until each is gone or accepted."),
        Field("retiredCluster", \.retiredCluster, "The cluster that the move has left; empty if both stay in use."),
        Field(
            "raiseTo", \.raiseTo,
            "The revision that the serving cluster must pass after a loss of writes; missing once it has."),
        Field("wayBack", \.wayBack, "The way back; missing before the cut-over, and if the method has none."),
        Field("users", \.users, "When the users and roles of both clusters were last equal; only with method Exact."),
        Field(
            "apiServerFlag", \.apiServerFlag,
            "The flag that makes a Kubernetes API server use the destination for the moved keys."),
        Field(
            "lateWrites", \.lateWrites,
            "The writes that clients still made at the source after the cut-over; missing if the source did not change."
        ),
        Field(
            "removedKeys", \.removedKeys,
            "How many moved keys were deleted from the source; missing until all are deleted."),
        Field("gateways", \.gateways, "The gateways that the migration sends to another cluster."),
        Field("leases", \.leases, "The leases after a cut-over, a failover or a rollback."),
        Field("avoidedMembers", \.avoidedMembers, "The IDs of the wrong members whose data the copy does not have."),
        Field("startTime", \.startTime, "When the migration started."),
        Field("completionTime", \.completionTime, "When the migration ended."),
        Field("failures", \.failures, "How many times the present phase failed and was retried."),
        Field("conditions", \.conditions, "The conditions of the migration.", .keyed(by: "type")),
    ]
}
