/// What a migration has last read about the freeze of a cluster.
public enum MigrationFreezeState: String, Choice {
    /// The migration is about to freeze the cluster.
    case pending = "Pending"
    /// The cluster has the alarm of the migration.
    case frozen = "Frozen"
    /// The cluster had the alarm, but the migration did not lift it.
    case lifted = "Lifted"
    /// The migration does not or cannot freeze the cluster.
    case notFrozen = "NotFrozen"
    /// The cluster does not answer.
    case unknown = "Unknown"
}

/// The writes that the destination got after the cut-over, and that the source lacks.
public struct MigrationNewerKeys: Structure {
    public var created: Int64 = 0
    public var changed: Int64 = 0
    public var deleted: Int64 = 0
    public var revision: Int64 = 0
    public var time: Timestamp?

    public init() {}

    package var count: Int64 { created + changed + deleted }

    public static let fields: [Field<MigrationNewerKeys>] = [
        Field("created", \.created, "How many keys only the destination has."),
        Field("changed", \.changed, "How many keys the destination has changed to a value that the source lacks."),
        Field("deleted", \.deleted, "How many keys the destination has deleted, while the source still has them."),
        Field("revision", \.revision, "The revision of the destination at which the keys were counted."),
        Field("time", \.time, "When the keys were counted."),
    ]
}

/// The destination during and after a rollback, unless a way back looks after it.
public struct MigrationRollback: Structure {
    public var startTime: Timestamp?
    /// Stored before the freeze starts.
    public var freezeTime: Timestamp?
    public var decisionTime: Timestamp?
    public var freezeState: MigrationFreezeState = .pending
    public var message: String = ""
    public var frozenRevision: Int64?
    public var commonRevision: Int64?
    public var newerKeys: MigrationNewerKeys?
    public var countFailure: String = ""
    public var nextCountTime: Timestamp?

    public init() {}

    public static let fields: [Field<MigrationRollback>] = [
        Field("startTime", \.startTime, "When the rollback began."),
        Field("freezeTime", \.freezeTime, "Since when the migration may have frozen the destination."),
        Field("decisionTime", \.decisionTime, "Since when the rollback cannot be abandoned any more."),
        Field("freezeState", \.freezeState, "What the migration has last read about the freeze of the destination."),
        Field("message", \.message, "Why the destination is not frozen."),
        Field("frozenRevision", \.frozenRevision, "The revision of the destination when it was frozen."),
        Field("commonRevision", \.commonRevision, "The revision of the destination after which its writes are newer."),
        Field("newerKeys", \.newerKeys, "The writes that only the destination has; missing until they are counted."),
        Field("countFailure", \.countFailure, "Why the last count failed."),
        Field("nextCountTime", \.nextCountTime, "The earliest time of the next count, if the destination changes."),
    ]
}

extension EtcdMigration {
    /// Whether the destination may be frozen by a rollback, according to the record.
    package var isDestinationFrozen: Bool { status.rollback?.freezeTime != nil }

    /// Whether a rollback of this migration may have frozen the cluster of that name.
    package func keepsFrozen(afterRollback cluster: String, in namespace: String) -> Bool {
        isDestinationFrozen && spec.destinationRef.name == cluster && metadata.namespace == namespace
    }

    /// Why a rollback does not freeze the destination, as a clause; nil if it does.
    package var reasonToSpareDestination: String? {
        guard spec.method != .v2ToV3, spec.selection.isEmpty, spec.conflictPolicy == .refuse else {
            return "it can hold other data"
        }
        return spec.cutover.freeze.flatMap { $0 == .alarm ? nil : "spec.cutover.freeze is \($0.rawValue)" }
    }
}
