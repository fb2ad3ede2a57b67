/// The backup that a new cluster is restored from, and optionally a later point in time from its change log.
///
/// The backup is named in exactly one way. It cannot be changed after the record is created.
public struct ClusterRestore: Structure {
    public var migrationRef: LocalReference?
    public var backupRef: LocalReference?
    /// A snapshot file, such as `snapshot.db` of etcdctl, that a client sends after it created the record.
    public var snapshot: SentSnapshotSpec?
    /// The storage of the backup, if it has no record here; needs `cluster`, and `backup` or `latest`.
    public var storage: BackupStorageSpec?
    /// The cluster that the backup was made of, by the name of its record; only with `storage`.
    public var cluster: BackedUpCluster?
    public var backup: String?
    public var latest = false
    /// The revision to restore; needs a change log that starts at an earlier backup.
    public var revision: Int64?
    /// The point in time to restore to; needs a change log that starts at an earlier backup.
    public var time: Timestamp?
    /// By how much to increase the revision of the new cluster; all earlier revisions are compacted.
    ///
    /// 0 keeps the revision. Without a number, ``RevisionRaise`` decides.
    public var revisionBump: Int64?
    public var inherit: Bool?
    public var without: [String] = []

    /// The encryption of the backup; that of the EtcdBackup if not given.
    public var encryption: BackupEncryption?

    public init() {}

    public static let fields: [Field<ClusterRestore>] = [
        Field(
            "migrationRef", \.migrationRef,
            "An EtcdMigration in the same namespace that copies the data from another cluster; the controller sets it.",
            .protects()),
        Field("backupRef", \.backupRef, "The EtcdBackup to restore, in the same namespace."),
        Field(
            "snapshot", \.snapshot,
            "A snapshot file, such as snapshot.db of etcdctl, that \"lodestone restore --from-file\" sends."),
        Field(
            "storage", \.storage,
            "The storage of the backup, if it has no record here; needs cluster, and backup or latest."),
        Field("cluster", \.cluster, "The cluster that the backup was made of, by the name of its record."),
        Field("backup", \.backup, "The name of the backup in the storage.", .nonEmpty),
        Field(
            "latest", \.latest,
            "Whether to restore the newest state in the storage: the newest backup, and the change log after it."),
        Field(
            "revision", \.revision, "The revision to restore; needs a change log that starts at an earlier backup.",
            .range(1...Int64.max)),
        Field(
            "time", \.time,
            "The point in time to restore to, such as 2026-11-21T14:00:00Z; needs a change log that starts at an "
                + "earlier backup. It means the last revision that the controller had seen by then, by its clock. If "
                + "that clock was set back and the time means two revisions, the restore is rejected and names both. A "
                + "time after the end of the log is accepted only if nothing has changed since."),
        Field(
            "revisionBump", \.revisionBump,
            "By how much to increase the revision of the new cluster. All earlier revisions are compacted, so that "
                + "clients which saw later revisions of the old cluster read everything again. If not given, 1000000000 "
                + "for the data of Kubernetes or under the name of the source, and otherwise 0; 0 keeps the revision.",
            .range(0...1_000_000_000_000)),
        Field(
            "inherit", \.inherit,
            "Whether the controller fills the fields that the spec leaves open with the settings of the source, "
                + "from its record or from the backup. True if not given. Later manifests that omit such a field keep it. It covers tls, auth, "
                + "storage.quota, resources, tuning, args, placement, backup, inspections, repair, maintenance, "
                + "deletionProtection and the "
                + "labels. An Imported source passes on TLS, and the quota and flags that its members show; without a "
                + "known quota, a database above 1.6 GiB gets twice its size.", .protects(safe: true)),
        Field(
            "without", \.without,
            "The fields of the spec in which the cluster is meant to have less than its source, such as tls, or "
                + "args.NAME for one flag. They are not inherited and not reported. With tls or backup, the cluster does not get those of a new cluster either.",
            .atMost(128), .protects()),
        Field(
            "encryption", \.encryption, "The encryption of the backup; that of the EtcdBackup if not given."),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func problem(_ field: String, _ reason: FieldProblem.Reason, _ message: String) {
            problems.append(FieldProblem(path.appending(field), reason, message))
        }
        problems += Inheritance.problems(ofDropped: without, at: path.appending("without"))
        if revision != nil, time != nil {
            problem("time", .forbidden, "must not be given together with revision; remove one of them")
        }
        guard migrationRef == nil else {
            var plain = ClusterRestore()
            (plain.migrationRef, plain.inherit, plain.without) = (migrationRef, inherit, without)
            if self != plain {
                problem(
                    "migrationRef", .forbidden,
                    "must be the only field here, because the migration provides the data; remove the others")
            }
            return problems
        }
        if let snapshot {
            var plain = ClusterRestore()
            (plain.snapshot, plain.revisionBump) = (snapshot, revisionBump)
            (plain.inherit, plain.without) = (inherit, without)
            if self != plain {
                problem(
                    "snapshot", .forbidden, "can only be combined with revisionBump; remove the other fields")
            }
            return problems + snapshot.validate(at: path.appending("snapshot"))
        }
        guard backupRef == nil else {
            let others = [("storage", storage != nil), ("cluster", cluster != nil), ("backup", backup != nil)]
            for (field, isGiven) in others + [("latest", latest)] where isGiven {
                problem(field, .forbidden, "must not be given together with backupRef; remove one of them")
            }
            return problems
        }
        guard storage != nil else {
            problem(
                "backupRef", .required, "must be given, or storage with cluster and backup, latest, revision or time")
            return problems
        }
        problems += storage?.validate(at: path.appending("storage")) ?? []
        if cluster == nil { problem("cluster", .required, "must be given: the cluster that the backup was made of") }
        let isPoint = revision != nil || time != nil
        switch (backup, latest) {
        case (nil, false) where !isPoint:
            problem("backup", .required, "must be given, or latest: true, or revision, or time")
        case (_, true) where isPoint:
            problem(
                "latest", .forbidden,
                "must not be given together with \(revision == nil ? "time" : "revision"); remove one of them")
        case (.some, true): problem("latest", .forbidden, "must not be given together with backup; remove one of them")
        default: break
        }
        return problems
    }
}

/// A cluster whose backups are in a storage, by the name of its record when they were made.
public struct BackedUpCluster: Structure {
    /// The namespace; the new cluster's if not given.
    public var namespace: String?
    public var name = ""
    /// The incarnation; required if the storage has several, and the point does not show which one is meant.
    public var incarnation: String?

    public init() {}

    public static let fields: [Field<BackedUpCluster>] = [
        Field("namespace", \.namespace, "The namespace; the new cluster's if not given.", .nonEmpty),
        Field("name", \.name, "The name of the cluster.", required: true, .nonEmpty),
        Field(
            "incarnation", \.incarnation,
            "The incarnation; required if the storage has several, and the point does not show which one is meant.",
            .nonEmpty),
    ]
}
