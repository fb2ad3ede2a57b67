import Model

/// The options of `import` for backups, change log and trial restores.
struct ProtectionOptions: Sendable {
    var interval: Duration = .seconds(3600)
    var keepLast: Int = 24
    var keepDaily: Int = 7
    var logsChanges: Bool = true
    var drills: Bool = true
    var drillInterval: Duration = .seconds(86400)
    var encryptionSecret: String?
    var storage: RestoreStorageOptions = RestoreStorageOptions()

    static let options: [CommandOption<ProtectionOptions>] =
        [
            CommandOption("backup-interval", \.interval, "Time between two backups"),
            CommandOption("keep-last", \.keepLast, "Number of the newest backups to keep"),
            CommandOption("keep-daily", \.keepDaily, "Number of days for which the last backup of each is kept"),
            CommandOption(
                "change-log", \.logsChanges, "Store every change between backups; --change-log=false does not"),
            CommandOption("drill", \.drills, "Make trial restores of the newest backup; --drill=false does not"),
            CommandOption("drill-interval", \.drillInterval, "Time between two trial restores"),
            CommandOption(
                "encryption-secret", \.encryptionSecret, placeholder: "NAME", completing: .records(Secret.kind),
                "Secret from \"lodestone backup key new\" that encrypts backups and change log"),
            CommandOption(
                "storage-path", \.storage.path, placeholder: "DIRECTORY",
                "Directory for the backups on the controller's machine; its own backup directory if not given"),
        ] + RestoreStorageOptions.options.filter { $0.name != "storage-path" }.map { $0.within(\.storage) }

    /// Returns the backup policy of the record.
    ///
    /// - Parameters:
    ///   - existing: The policy that the record has; only options on the command line change it.
    ///   - given: The names of the options on the command line.
    /// - Returns: The policy.
    func policy(changing existing: BackupPolicy?, given: Set<String>) -> BackupPolicy {
        func sets(_ option: String) -> Bool { existing == nil || given.contains(option) }
        var policy = existing ?? BackupPolicy()
        if sets("backup-interval") { (policy.interval, policy.schedule) = (interval, nil) }
        if sets("keep-last") { policy.retention.keepLast = keepLast }
        if sets("keep-daily") { policy.retention.daily = keepDaily }
        if sets("change-log") { policy.log = logsChanges ? policy.log ?? ChangeLogPolicy() : nil }
        if !drills {
            policy.drill = nil
        } else if sets("drill-interval") || sets("drill") && policy.drill == nil {
            policy.drill = DrillPolicy()
            policy.drill?.interval = drillInterval
        }
        if storage.isGiven { policy.storage = storage.spec }
        if let encryptionSecret {
            policy.encryption = BackupEncryption()
            policy.encryption?.secretRef = LocalReference(name: encryptionSecret)
        }
        return policy
    }
}
