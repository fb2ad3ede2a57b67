/// The type of a condition, such as `Ready`.
///
/// Ready, Progressing and Paused count for their generation. Restored counts until a recovery replaces the data, and
/// during a recovery nothing about the former members is True. UsersRequired exists until the users are first applied,
/// and Refillable only while it is False.
public struct ConditionType: OpenName {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// The record matches its spec and is in use.
    public static let ready: ConditionType = "Ready"
    /// A quorum serves reads and writes.
    public static let available: ConditionType = "Available"
    /// The etcd of a standby can read a snapshot of its source; the condition exists only while it cannot.
    public static let refillable: ConditionType = "Refillable"
    /// The controller is applying the spec.
    public static let progressing: ConditionType = "Progressing"
    /// The newest backup is as recent as the spec asks.
    public static let backupReady: ConditionType = "BackupReady"
    /// The backup exists in its storage.
    public static let stored: ConditionType = "Stored"
    /// False while the stored files of a deleted backup cannot be removed.
    public static let removed: ConditionType = "Removed"
    /// Every change between backups is stored.
    public static let logged: ConditionType = "Logged"
    /// No backup, segment of the change log or undo record can be read without a key; only with `spec.backup.encryption`.
    public static let encrypted: ConditionType = "Encrypted"
    /// The backup contains the files of the control-plane nodes, and they fit its data.
    public static let nodeFilesFit: ConditionType = "NodeFilesFit"
    /// All members hold the same data.
    public static let consistent: ConditionType = "Consistent"
    /// The cluster was restored, and its data matches the backup.
    public static let restored: ConditionType = "Restored"
    /// A trial restore (`drill`) has shown that the cluster's backups can be restored.
    public static let drilled: ConditionType = "Drilled"
    /// The destination of a migration receives the changes of the source.
    public static let synced: ConditionType = "Synced"
    /// Source and destination of a migration were compared and hold the same data.
    public static let proven: ConditionType = "Proven"
    /// The destination of a migration is not refilled repeatedly.
    public static let steady: ConditionType = "Steady"
    /// The destination of a migration applies revisions faster than the source makes them; only while it is behind.
    public static let catchingUp: ConditionType = "CatchingUp"
    /// No lease has ended because of a migration, and no client stays behind with one.
    public static let leasesKept: ConditionType = "LeasesKept"
    /// The source of a failover serves, so that the failover is a cut-over without loss.
    public static let sourceServes: ConditionType = "SourceServes"
    /// False, with the cause, from a failed cut-over until the migration ends or no cut-over is wanted.
    public static let cutOver: ConditionType = "CutOver"
    /// The old source follows the destination, so that a rollback keeps all writes.
    public static let wayBack: ConditionType = "WayBack"
    /// False if the cluster that serves after a loss of writes may be behind the revisions that clients have seen.
    public static let revisionRaised: ConditionType = "RevisionRaised"
    /// The migration has frozen its source, which has accepted no write since then.
    public static let sourceFrozen: ConditionType = "SourceFrozen"
    /// A rollback has frozen the destination of the migration, which rejects writes.
    public static let destinationFrozen: ConditionType = "DestinationFrozen"
    /// Each member of a cluster runs on a machine of its own that may run it.
    public static let placed: ConditionType = "Placed"
    /// All members of `spec.learners` follow the leader within `maxLag`.
    public static let learnersReady: ConditionType = "LearnersReady"
    /// The machines of all members confirm that the kernel enforces `spec.resources`.
    public static let resourcesEnforced: ConditionType = "ResourcesEnforced"
    /// The machines of all members confirm that the data is where `spec.storage` asks for it.
    public static let storageApplied: ConditionType = "StorageApplied"
    /// The users and roles in etcd match the record.
    package static let usersReady: ConditionType = "UsersReady"
    /// A member reads more slowly than `slowProbe`, so the cluster gets no costly call; present only while it is true.
    public static let slow: ConditionType = "Slow"
    /// The controller makes no changes, because `spec.paused` is set.
    public static let paused: ConditionType = "Paused"
    /// The agent of a machine is new enough for the controller; present only while it is false.
    package static let agentSupported: ConditionType = "AgentSupported"
}

/// Whether a condition is met; `Unknown` is a status of its own.
public enum ConditionStatus: String, Choice {
    case `true` = "True"
    /// The condition is not met.
    case `false` = "False"
    /// The status could not be determined.
    case unknown = "Unknown"
}

/// One condition of a record, in the form of Kubernetes' `metav1.Condition`.
public struct Condition: Structure {
    /// The reason of Ready from the creation of a record until there is a result or an obstacle.
    package static let pendingReason: String = "Pending"

    public var type: ConditionType = ""
    public var status = ConditionStatus.unknown
    public var reason = ""
    public var message = ""
    public var lastTransitionTime: Timestamp?
    public var observedGeneration: Int64?

    public init() {}

    /// Creates a condition; `set` adds the time of its last change.
    public init(_ type: ConditionType, _ status: ConditionStatus, reason: String, message: String) {
        self.type = type
        self.status = status
        self.reason = reason
        self.message = message
    }

    public static let fields: [Field<Condition>] = [
        Field("type", \.type, "The type of the condition."),
        Field("status", \.status, "The status: True, False or Unknown."),
        Field("reason", \.reason, "The reason for the status, in one word for programs."),
        Field("message", \.message, "Details about the status."),
        Field("lastTransitionTime", \.lastTransitionTime, "When the status last changed."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that the status is based on."),
    ]
}

extension [Condition] {
    public subscript(type: ConditionType) -> Condition? {
        first { $0.type == type }
    }

    /// Adds a condition or replaces the one of its type.
    ///
    /// `lastTransitionTime` changes only if the status changes, as in Kubernetes.
    public mutating func set(_ condition: Condition, at now: Timestamp, generation: Int64?) {
        var new = condition
        new.observedGeneration = generation
        new.lastTransitionTime = now.wholeSeconds
        guard let index = firstIndex(where: { $0.type == condition.type }) else {
            append(new)
            return sort { $0.type.rawValue < $1.type.rawValue }
        }
        if self[index].status == new.status {
            new.lastTransitionTime = self[index].lastTransitionTime ?? new.lastTransitionTime
        }
        self[index] = new
    }
}
