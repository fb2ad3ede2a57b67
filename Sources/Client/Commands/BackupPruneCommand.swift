import Archive
import Model

/// `lodestone backup prune`: shows which scheduled backups a retention policy keeps, and deletes the others.
struct BackupPruneCommand: Command {
    var cluster = ""
    var isDryRun = false
    var keepLast: Int?
    var hourly: Int?
    var daily: Int?
    var weekly: Int?
    var monthly: Int?
    var yearly: Int?
    var output = OutputFormat.table
    var connection = ConnectionOptions()

    static let name = "backup prune"
    static let summary = "Show which backups the retention policy keeps, and delete the others"
    static let discussion = """
        The controller deletes old backups automatically, as spec.backup.retention of the cluster declares. This command
        does the same now. With --dry-run it only shows what would be deleted. The options --keep-last to --yearly
        replace the whole policy of the cluster.

        The command deletes scheduled backups only. It always keeps the newest good backup and the backup with the
        highest revision.

        To back up a cluster named "prune", run "lodestone backup -- prune".
        """
    static let operands: [Operand<BackupPruneCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<BackupPruneCommand>] =
        [
            CommandOption("dry-run", \.isDryRun, "Delete nothing"),
            CommandOption("keep-last", \.keepLast, "Number of newest backups to keep"),
            CommandOption("hourly", \.hourly, "Number of hours; the last backup of each is kept"),
            CommandOption("daily", \.daily, "Number of days; the last backup of each is kept"),
            CommandOption("weekly", \.weekly, "Number of weeks; the last backup of each is kept"),
            CommandOption("monthly", \.monthly, "Number of months; the last backup of each is kept"),
            CommandOption("yearly", \.yearly, "Number of years; the last backup of each is kept"),
            CommandOption("output", short: "o", \.output, "Format of the list of backups"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone backup prune orders --dry-run", "Show what the policy of the cluster would delete now."),
        CommandExample(
            "lodestone backup prune orders --dry-run --keep-last 3 --daily 14 --monthly 6",
            "Show what another policy would delete."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        let counts = [hourly, daily, weekly, monthly, yearly].compactMap { $0 }
        if let keepLast, keepLast < 1 { return "--keep-last must be at least 1: the newest backup is always kept" }
        return counts.contains { $0 < 0 } ? "the number of backups to keep must not be negative" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let session = session.forSeveralChanges
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let record = try EtcdCluster(document: try await connection.client.get(query))
        let retention = self.retention(of: record)
        let backups = RecordQuery(EtcdBackup.kind, namespace: connection.namespace)
        let candidates = try await connection.client.list(backups).items.map { try EtcdBackup(document: $0) }
            .filter { $0.isPruned(withBackupsOf: record) }
        let plan = RetentionPlan(of: candidates, policy: RetentionPolicy(retention))
        for backup in isDryRun ? [] : plan.removed {
            let query = RecordQuery(
                EtcdBackup.kind, namespace: connection.namespace, name: backup.metadata.name)
            _ = try await connection.client.change(query) { (backup: inout EtcdBackup) in
                backup.spec.deletionPolicy = .delete
            }
            _ = try await connection.client.delete(query)
            try session.console.note("etcdbackup/\(backup.metadata.name) is being deleted with its stored data")
        }
        // The list says "deleted", which is wrong if the controller refuses a deletion.
        try show(plan, session)
        return .success
    }

    private func retention(of cluster: EtcdCluster) -> BackupRetention {
        var retention = cluster.spec.backup?.retention ?? BackupRetention()
        let isOther = [keepLast, hourly, daily, weekly, monthly, yearly].contains { $0 != nil }
        guard isOther else { return retention }
        // The options replace the whole policy: a mix of both would be hard to predict.
        retention = BackupRetention()
        retention.keepLast = keepLast ?? 1
        retention.hourly = hourly ?? 0
        retention.daily = daily ?? 0
        retention.weekly = weekly ?? 0
        retention.monthly = monthly ?? 0
        retention.yearly = yearly ?? 0
        return retention
    }

    private func show(_ plan: RetentionPlan<EtcdBackup>, _ session: Session) throws {
        switch output {
        case .name:
            for backup in plan.removed { try session.console.print("etcdbackup/\(backup.metadata.name)") }
        case .json, .yaml: try session.console.write(output.text(of: document(plan)))
        case .table, .wide:
            guard !plan.kept.isEmpty else { return try session.console.print("there are no scheduled backups") }
            var table = TextTable(["NAME", "AGE", "REVISION", "SIZE", "KEPT AS"], rightAligned: [2, 3])
            let rows = plan.kept.map { ($0.backup, $0.reasons.map(\.description).joined(separator: ", ")) }
            for (backup, reasons) in rows + plan.removed.reversed().map({ ($0, "") }) {
                table.add([
                    .init(backup.metadata.name), .init((session.now() - backup.finishTime).ageText),
                    .init(String(backup.heldRevision)), .init(backup.status.size?.rounded ?? ""),
                    reasons.isEmpty ? .init(isDryRun ? "(would be deleted)" : "(deleted)", .yellow) : .init(reasons),
                ])
            }
            for line in table.lines(session.console.paint) { try session.console.print(line) }
            try session.console.print(
                "\(plan.kept.count) kept, \(plan.removed.count) \(isDryRun ? "would be " : "")deleted")
        }
    }

    private func document(_ plan: RetentionPlan<EtcdBackup>) -> Value {
        let kept = plan.kept.map { kept -> Value in
            [
                "name": .string(kept.backup.metadata.name),
                "reasons": .array(kept.reasons.map { .string($0.description) }),
            ]
        }
        return ["kept": .array(kept), "removed": .array(plan.removed.map { .string($0.metadata.name) })]
    }
}

extension EtcdBackup {
    /// Whether the retention policy of a cluster applies to this backup.
    fileprivate func isPruned(withBackupsOf cluster: EtcdCluster) -> Bool {
        metadata.deletionTimestamp == nil && status.phase == .succeeded && spec.clusterRef.name == cluster.metadata.name
            && status.incarnation == cluster.acceptedIncarnation
            && metadata.labels[Self.scheduledLabel] == "true"
    }
}
