import Model

/// The options of `import` for backups, change log, trial restores and maintenance.
struct ProtectionOptions: Sendable {
    /// The value of `--to`.
    var location: String?
    var keyFile: String = "keys.yaml"
    var authorityFile: String?
    var backsUpController: Bool = true
    var takesEtcd: Bool = false
    var compacts: Bool = false
    var defragments: Bool = false
    var interval: Duration = BackupPolicy.safeInterval
    var keepLast: Int = BackupRetention.safeCounts.keepLast
    var keepDaily: Int = BackupRetention.safeCounts.daily
    var logsChanges: Bool = true
    var logRetention: Duration?
    var drills: Bool = true
    var drillInterval: Duration = DrillPolicy.safeInterval
    var encryptionSecret: String?
    var encrypts: Bool = true
    var storage: RestoreStorageOptions = RestoreStorageOptions()

    private static let whole: [CommandOption<ProtectionOptions>] = [
        CommandOption(
            "to", \.location, placeholder: "LOCATION",
            "Protect the cluster with encrypted backups in a directory, s3://BUCKET/PREFIX or rclone:REMOTE:PATH"),
        CommandOption(
            "key-file", \.keyFile, placeholder: "FILE", environment: "LODESTONE_BACKUP_KEY_FILE",
            "With --to: file with the backup key; it is created if it is missing, and never replaced"),
        CommandOption(
            "s3-cacert", \.authorityFile, placeholder: "FILE", "With --to: CA of the S3 server, if it is private"),
        CommandOption(
            "self-backup", \.backsUpController,
            "With --to: back up the controller there too; --self-backup=false does not"),
        CommandOption(
            "take-etcd", \.takesEtcd,
            "Give the controller the etcd that runs here, if trial restores lack one; --to does so on the controller's machine"
        ),
        CommandOption(
            "compact", \.compacts, "Remove revisions that are older than an hour; Kubernetes does that itself"),
        CommandOption(
            "defragment", \.defragments, "Defragment one member at a time when half of its file and 100 MiB are unused"),
    ]
    static let options: [CommandOption<ProtectionOptions>] = whole + details
    private static let details: [CommandOption<ProtectionOptions>] =
        [
            CommandOption("backup-interval", \.interval, "Time between two backups"),
            CommandOption("keep-last", \.keepLast, "Number of the newest backups to keep"),
            CommandOption("keep-daily", \.keepDaily, "Number of days for which the last backup of each is kept"),
            CommandOption(
                "change-log", \.logsChanges, "Store every change between backups; --change-log=false does not"),
            CommandOption(
                "log-retention", \.logRetention,
                "How far back any time can be restored; for a new import, as long as these backups are kept"),
            CommandOption("drill", \.drills, "Make trial restores of the newest backup; --drill=false does not"),
            CommandOption("drill-interval", \.drillInterval, "Time between two trial restores"),
            CommandOption(
                "encryption-secret", \.encryptionSecret, placeholder: "NAME", completing: .records(Secret.kind),
                "Secret from \"lodestone backup key new\" that encrypts backups and change log"),
            CommandOption(
                "encrypt", \.encrypts,
                "Require a key outside the controller's own directory; --encrypt=false stores the data there in clear"),
            CommandOption(
                "storage-path", \.storage.path, placeholder: "DIRECTORY",
                "Directory for the backups on the controller's machine; its own backup directory if not given"),
        ] + storageOptions
    private static let storageOptions: [CommandOption<ProtectionOptions>] =
        RestoreStorageOptions.options.filter { $0.name != "storage-path" }.map { $0.within(\.storage) }

    /// The problem of a combination; nil if it is valid.
    var complaint: String? {
        if !encrypts, location != nil || encryptionSecret != nil {
            return "\"--encrypt=false\" cannot be used with \"--to\" or \"--encryption-secret\""
        }
        guard let location else { return authorityFile == nil ? storage.complaint : "\"--s3-cacert\" needs \"--to\"" }
        // A mistyped URL must not become a directory on the machine whose loss the backups are for.
        guard location.hasPrefix("/") || LocationOptions.isRemote(location) else {
            return "\"--to\" must be an absolute path, s3://BUCKET/PREFIX or rclone:REMOTE:PATH"
        }
        if [storage.path, storage.bucket, storage.prefix, storage.rclone].contains(where: { $0 != nil }) {
            return
                "\"--to\" names the storage; remove \"--storage-path\", \"--s3-bucket\", \"--s3-prefix\" and \"--rclone\""
        }
        if !location.hasPrefix("s3://"), storage.isGiven || authorityFile != nil {
            return "the options for S3 need \"--to s3://BUCKET\""
        }
        if authorityFile != nil, storage.authority != nil { return "use either \"--s3-cacert\" or \"--s3-ca-secret\"" }
        return keyFile == "-" ? "\"--key-file\" must be a file" : nil
    }

    /// Returns the maintenance of the record; only options on the command line change it.
    func maintenance(changing existing: ClusterMaintenance?, given: Set<String>) -> ClusterMaintenance? {
        var rules: ClusterMaintenance = existing ?? ClusterMaintenance()
        if given.contains("compact") { rules.compaction = compacts ? rules.compaction ?? CompactionRule() : nil }
        if given.contains("defragment") {
            rules.defragmentation = defragments ? rules.defragmentation ?? DefragmentationRule() : nil
        }
        return rules.compaction == nil && rules.defragmentation == nil ? nil : rules
    }

    /// Returns the backup policy of the record.
    ///
    /// - Parameters:
    ///   - existing: The policy that the record has; only options on the command line change it.
    ///   - given: The names of the options on the command line.
    ///   - environment: The variables of the command, which can name the region of a bucket.
    /// - Returns: The policy.
    func policy(changing existing: BackupPolicy?, given: Set<String>, environment: [String: String] = [:])
        -> BackupPolicy
    {
        func sets(_ option: String) -> Bool { existing == nil || given.contains(option) }
        var policy = existing ?? BackupPolicy()
        if sets("backup-interval") { (policy.interval, policy.schedule) = (interval, nil) }
        if sets("keep-last") { policy.retention.keepLast = keepLast }
        if sets("keep-daily") { policy.retention.daily = keepDaily }
        if !logsChanges {
            policy.$log = .declined
        } else if sets("change-log") || location != nil {
            policy.log = policy.log ?? ChangeLogPolicy()
        }
        let retention: Duration? = logRetention ?? policy.logRetention(after: existing, at: .now)
        policy.log?.retention = retention
        if !drills {
            policy.$drill = .declined
        } else if sets("drill-interval") || (sets("drill") || location != nil) && policy.drill == nil {
            policy.drill = DrillPolicy()
            policy.drill?.interval = drillInterval
        }
        if storage.isGiven, location == nil { policy.storage = storage.spec(in: environment) }
        if !encrypts { policy.$encryption = .declined }
        if let encryptionSecret {
            policy.encryption = BackupEncryption()
            policy.encryption?.secretRef = LocalReference(name: encryptionSecret)
        }
        return policy
    }
}
