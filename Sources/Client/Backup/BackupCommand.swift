import Manifests
import Model

/// `lodestone backup`: backs up a cluster now.
struct BackupCommand: Command {
    var cluster = ""
    var backupName: String?
    var path: String?
    var encrypts: Bool = true
    var waits = true
    var isDryRun = false
    var timeout = Duration.seconds(3600)
    var output = OutputFormat.table
    var connection = ConnectionOptions()

    static let name = "backup"
    static let summary = "Back up a cluster now"
    static let discussion = """
        The command creates an EtcdBackup record. The controller takes a snapshot from the healthiest member, verifies
        it and stores it in the backup storage of the cluster. The backup continues if you interrupt the command or its
        time limit ends: "lodestone get eb" shows it.
        """
    static let operands: [Operand<BackupCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<BackupCommand>] =
        [
            CommandOption(
                "name", \.backupName, placeholder: "NAME", "Name of the backup; cluster name and time if not given"),
            CommandOption(
                "path", \.path, placeholder: "DIRECTORY",
                "Directory on the controller's machine; the backup storage of the cluster if not given"),
            CommandOption(
                "encrypt", \.encrypts,
                "With --path: require the cluster's key; --encrypt=false also accepts a cluster without one"),
            CommandOption("wait", \.waits, "Wait until the backup is finished; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("dry-run", \.isDryRun, "Check the record on the controller, but make no backup"),
            CommandOption("output", short: "o", \.output, "Format of the finished backup"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone backup orders", "Back up a cluster and show revision, size and digest."),
        CommandExample("lodestone backup orders --wait=false -o name", "Start a backup and print its name."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let record: Value = try await ClearStorage.naming("give the cluster a key in spec.backup.encryption") {
            try await create(connection, session)
        }
        let name = record[path: "metadata", "name"]?.string ?? ""
        guard waits, !isDryRun else {
            if output == .table || output == .wide {
                try session.console.print("etcdbackup/\(name) created\(isDryRun ? " (dry run)" : "")")
            } else {
                try show(record, session)
            }
            return .success
        }
        try session.console.note("etcdbackup/\(name) created")
        let finished = try await follow(record, named: name, connection, session)
        try show(finished.document, session)
        return finished.record.status.phase == .succeeded ? .success : .failure
    }

    /// Makes a backup for another command, and shows only its progress.
    ///
    /// - Throws: `CommandFailure` if the backup fails or is late.
    func make(_ connection: Connection, in session: Session) async throws -> EtcdBackup {
        let record = try await create(connection, session)
        let name = record[path: "metadata", "name"]?.string ?? ""
        let backup = try await follow(record, named: name, connection, session).record
        guard backup.status.phase == .succeeded else {
            throw CommandFailure("the backup \(name) failed: \(backup.status.message)")
        }
        return backup
    }

    private func create(_ connection: Connection, _ session: Session) async throws -> Value {
        let clusterQuery = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        guard try await connection.client.find(clusterQuery) != nil else {
            let all = RecordQuery(EtcdCluster.kind, namespace: connection.namespace)
            let names = try await connection.client.list(all).items.compactMap { $0[path: "metadata", "name"]?.string }
            let known = names.isEmpty ? "none" : names.sorted().joined(separator: ", ")
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(connection.namespace); existing clusters: \(known)")
        }
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: backupName ?? Self.name(for: cluster, at: session.now()))
        backup.metadata.namespace = connection.namespace
        backup.spec.clusterRef = LocalReference(name: cluster)
        if let path {
            var storage = BackupStorageSpec()
            storage.path = path
            backup.spec.storage = storage
            if !encrypts { backup.spec.$encryption = .declined }
        }
        let query = RecordQuery(EtcdBackup.kind, namespace: connection.namespace)
        let name = backup.metadata.name
        for attempt in 2...Self.attempts {
            do {
                return try await connection.client.create(backup.request, query, dryRun: isDryRun)
            } catch let error as APIError where error.isAlreadyExists && backupName == nil {
                // The schedule or another client created a backup with this name in the same second.
                backup.metadata.name = "\(name)-\(attempt)"
            }
        }
        return try await connection.client.create(backup.request, query, dryRun: isDryRun)
    }

    /// The number of names to try if other backups start in the same second.
    private static let attempts = 10

    /// Returns a name of cluster and time, so that names sort by time: `orders-20261121-050000`.
    static func name(for cluster: String, at now: Timestamp) -> String {
        let digits = now.description.filter(\.isNumber)
        return "\(cluster)-\(digits.prefix(8))-\(digits.dropFirst(8))"
    }

    private func follow(
        _ record: Value, named name: String, _ connection: Connection, _ session: Session
    ) async throws -> FollowedRecord<EtcdBackup>.End {
        let query = RecordQuery(EtcdBackup.kind, namespace: connection.namespace, name: name)
        var progress = ProgressLine(console: session.console)
        return try await FollowedRecord<EtcdBackup>(
            client: connection.client, query: query, limit: timeout,
            late: { seen in
                "etcdbackup/\(name) is not finished after \(timeout.goText) (\(seen)). The backup continues: see "
                    + connection.command("get eb \(name)")
            }, gone: "etcdbackup/\(name) was deleted before it was finished"
        ).follow(after: record) { backup, seen in
            seen.replace(with: backup.status.phase.rawValue)
            try progress.show(backup.status)
            guard [.succeeded, .failed].contains(backup.status.phase) else { return false }
            try progress.finish()
            return true
        }
    }

    private func show(_ record: Value, _ session: Session) throws {
        switch output {
        case .name: try session.console.print(record.reference)
        case .json, .yaml: try session.console.write(output.text(of: record))
        case .table, .wide:
            let backup = try EtcdBackup(answer: record)
            guard backup.status.phase == .succeeded else {
                throw CommandFailure("the backup \(backup.metadata.name) failed: \(backup.status.message)")
            }
            for line in BackupFigures(backup).lines(session.console.paint) { try session.console.print(line) }
        }
    }
}

extension EtcdBackup {
    /// The record without its status, which only the controller sets.
    fileprivate var request: Value {
        var document = document
        document["status"] = nil
        return document
    }
}
