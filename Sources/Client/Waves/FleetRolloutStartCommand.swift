import Manifests
import Model

/// `lodestone rollout start`: changes many clusters in waves.
struct FleetRolloutStartCommand: Command {
    var name: String?
    var own: FleetRolloutOptions = FleetRolloutOptions()
    var file: String?
    var isDryRun: Bool = false
    var waits: Bool = false
    var timeout: Duration = .seconds(86400)
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "rollout start"
    static let summary: String = "Change the etcd version or the spec of many clusters, in waves"
    static let discussion: String = """
        The command creates an EtcdRollout. The controller selects the clusters once, and changes them with your rights,
        wave by wave. After a wave, it observes the changed clusters for the soak time. It stops if a change fails, if a
        member ends, or if a changed cluster gets a new finding, slower reads, failed requests, far fewer writes or a
        failed backup. If a user edits the same fields of a cluster meanwhile, that edit stays.

        A rollout that upgrades a cluster skips those with a newer version. To downgrade, select only newer clusters.
        A manifest downgrades only with spec.change.downgrade.

        A percentage includes the earlier waves, and counts the clusters that no wave by label takes. The least important
        clusters come first: by the number in the label lodestone.dev/importance, then by members and database size. For
        rules that differ from wave to wave, use a manifest; see "lodestone explain er.spec".

        With --dry-run, the command shows each cluster's wave, path and obstacle, and changes nothing. Its exit code is
        3 if a cluster could not begin now. A rollout waits for such a cluster until you skip it.
        """
    static let operands: [Operand<FleetRolloutStartCommand>] = [
        Operand("ROLLOUT", \.name, "Name of the new EtcdRollout; not with --filename")
    ]
    static let options: [CommandOption<FleetRolloutStartCommand>] =
        FleetRolloutOptions.options.map { $0.within(\.own) } + [
            CommandOption(
                "filename", short: "f", \.file, placeholder: "FILE",
                "Manifest of one EtcdRollout instead of the options above, or - for standard input"),
            CommandOption("dry-run", \.isDryRun, "Show the plan and every obstacle; nothing is changed"),
            CommandOption("wait", \.waits, "Show the progress until the rollout ends or stops"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
            CommandOption("output", short: "o", \.output, only: [.table, .json, .yaml], "Output format"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone rollout start to-3-5 --to 3.5.30 -A --dry-run", "Show what an upgrade of the fleet would do."),
        CommandExample(
            "lodestone rollout start to-3-5 --to 3.5.30 --waves env=test,25%,100% --soak 1h --approval",
            "Upgrade the test clusters first, and wait for an approval before each further wave."),
        CommandExample(
            "lodestone rollout start checks -l team=a --patch '{\"args\": {\"experimental-corrupt-check-time\": \"1h\"}}'",
            "Turn on etcd's corruption check in the clusters of a team."),
    ]
    static let exitCodes: [ExitCode] = [.findings, .unreachable, .timedOut]

    func complaint() -> String? {
        if isDryRun, waits { return "--dry-run starts nothing, so remove --wait" }
        if waits, output != .table { return "--wait shows the progress as text, so remove --output" }
        guard file == nil else {
            return name == nil && own == FleetRolloutOptions()
                ? nil : "with --filename, the manifest has the name and the spec"
        }
        if name == nil { return "name the rollout, such as \"lodestone rollout start to-3-5 --to 3.5.30\"" }
        if own.version == nil, own.patch == nil { return "name the change with --to VERSION or --patch JSON" }
        return own.window == nil && own.windowLength != nil ? "--window-length needs --window" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let spec = file == nil ? try own.spec(command: Self.name) : nil
        // The controller checks each cluster, which takes a while in a large fleet.
        let connection = try await connection.forBackups.connect(in: session)
        var rollout = EtcdRollout()
        if let spec {
            (rollout.metadata, rollout.spec) = (ObjectMeta(name: name ?? "", namespace: connection.namespace), spec)
        } else {
            rollout = try manifest(connection, session)
        }
        let query = RecordQuery(EtcdRollout.kind, namespace: rollout.metadata.namespace)
        var planned: Value = try await connection.client.create(rollout.document, query, dryRun: true)
        // The option asks for its version, also for a lower one. A manifest must say so itself.
        if spec != nil, case let skipped = try Self.newerClusters(in: planned), skipped > 0 {
            var downgrade: EtcdRollout = rollout
            downgrade.spec.change.downgrade = true
            let other: Value = try await connection.client.create(downgrade.document, query, dryRun: true)
            if try Self.newerClusters(in: other) < skipped {
                rollout = downgrade
                planned = other
            }
        }
        let text = FleetRolloutText(try EtcdRollout(answer: planned), paint: session.console.paint)
        if isDryRun, text.rollout.status.phase != .aborted {
            try session.console.show(planned, as: output, or: text.plan.joined(separator: "\n") + "\n")
        }
        try requireWork(text)
        let obstacles = text.obstacles.count
        let waiting =
            obstacles == 0 ? "" : "; \(obstacles) of \(text.rollout.status.counts.pending) could not begin now"
        guard !isDryRun else {
            try session.console.state("\(planned.reference): nothing was changed (dry run)\(waiting)", besides: output)
            return obstacles == 0 ? .success : .findings
        }
        for warning in text.warnings { try session.warnOnce(warning) }
        let record = try await connection.client.create(rollout.document, query)
        let metadata = try EtcdRollout(answer: record).metadata
        let follow = waits ? "" : "; to follow it, run \(metadata.command("rollout status \(metadata.name) --wait"))"
        try session.console.show(
            record, as: output, or: "\(record.reference) created: \(text.rollout.status.counts.text)\(waiting)\(follow)"
        )
        guard waits else { return .success }
        var target = FleetRolloutTarget(name: metadata.name, connection: self.connection)
        target.connection.namespace = metadata.namespace
        let (latest, there) = try await target.read(in: session)
        try await target.follow(latest, there, for: timeout, in: session)
        return .success
    }

    /// The number of clusters that a planned rollout skips for their newer etcd.
    private static func newerClusters(in planned: Value) throws -> Int {
        try EtcdRollout(answer: planned).status.clusters.count { $0.reason == "Newer" }
    }

    private func manifest(_ connection: Connection, _ session: Session) throws -> EtcdRollout {
        let sources = try ManifestFiles.read([file ?? "-"], recursive: false, in: session)
        let manifests = try ApplyCommand.records(in: sources, self.connection, connection.namespace, session)
        guard manifests.count == 1, let document = manifests.first?.normalised,
            document["kind"]?.string == EtcdRollout.kind.name
        else { throw CommandFailure("\(file ?? "-") must contain one EtcdRollout and nothing else") }
        let rollout: EtcdRollout = try EtcdRollout(document: document)
        guard !rollout.spec.isStanding else {
            throw CommandFailure(
                "\(file ?? "-") has no spec.change, so nothing can start; to give its waves to the changes of "
                    + "manifests, run \(connection.command("apply -f \(file ?? "-")"))")
        }
        return rollout
    }

    /// Refuses a rollout that could change no cluster.
    private func requireWork(_ text: FleetRolloutText) throws {
        let status = text.rollout.status
        if status.phase == .aborted { throw CommandFailure(status.message) }
        guard status.counts.total > 0 else {
            throw CommandFailure("no cluster that you may read is selected; see \"lodestone get ec -A\"")
        }
        let refused = text.obstacles.filter { $0.reason == "Refused" }
        guard !isDryRun, refused.count == status.counts.pending, status.counts.unchanged < status.counts.total,
            let first = refused.first ?? status.clusters.first(where: { !$0.message.isEmpty })
        else { return }
        throw CommandFailure(
            "no cluster can get this change, so nothing was created; \(first.name): \(first.message.printable). "
                + "To see all clusters, add --dry-run.")
    }
}
