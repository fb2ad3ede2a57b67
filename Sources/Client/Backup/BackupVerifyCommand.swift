import Model

/// `lodestone backup verify`: verifies all stored data of a backup.
struct BackupVerifyCommand: Command {
    var backup = ""
    var isDryRun = false
    var timeout = Duration.seconds(3600)
    var output = OutputFormat.table
    var waits: Bool = true
    var connection = ConnectionOptions()

    static let name = "backup verify"
    static let summary = "Verify all stored data of a backup"
    static let discussion = """
        The controller reads the whole backup from its storage. It verifies the digests, the structure of the database
        and every figure of the manifest, including HashKV. If the verification fails, the phase of the backup becomes
        Lost, the backup is ignored from then on, and the exit code is 1.

        A new backup is then due at once. The controller also checks every hour that each backup still exists. A Lost
        backup counts again only after the controller has verified all of it.
        """
    static let operands: [Operand<BackupVerifyCommand>] = [
        Operand("BACKUP", \.backup, completing: .records(EtcdBackup.kind), "Name of the EtcdBackup")
    ]
    static let options: [CommandOption<BackupVerifyCommand>] =
        [
            CommandOption("wait", \.waits, "Wait until the backup is verified; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption(
                "dry-run", \.isDryRun, "Check the request on the controller, but read no data"),
            CommandOption("output", short: "o", \.output, "Format of the backup"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone backup verify orders-20261121-050000", "Verify one backup.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdBackup.kind, namespace: connection.namespace, name: backup)
        let request = session.now().text(fractionDigits: 9)
        let record = try await ask(request, query, connection)
        guard !isDryRun else {
            try session.console.show(
                record, as: output, or: "\(record.reference) would be verified (dry run)")
            return .success
        }
        guard waits else {
            try session.console.show(record, as: output, or: "\(record.reference): verification requested")
            return .success
        }
        let (backup, finished) = try await session.console.waiting(for: "the verification of \(record.reference)") {
            try await follow(record, request, query, connection)
        }
        switch output {
        case .name: try session.console.print(finished.reference)
        case .json, .yaml: try session.console.write(output.text(of: finished))
        case .table, .wide:
            for line in BackupFigures(backup).lines(session.console.paint) { try session.console.print(line) }
        }
        let stored = backup.status.conditions[.stored]
        guard stored?.status == .true else {
            throw CommandFailure("the verification of etcdbackup/\(self.backup) failed: \(stored?.message ?? "")")
        }
        try session.console.note("etcdbackup/\(self.backup) is verified")
        for caveat in backup.status.caveats { try session.warnOnce(caveat.inert) }
        return .success
    }

    private func ask(_ request: String, _ query: RecordQuery, _ connection: Connection) async throws -> Value {
        try await connection.client.change(query, dryRun: isDryRun) { (backup: inout EtcdBackup) in
            guard [.succeeded, .lost].contains(backup.status.phase) else {
                throw CommandFailure(
                    "etcdbackup/\(self.backup) is \(backup.status.phase.rawValue); a backup must be finished first"
                )
            }
            backup.metadata.annotations[EtcdBackup.verifyAnnotation] = request
        }
    }

    private func follow(
        _ record: Value, _ request: String, _ query: RecordQuery, _ connection: Connection
    ) async throws -> FollowedRecord<EtcdBackup>.End {
        try await FollowedRecord<EtcdBackup>(
            client: connection.client, query: query, limit: timeout,
            late: { _ in "etcdbackup/\(backup) is not verified after \(timeout.goText). The verification continues" },
            gone: "etcdbackup/\(backup) was deleted before it was verified"
        ).follow(after: record) { latest, _ in latest.status.verifyRequest == request }
    }
}
