/// One backup of a cluster: where to store it, where it is stored, and what it contains.
public struct EtcdBackup: SpecifiedResource {
    public static let summary =
        "One backup of a cluster in a storage. It is verified when it is made, and its manifest lists what it contains."

    public static let kind = Kind("EtcdBackup", plural: "etcdbackups", shortNames: ["eb"], reportsReady: true)
    /// The label of scheduled backups, which retention may remove.
    public static let scheduledLabel = "lodestone.dev/scheduled"
    /// The annotation that requests a full verification of the stored data; each new value is one request.
    public static let verifyAnnotation = "lodestone.dev/verify"
    /// The annotation with the time until which the storage itself prevents retention from removing the backup.
    public static let keptUntilAnnotation = "lodestone.dev/kept-until"

    @usableFromInline var parts: RecordParts<EtcdBackupSpec, EtcdBackupStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdBackupSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdBackupStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdBackup>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The cluster to back up, and where to store the backup.", required: true),
        Field("status", \.status, "The observed state of the backup, written by the controller."),
    ]

    /// Checks the rules that involve several fields.
    public func validate() -> [FieldProblem] { spec.storage?.validate(at: "spec.storage") ?? [] }

    public static let columns: [Column<EtcdBackup>] = [
        Column("Cluster", "The cluster that was backed up.") { record in .string(record.spec.clusterRef.name) },
        Column("Phase", "The phase of the backup, or Withdrawn if its member held wrong data.") { record in
            let phase: BackupPhase = record.status.phase
            return .string(phase == .succeeded && record.isWithdrawn ? withdrawnReason : phase.rawValue)
        },
        Column("Revision", "The revision of the backup.", type: .integer) { record in
            record.status.revision.map { .integer($0) } ?? .null
        },
        Column("Keys", "The number of live keys.", type: .integer) { record in
            record.status.keys.map { .integer($0) } ?? .null
        },
        Column("Size", "The size of the backup.") { record in
            record.status.size.map { .string($0.rounded) } ?? .null
        },
        .age,
        Column("Location", "The location of the backup in its storage.", wide: true) { record in
            .string(record.status.location)
        },
        Column("Hash", "The HashKV of the backup's content, as etcd computes it.", wide: true) { record in
            record.status.hashKV.map { .integer($0) } ?? .null
        },
        Column("Message", "Details about the phase.", wide: true) { record in .string(record.status.message) },
    ]
}

/// The desired state of a backup.
public struct EtcdBackupSpec: Structure {
    public var clusterRef = LocalReference()
    /// Where to store the backup; the storage of the cluster's backups if not given.
    public var storage: BackupStorageSpec?
    /// The compression of the stored data; that of the cluster's backups if not given.
    public var compression: BackupCompression?
    /// The encryption of the stored data; that of the cluster's backups if not given.
    @Declinable public var encryption: BackupEncryption?
    public var deletionPolicy = DeletionPolicy.retain

    public init() {}

    public static let fields: [Field<EtcdBackupSpec>] = [
        Field("clusterRef", \.clusterRef, "The cluster to back up.", required: true, .immutable),
        Field("storage", \.storage, "Where to store the backup; the storage of the cluster's backups if not given."),
        Field(
            "compression", \.compression,
            "The compression of the stored data: zstd or none; that of the cluster's backups if not given."),
        Field(
            "encryption", \._encryption,
            "The encryption of the stored data; that of the cluster's backups if not given. If the cluster has no key, "
                + "a further storage outside the controller's own directory needs one here, or enabled: false."
        ),
        Field(
            "deletionPolicy", \.deletionPolicy,
            "What happens to the stored data when the record is deleted: Retain or Delete."),
    ]
}

extension EtcdBackup {
    /// Whether members held different data when the backup was taken and it was unknown which data was right.
    public var isInDoubt: Bool { status.conditions[.consistent]?.status == .false }

    /// Whether its member was doubted, so that it is no part of the cluster's history; retention keeps it.
    package var isWithdrawn: Bool { status.conditions[.consistent]?.reason == Self.withdrawnReason }

    /// The cluster of the backup, as a restore names it.
    package var owner: BackedUpCluster {
        var owner: BackedUpCluster = BackedUpCluster()
        owner.namespace = metadata.namespace
        owner.name = spec.clusterRef.name
        owner.incarnation = status.incarnation
        return owner
    }

    /// The reason of the condition Consistent for a withdrawn backup.
    package static let withdrawnReason: String = "Withdrawn"
    /// The annotation that requests the snapshot from the member with this ID, whatever its data is.
    package static let memberAnnotation: String = "lodestone.dev/member"

    /// The reason of the condition Removed while the storage locks the files, as it is configured to.
    public static let lockedReason: String = "Locked"
    /// The reason of the condition Stored if another client has deleted or overwritten files, and only locks keep them.
    public static let hiddenReason: String = "Hidden"
}

public enum BackupPhase: String, Choice {
    /// The backup has not started.
    case pending = "Pending"
    /// The backup is being copied or verified.
    case running = "Running"
    /// The backup is stored and verified, and its manifest is written.
    case succeeded = "Succeeded"
    /// The backup failed; the storage does not list it.
    case failed = "Failed"
    /// The backup had succeeded, but is now missing from its storage or damaged.
    case lost = "Lost"
}

/// The observed state of a backup.
public struct EtcdBackupStatus: Structure {
    public var phase = BackupPhase.pending
    public var message = ""
    public var observedGeneration: Int64?
    public var attempts: Int64 = 0
    public var startTime: Timestamp?
    public var completionTime: Timestamp?
    public var exactCompletionTime: Timestamp?
    /// When the storage last confirmed that the backup exists or is missing.
    public var checkedTime: Timestamp?
    public var verifiedTime: Timestamp?
    public var verifyRequest = ""
    public var lockedUntil: Timestamp?
    /// The number of bytes received from the member so far.
    public var transferred: ByteCount?
    /// The expected total number of bytes.
    public var expected: ByteCount?
    public var location = ""
    /// The storage, as set when the backup started; later changes of the cluster's policy do not move the backup.
    public var storage: BackupStorageSpec?
    public var compression: BackupCompression?
    public var encryption: BackupEncryption?
    public var keyID = ""
    public var caveats: [String] = []
    public var storedSize: ByteCount?
    public var member = ""
    public var revision: Int64?
    /// The compact revision: older revisions are not in the backup.
    public var compactRevision: Int64?
    public var keys: Int64?
    public var leases: Int64?
    public var size: ByteCount?
    /// The SHA-256 of the database file in hexadecimal, verified against the one that the member sent.
    public var sha256 = ""
    public var hashKV: Int64?
    public var etcdVersion = ""
    /// The cluster ID that etcd assigned, in hexadecimal.
    public var clusterID = ""
    public var incarnation = ""
    public var conditions: [Condition] = []

    public init() {}

    /// The condition Ready while the backup waits for its settings, such as a Secret.
    package var obstacle: Condition? {
        conditions[.ready].flatMap { $0.status == .unknown && $0.reason != Condition.pendingReason ? $0 : nil }
    }

    public static let fields: [Field<EtcdBackupStatus>] = [
        Field("phase", \.phase, "The phase of the backup."),
        Field("message", \.message, "Details about the phase."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last applied."),
        Field("attempts", \.attempts, "The number of attempts."),
        Field("startTime", \.startTime, "When the backup started."),
        Field("completionTime", \.completionTime, "When the backup ended."),
        Field("exactCompletionTime", \.exactCompletionTime, "When a good backup ended, with milliseconds."),
        Field("checkedTime", \.checkedTime, "When the storage last confirmed that the backup exists or is missing."),
        Field("verifiedTime", \.verifiedTime, "When all stored data was last read and verified against the manifest."),
        Field("verifyRequest", \.verifyRequest, "The last request for a full verification that was answered."),
        Field(
            "lockedUntil", \.lockedUntil,
            "Until when object lock protects the backup, as the storage last reported it; missing without a lock."),
        Field("transferred", \.transferred, "The number of bytes received from the member so far."),
        Field("expected", \.expected, "The expected total number of bytes."),
        Field("location", \.location, "The location of the backup in its storage."),
        Field("storage", \.storage, "The storage, as set when the backup started."),
        Field("compression", \.compression, "The compression, as set when the backup started."),
        Field("encryption", \.encryption, "The Secret with the encryption keys, as set when the backup started."),
        Field("caveats", \.caveats, "What the last verification has found to be unproven."),
        Field("keyID", \.keyID, "The name of the encryption key."),
        Field("storedSize", \.storedSize, "The size of the stored object, compressed and encrypted."),
        Field("member", \.member, "The member that the backup was taken from."),
        Field("revision", \.revision, "The revision of the backup, read from the file."),
        Field("compactRevision", \.compactRevision, "The compact revision: older revisions are not in the backup."),
        Field("keys", \.keys, "The number of live keys, read from the file."),
        Field("leases", \.leases, "The number of leases, read from the file."),
        Field("size", \.size, "The size of the database file."),
        Field(
            "sha256", \.sha256,
            "The SHA-256 of the database file in hexadecimal, verified against the one that the member sent."),
        Field("hashKV", \.hashKV, "The HashKV at the revision, computed from the file."),
        Field("etcdVersion", \.etcdVersion, "The etcd version of the member."),
        Field("clusterID", \.clusterID, "The cluster ID that etcd assigned, in hexadecimal."),
        Field("incarnation", \.incarnation, "The incarnation of the cluster."),
        Field("conditions", \.conditions, "The conditions of the backup.", .keyed(by: "type")),
    ]
}

/// When backups are made, where they are stored and how many are kept.
public struct BackupPolicy: Structure {
    public var interval: Duration?
    /// The times of backups, as a cron line of five fields in UTC.
    public var schedule: String?
    /// The longest delay of a scheduled backup, so that backups of many clusters do not start at the same time.
    public var jitter = Duration.zero
    public var storage = BackupStorageSpec()
    public var compression = BackupCompression.zstd
    /// The encryption of the stored data; if nil, everyone with access to the storage can read it.
    @Declinable public var encryption: BackupEncryption?
    /// The name of the key of which the owner has a copy on another machine.
    public var copiedKey: String?
    public var retention = BackupRetention()
    /// The copies as the document lists them, with those that are declined.
    var listedCopies: [Declinable<BackupCopy>] = []
    /// The change log; if given, every change between backups is stored.
    @Declinable public var log: ChangeLogPolicy?
    @Declinable public var drill: DrillPolicy?
    @Declinable public var nodeFiles: NodeFilePolicy?
    public var suspend = false

    public init() {}

    public var copies: [BackupCopy] {
        get { listedCopies.compactMap(\.wrappedValue) }
        set { listedCopies = newValue.map { Declinable($0) } }
    }

    /// The interval between the backups of a new cluster.
    package static let safeInterval: Duration = .seconds(3600)

    public static let fields: [Field<BackupPolicy>] = [
        Field(
            "interval", \.interval, "The interval between backups, counted from the newest good backup; at first 1h.",
            .between(.seconds(10), .seconds(366 * 86400)), .protects(safe: safeInterval.encoded, unless: "schedule")),
        Field(
            "schedule", \.schedule, "The times of backups, as a cron line of five fields in UTC.",
            .protects(unless: "interval")),
        Field(
            "jitter", \.jitter,
            "The longest delay of a scheduled backup. Each cluster always has the same delay, so that backups of many "
                + "clusters do not start at the same time.",
            .between(.zero, .seconds(86400))),
        Field("storage", \.storage, "Where backups are stored.", .protects(lowering: BackupStorageSpec().encoded)),
        Field("compression", \.compression, "The compression of the stored data: zstd or none."),
        Field(
            "encryption", \._encryption,
            "The encryption of the stored data. A storage or a copy outside the controller's own directory needs a "
                + "key, or enabled: false; then everyone with access to the storage can read the data.", .protects()),
        Field(
            "copiedKey", \.copiedKey,
            "The name of the current key, with which you confirm that you have a copy of it on another machine. Until "
                + "then, the report warns (BackupKeyNotCopied).", .protects()),
        Field(
            "retention", \.retention,
            "How many backups are kept. The newest good backup, the one with the highest revision and those made "
                + "on demand are always kept. Backups in a former storage count too. Segments of the change log that "
                + "no backup needs are removed.", .protects(safe: [:], example: "daily: 0")),
        Field(
            "copies", \.listedCopies,
            "Further storages. Each gets the backups and the change log from the first storage, with the same bytes. "
                + "Restores and reads of the past fall back to them, and trial restores take turns among them. "
                + "To end a copy, list it with its name and enabled: false; an empty list ends all.",
            .atMost(8), .protects(lowering: [], eachBy: "name")),
        Field(
            "log", \._log,
            "The change log, which stores every change between backups, so that any point in time can be restored.",
            .protects(safe: [:])
        ),
        Field(
            "drill", \._drill,
            "When trial restores are made. The first one restores the latest state as soon as a good backup exists; "
                + "later ones draw a point from all that can be restored. One runs at a time in the whole fleet. "
                + "A passed one is valid for two intervals, or 30 "
                + "days without a schedule; then the report warns (DrillOverdue).", .protects(safe: [:])),
        Field(
            "nodeFiles", \._nodeFiles,
            "The certificate authorities, keys, encryption configuration and token of Kubernetes' control-plane nodes. "
                + "If given, each backup contains them. This needs encryption.", .protects()),
        Field("suspend", \.suspend, "Whether scheduled backups are suspended."),
    ]

    /// When two backups in a row are missed after the end of one, plus a minute to make one.
    package func overdueTime(after end: Timestamp) -> Timestamp {
        if let interval { return end + interval * 2 + jitter * 2 + .seconds(60) }
        guard let line = schedule.flatMap({ try? CronLine($0) }), let first = line.next(after: end),
            let second = line.next(after: first)
        else { return Timestamp(secondsSinceEpoch: .max / 2_000_000_000) }
        return second + jitter + .seconds(60)
    }

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if interval != nil, schedule != nil {
            problems.append(
                FieldProblem(
                    path.appending("schedule"), .forbidden,
                    "must not be given together with interval; remove one of them"))
        }
        if interval == nil, schedule == nil {
            problems.append(FieldProblem(path, .required, "must have an interval or a schedule"))
        }
        if nodeFiles != nil, encryption == nil {
            problems.append(
                FieldProblem(
                    path.appending("encryption"), .required,
                    "must be given with nodeFiles, because these files contain the keys of Kubernetes"))
        }
        if let interval, jitter > interval {
            problems.append(
                FieldProblem(
                    path.appending("jitter"), .invalid, "must not be longer than the interval, \(interval.goText)"))
        }
        problems += BackupCopy.problems(of: self, at: path.appending("copies"))
        problems += drill?.validate(at: path.appending("drill")) ?? []
        return problems + storage.validate(at: path.appending("storage"))
    }
}

extension EtcdBackup {
    /// The name of the backup in its storage.
    ///
    /// It contains the creation time of the record, so that a new record with an old name never uses the files of the
    /// old one.
    package var storedName: String {
        let created = (metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0)).description
        return "\(created.filter { $0.isNumber })-\(metadata.name)-\(metadata.uid.prefix(8))"
    }
}
