import Model
import Report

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

        The command deletes scheduled backups only. The controller decides from what the storages hold. It always keeps
        the newest stored backup, the one with the highest revision, locked backups, and those that a restore reads.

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
        let connection = try await connection.forBackups.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        _ = try await connection.client.get(query)
        let records = RecordQuery(EtcdBackup.kind, namespace: connection.namespace)
        let backups = try await connection.client.list(records).items.map { try EtcdBackup(answer: $0) }
            .filter { $0.spec.clusterRef.name == cluster }
        let plan = backups.isEmpty ? RetentionReport() : try await ask(query, connection)
        for name in isDryRun ? [] : plan.removed {
            let query = RecordQuery(EtcdBackup.kind, namespace: connection.namespace, name: name)
            _ = try await connection.client.change(query) { (backup: inout EtcdBackup) in
                backup.spec.deletionPolicy = .delete
            }
            _ = try await connection.client.delete(query)
            try session.console.note("etcdbackup/\(name) is being deleted with its stored data")
        }
        // The list says "deleted", which is wrong if the controller refuses a deletion.
        try show(plan, backups, session)
        return .success
    }

    private func ask(_ query: RecordQuery, _ connection: Connection) async throws -> RetentionReport {
        let counts = [
            ("keepLast", keepLast), ("hourly", hourly), ("daily", daily), ("weekly", weekly), ("monthly", monthly),
            ("yearly", yearly),
        ]
        // The options replace the whole policy: a mix of both would be hard to predict.
        let policy: [(String, String)] =
            counts.contains { $0.1 != nil } ? counts.map { ($0.0, String($0.1 ?? ($0.0 == "keepLast" ? 1 : 0))) } : []
        return try RetentionReport.read(
            answer: try await connection.client.json("GET", query.path + "/retention", policy))
    }

    private func show(_ plan: RetentionReport, _ backups: [EtcdBackup], _ session: Session) throws {
        switch output {
        case .name:
            for name in plan.removed { try session.console.print("etcdbackup/\(name)") }
        case .json, .yaml:
            try session.console.write(output.text(of: ["kept": plan.kept.encoded, "removed": plan.removed.encoded]))
        case .table, .wide:
            guard !plan.kept.isEmpty else { return try session.console.print("there are no scheduled backups") }
            var table = TextTable(["NAME", "AGE", "REVISION", "SIZE", "KEPT AS"], rightAligned: [2, 3])
            let rows = plan.kept.map { ($0.name, $0.reasons.joined(separator: ", ")) }
            for (name, reasons) in rows + plan.removed.reversed().map({ ($0, "") }) {
                let backup = backups.first { $0.metadata.name == name }
                let age: String = backup.map { (session.now() - $0.finishTime).ageText } ?? ""
                let revision: String = backup.map { String($0.heldRevision) } ?? ""
                table.add([
                    .init(name), .init(age), .init(revision), .init(backup?.status.size?.rounded ?? ""),
                    reasons.isEmpty ? .init(isDryRun ? "(would be deleted)" : "(deleted)", .yellow) : .init(reasons),
                ])
            }
            for line in table.lines(session.console.paint) { try session.console.print(line) }
            try session.console.print(
                "\(plan.kept.count) kept, \(plan.removed.count) \(isDryRun ? "would be " : "")deleted")
        }
    }
}
