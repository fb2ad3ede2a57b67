import Archive
import Manifests
import Model

/// `lodestone restore`: creates a new cluster from a backup.
struct RestoreCommand: Command {
    var cluster = ""
    var backup: String?
    var file: String?
    var reading = SnapshotOptions()
    var storage = RestoreStorageOptions()
    var sourceCluster: String?
    var incarnation: String?
    var storedBackup: String?
    var latest = false
    var revision: Int?
    var time: Timestamp?
    var revisionBump: Int?
    var version: String?
    var size: Int?
    var pool: String?
    var authSecret: String?
    var keySecret: String?
    var without: String?
    var tls = false
    var dryRun = false
    var waits = true
    var timeout = Duration.seconds(3600)
    var connection = ConnectionOptions()

    static let name = "restore"
    static let summary = "Create a new cluster from a backup or a snapshot file"
    static let discussion = """
        The command creates an EtcdCluster with spec.restore. The controller verifies the backup before any member
        starts. Every member gets a new data directory, and the cluster gets a new identity. Clients can connect only
        after the data of every member was verified. The original cluster is not changed. The restore continues if you
        interrupt the command or its time limit ends: "lodestone get ec" shows it.

        The new cluster inherits the settings of the original cluster, from its record or from the backup: TLS with
        the same authority, users, quota, flags, placement, backups and labels. --without leaves settings out. The
        revision of Kubernetes' data is raised, so that its clients read everything again.

        Name the source with --from-backup, or with --source-cluster and one of --latest, --at-revision, --at-time and
        --stored-backup. The command reads the backup storage, the keys and the etcd version from the record of the
        source cluster. If this record is lost, set --storage-path or the options for S3, --key-secret and
        --etcd-version.

        --from-file restores a snapshot file on this machine, such as snapshot.db of "etcdctl snapshot save", or a
        snapshot of k3s, kubeadm or etcd-backup-restore. It can be plain, or compressed with gzip, zstd or zip. The
        command verifies the file and sends it to the controller. If the transfer is interrupted, run the same command
        again.

        --at-revision and --at-time restore a point in time between two backups. They need the change log, which
        spec.backup.log enables. "lodestone report" shows which points in time can be restored.
        """
    static let operands: [Operand<RestoreCommand>] = [
        Operand("NEWCLUSTER", \.cluster, "Name of the new EtcdCluster")
    ]
    static let options: [CommandOption<RestoreCommand>] =
        [
            CommandOption(
                "from-backup", \.backup, placeholder: "NAME", completing: .records(EtcdBackup.kind),
                "Name of the EtcdBackup to restore"),
            CommandOption(
                "from-file", \.file, placeholder: "FILE",
                "Snapshot file to restore, such as snapshot.db of etcdctl, or - for standard input"),
            CommandOption(
                "source-cluster", \.sourceCluster, placeholder: "[NAMESPACE/]NAME",
                completing: .records(EtcdCluster.kind),
                "Name of the cluster whose backup to restore; its record can be lost"),
            CommandOption(
                "incarnation", \.incarnation, placeholder: "TOKEN",
                "Incarnation of the source cluster, if several clusters with this name stored backups"),
            CommandOption(
                "stored-backup", \.storedBackup, placeholder: "NAME", "Name of the backup in the storage"),
            CommandOption(
                "latest", \.latest, "Restore the newest state: the newest backup and the changes recorded after it"),
            CommandOption("at-revision", \.revision, placeholder: "REVISION", "Restore the state at this revision"),
            CommandOption(
                "at-time", \.time, placeholder: "TIME", "Restore the state at this time, such as 2026-11-21T14:00:00Z"),
            CommandOption(
                "revision-bump", \.revisionBump, placeholder: "NUMBER",
                "Add this number to the revision and compact all older ones; 1000000000 for Kubernetes, else 0"),
            CommandOption(
                "etcd-version", \.version, placeholder: "VERSION",
                "Version of etcd for the new cluster; the version of the source if not given"),
            CommandOption(
                "auth-secret", \.authSecret, placeholder: "NAME", completing: .records(Secret.kind),
                "Secret with username and password, if the data of the backup requires authentication"),
            CommandOption(
                "key-secret", \.keySecret, placeholder: "NAME", completing: .records(Secret.kind),
                "Secret with the keys of an encrypted backup; the Secret in its record if not given"),
            CommandOption(
                "size", \.size, placeholder: "NUMBER",
                "Number of members: 1, 3, 5 or 7; that of the source, but at least 3, if not given"),
            CommandOption(
                "pool", \.pool, placeholder: "NAME", completing: .records(EtcdHostPool.kind),
                "Pool in which the members run as Pods; the placement of the source if not given"),
            CommandOption(
                "without", \.without, placeholder: "FIELD,...",
                "Fields of the source's spec not to inherit, such as args.NAME; with tls or backup, the cluster has none"
            ),
            CommandOption(
                "tls", \.tls, "Require TLS with client certificates, also with --without tls; it is the default"),
            CommandOption(
                "dry-run", \.dryRun, "Check the record on the controller and print it as YAML, but change nothing"),
            CommandOption("wait", \.waits, "Wait until the cluster is restored; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + RestoreStorageOptions.options.map { $0.within(\.storage) }
        + SnapshotOptions.options.map { $0.within(\.reading) }
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone restore orders2 --from-backup orders-20261121-050000", "Restore a backup that has a record."),
        CommandExample(
            "lodestone restore orders2 --source-cluster orders --at-time 2026-11-21T14:00:00Z",
            "Restore the state of a cluster at a point in time."),
        CommandExample(
            "lodestone restore orders2 --source-cluster orders --latest --storage-path /var/backups/etcd "
                + "--etcd-version 3.4.23", "Restore from a directory, without a record of the source."),
        CommandExample(
            "lodestone restore orders2 --from-file snapshot.db", "Restore a snapshot that another tool has made."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        if revision.map({ $0 < 1 }) ?? false { return "\"--at-revision\" must be at least 1" }
        if revisionBump.map({ $0 < 0 }) ?? false { return "\"--revision-bump\" must not be negative" }
        if revision != nil, time != nil { return "\"--at-revision\" and \"--at-time\" cannot be used together" }
        if let complaint = storage.complaint { return complaint }
        if file != nil {
            let others = [
                ("--from-backup", backup != nil), ("--source-cluster", sourceCluster != nil),
                ("--stored-backup", storedBackup != nil), ("--incarnation", incarnation != nil), ("--latest", latest),
                ("--at-revision", revision != nil), ("--at-time", time != nil), ("--key-secret", keySecret != nil),
                ("--storage-path", storage.isGiven),
            ]
            return others.first(where: \.1).map { "\"--from-file\" and \"\($0.0)\" cannot be used together" }
        }
        return switch (backup, sourceCluster) {
        case (nil, nil):
            "name the source with \"--from-backup\", \"--from-file\", or \"--source-cluster\" and \"--latest\""
        case (.some, .some): "\"--from-backup\" and \"--source-cluster\" cannot be used together"
        case (.some, nil):
            storage.isGiven || incarnation != nil || storedBackup != nil || latest
                ? "\"--storage-path\", \"--incarnation\", \"--stored-backup\", \"--latest\" need \"--source-cluster\""
                : nil
        case (nil, .some):
            if latest, storedBackup != nil || revision != nil || time != nil {
                "\"--latest\" cannot be used with \"--at-revision\", \"--at-time\" or \"--stored-backup\""
            } else if !latest, storedBackup == nil, revision == nil, time == nil {
                "\"--source-cluster\" needs \"--latest\", \"--at-revision\", \"--at-time\" or \"--stored-backup\""
            } else {
                nil
            }
        }
    }

    func run(in session: Session) async throws -> ExitCode {
        var local: LocalSnapshot?
        if let file { local = try await snapshot(file, in: session) }
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        var document: Value = try await record(connection, local, environment: session.environment).document
        // Only the controller sets the status.
        document["status"] = nil
        if dryRun {
            _ = try await connection.client.create(document, query, dryRun: true)
            try session.console.write(OutputFormat.yaml.text(of: document))
            return .success
        }
        let record: Value = try await create(document, query, for: local, connection)
        if let local { try await send(local, query, connection, session) }
        guard waits else {
            try session.console.print("etcdcluster/\(cluster) created")
            return .success
        }
        let finished = try await settled(try await follow(record, query, connection, session), query, connection)
        guard finished.status.restore?.phase == .succeeded else {
            let reason = finished.status.conditions[.restored]?.message ?? finished.status.restore?.message ?? ""
            throw CommandFailure(
                "etcdcluster/\(cluster) is not restored: \(storage.isGiven ? StyleSetting.namingOption(in: reason) : reason)"
            )
        }
        for line in Self.figures(of: finished, session.console.paint) { try session.console.print(line) }
        try session.warn(ofState: finished.status.restore?.warnings ?? [])
        for line in CopyNotes(cluster: finished).lines { try session.console.note(line) }
        if finished.spec.backup == nil {
            try session.console.note(
                "no backups are scheduled for \(finished.displayName); to schedule them, run "
                    + "\(finished.metadata.command("edit ec \(cluster)")) and set spec.backup")
        }
        return .success
    }

    private static func figures(of cluster: EtcdCluster, _ paint: Paint) -> [String] {
        let restore = cluster.status.restore ?? ClusterRestoreStatus()
        let took = restore.startTime.flatMap { start in restore.completionTime.map { $0 - start } }
        let rows: [(String, String?)] = [
            ("Cluster", cluster.displayName), ("Cluster ID", cluster.status.clusterID), ("Backup", restore.backup),
            ("Replayed", restore.backupRevision.map { "from revision \($0)" }),
            ("Revision", restore.revision.map { String($0) }), ("Keys", restore.keys.map { String($0) }),
            ("Leases", restore.leases.map { String($0) }), ("HashKV", restore.hashKV.map { String($0) }),
            ("Size", restore.size?.rounded),
            ("Took", took.map { $0 < .seconds(1) ? "less than 1s" : $0.readableText }),
            ("Endpoints", cluster.status.members.map(\.endpoint).joined(separator: ",")),
        ]
        return paint.figures(rows, width: 12)
    }

    /// Returns the record when it has settled, or after 15 seconds.
    private func settled(_ record: EtcdCluster, _ query: RecordQuery, _ connection: Connection) async throws
        -> EtcdCluster
    {
        guard Self.isSettling(record) else { return record }
        let latest: EtcdCluster? = try await pollState(every: .milliseconds(50), for: .seconds(15)) {
            try await connection.client.find(query).map(EtcdCluster.init(answer:))
        } until: { latest in
            latest.map(Self.isSettling) != true
        }
        return latest ?? record
    }

    /// Whether restored members have yet to be observed at their own addresses, or to get their users.
    private static func isSettling(_ cluster: EtcdCluster) -> Bool {
        guard cluster.status.restore?.phase == .succeeded else { return false }
        let users = cluster.status.conditions["UsersReady"]
        let isApplying = cluster.spec.auth?.enabled ?? false && ["Preparing", "Applying", nil].contains(users?.reason)
        // Members that reject the controller stay unknown, unless they have got the present password since.
        let hasPassword: Bool = ["Applied", "NotObserved"].contains(users?.reason)
        let isUnseen = cluster.status.phase == .unknown && (cluster.status.restore?.authEnabled == false || hasPassword)
        return isApplying || isUnseen
    }

    private func follow(_ record: Value, _ query: RecordQuery, _ connection: Connection, _ session: Session)
        async throws -> EtcdCluster
    {
        var progress = RestoreProgressLine(console: session.console)
        return try await FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: timeout,
            late: { seen in
                "etcdcluster/\(cluster) is not restored after \(timeout.goText) (\(seen)). The restore continues: see "
                    + connection.command("get ec \(cluster)")
            }, gone: "etcdcluster/\(cluster) was deleted before it was restored"
        ).follow(after: record) { latest, seen in
            // Only a person can install a version, so the command does not wait for it.
            if let obstacle = [ConditionType.ready, .restored].lazy.compactMap({ latest.status.conditions[$0] })
                .first(where: { $0.reason == "VersionMissing" })
            {
                throw CommandFailure(
                    "etcdcluster/\(cluster) is not restored yet: \(obstacle.message); the restore continues when the "
                        + "version is installed")
            }
            guard let restore = latest.status.restore else { return false }
            seen.replace(with: restore.message)
            try progress.show(restore)
            // A cluster with authentication but without --auth-secret is restored, but never becomes Ready.
            let isUnderWay = [.pending, .creating, .restoring].contains(latest.status.phase)
            guard restore.phase == .failed || restore.phase == .succeeded && !isUnderWay else { return false }
            try progress.finish()
            return true
        }.record
    }
}
