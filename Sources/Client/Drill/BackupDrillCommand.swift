import Manifests
import Model

/// `lodestone backup drill`: runs a trial restore of the newest good backup of a cluster.
struct BackupDrillCommand: Command {
    var cluster = ""
    var waits = true
    var isDryRun = false
    var timeout = Duration.seconds(3600)
    var output = OutputFormat.table
    var connection = ConnectionOptions()

    static let name = "backup drill"
    static let summary = "Run a trial restore of the newest good backup and measure the recovery time"
    static let discussion = """
        The controller restores the backup into a new cluster with one member on its own machine. It verifies revision,
        keys, leases and HashKV, measures the time and deletes the new cluster. The original cluster is not used and not
        changed. The trial restore continues if you interrupt the command or its time limit ends:
        "lodestone describe ec" shows it. The exit code is 1 if the trial restore failed or could not run.

        A trial restore needs an installed etcd that reads the backup, three member ports, and space for a copy of the
        backup and one database. If it cannot run, the result is Unknown, and the controller retries after 5 minutes,
        later after up to an hour. status.drill of the cluster has the last ten results.
        """
    static let operands: [Operand<BackupDrillCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<BackupDrillCommand>] =
        [
            CommandOption("wait", \.waits, "Wait until the trial restore is finished; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("dry-run", \.isDryRun, "Check the request on the controller, but restore nothing"),
            CommandOption("output", short: "o", \.output, "Format of the result"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone backup drill orders", "Check that the newest backup can be restored, and how fast.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let request = session.now().text(fractionDigits: 9)
        let record = try await ask(request, query, connection)
        guard waits, !isDryRun else {
            let words = "trial restore requested\(isDryRun ? " (dry run)" : "")"
            try session.console.show(record, as: output, or: "etcdcluster/\(cluster): \(words)")
            return .success
        }
        let result = try await follow(record, request, query, connection, session)
        switch output {
        case .name: try session.console.print(record.reference)
        case .json, .yaml: try session.console.write(output.text(of: result.encoded))
        case .table, .wide:
            for line in DrillFigures(result, of: cluster).lines(session.console.paint) {
                try session.console.print(line)
            }
        }
        switch result.verdict {
        case .passed: return .success
        case .failed: throw CommandFailure("the trial restore of etcdcluster/\(cluster) failed: \(result.message)")
        case .unknown:
            throw CommandFailure("the trial restore of etcdcluster/\(cluster) could not run: \(result.message)")
        }
    }

    /// Requests the trial restore, if the cluster has a good backup.
    private func ask(_ request: String, _ query: RecordQuery, _ connection: Connection) async throws -> Value {
        guard try await connection.client.find(query) != nil else {
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(connection.namespace); see "
                    + connection.command("get ec"))
        }
        let backups: [EtcdBackup] = try await connection.client.records(
            RecordQuery(EtcdBackup.kind, namespace: connection.namespace))
        return try await connection.client.change(query, dryRun: isDryRun) { (record: inout EtcdCluster) in
            let isGood = { (backup: EtcdBackup) in
                backup.spec.clusterRef.name == record.metadata.name && backup.status.phase == .succeeded
                    && backup.status.incarnation == record.acceptedIncarnation
            }
            guard !record.isDrill, backups.contains(where: isGood) else {
                throw CommandFailure(
                    "etcdcluster/\(cluster) has no good backup to restore; run "
                        + "\(connection.command("backup \(cluster)")) first")
            }
            record.metadata.annotations[EtcdCluster.drillKey] = request
        }
    }

    private func follow(
        _ record: Value, _ request: String, _ query: RecordQuery, _ connection: Connection, _ session: Session
    ) async throws -> DrillResult {
        // A request is a time. One trial restore answers all requests that were made before it began.
        let answer = { (drill: ClusterDrillStatus?) in drill?.history.last { $0.request >= request } }
        var progress = RestoreProgressLine(console: session.console)
        let finished = try await FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: timeout,
            late: { seen in
                "the trial restore of etcdcluster/\(cluster) is not finished after \(timeout.goText) (\(seen)). "
                    + "It continues: see \(connection.command("describe ec \(cluster)"))"
            }, gone: "etcdcluster/\(cluster) was deleted before the trial restore was finished"
        ).follow(after: record) { latest, seen in
            guard let drill = latest.status.drill else { return false }
            if let running = drill.running {
                seen.replace(with: running.message)
                try progress.show(running)
            }
            guard let answer = answer(drill), answer.request != drill.running?.request else { return false }
            try progress.finish()
            return true
        }
        guard let result = answer(finished.record.status.drill) else {
            throw CommandFailure("the trial restore of etcdcluster/\(cluster) has no result; run the command again")
        }
        return result
    }
}

/// The result of a trial restore as text.
struct DrillFigures {
    private let rows: [(String, String?)]

    init(_ result: DrillResult, of cluster: String) {
        let order = ["Fetching", "Restoring", "Starting", "Proving"]
        let phases = order.compactMap { name in result.phases[name].map { "\(name.lowercased()) \($0.readableText)" } }
        rows = [
            ("Cluster", cluster), ("Backup", result.backup), ("Verdict", result.verdict.rawValue),
            ("Recovery", result.recoveryTime.map { time in ([time.readableText] + phases).joined(separator: ", ") }),
            ("Revision", result.revision.map { String($0) }), ("Keys", result.keys.map { String($0) }),
            ("Leases", result.leases.map { String($0) }), ("HashKV", result.hashKV.map { String($0) }),
            ("Size", result.size?.rounded), ("etcd", result.version), ("Message", result.message),
        ]
    }

    func lines(_ paint: Paint) -> [String] { paint.figures(rows, width: 10) }
}
