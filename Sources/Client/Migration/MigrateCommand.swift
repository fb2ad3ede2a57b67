import Manifests
import Model

/// `lodestone migrate`: moves the data of a cluster to another cluster.
struct MigrateCommand: Command {
    var source = ""
    var destination = ""
    var name: String?
    var method = MigrationMethod.exact
    var version: String?
    var size: Int?
    var pool: String?
    var without: String?
    var select: String?
    var conflictPolicy = MigrationConflictPolicy.refuse
    var padRevisions = false
    var automatic = false
    var standby = false
    var freeze: MigrationFreeze?
    var releaseSource = false
    var wayBack: Bool = false
    var acceptance: RiskAcceptance = RiskAcceptance()
    var dryRun = false
    var waits = true
    var timeout = Duration.seconds(86400)
    var connection = ConnectionOptions()

    static let name = "migrate"
    static let summary = "Move the data of a live cluster to another cluster"
    static let discussion = """
        The command creates an EtcdMigration and shows its progress. First the controller copies the data and verifies
        that both clusters have the same data. Then the migration waits for "lodestone migrate approve"; with
        --automatic it continues without approval. The controller verifies both clusters again, freezes the source,
        copies and verifies the last changes, and opens the destination for clients.

        What the move cannot make safe is a risk, such as locks without a gateway. The cut-over waits until each risk is
        gone or accepted with --accept. Afterwards the source is retired: it is frozen, and stopped if it is Local.

        Method Exact creates the destination with the revisions, versions, leases and users of the source, so watches
        and resource versions stay valid. Method Copy writes into a cluster that is already in use; with --etcd-version
        or --size it creates a missing destination, also with an older version of etcd.

        Clients of a gateway keep their address. The gateway lets their writes wait during the cut-over, and then sends
        them to the destination. With method Copy it needs --pad-revisions, and watches end as compacted. With --select
        it stays at the source. Connect all other clients to the destination yourself.

        A new destination inherits the settings of the source: TLS with the same authority, users, quota, flags,
        placement, backups and labels. --without leaves settings out.

        The migration continues if you interrupt the command: "lodestone migrate watch" shows it again, and
        "lodestone migrate cancel" cancels it. Without a rollback or --way-back, the migration writes nothing to the
        source, except the alarm that freezes it.
        """
    static let operands: [Operand<MigrateCommand>] = [
        Operand("SOURCE", \.source, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster to copy from"),
        Operand(
            "DESTINATION", \.destination, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster to copy to"),
    ]
    static let options: [CommandOption<MigrateCommand>] =
        [
            CommandOption(
                "name", \.name, placeholder: "NAME", "Name of the EtcdMigration; SOURCE-to-DESTINATION if not given"),
            CommandOption("method", \.method, "Method of the migration"),
            CommandOption(
                "etcd-version", \.version, placeholder: "VERSION",
                "Version of etcd for a new destination; the version of the source if not given"),
            CommandOption(
                "size", \.size, placeholder: "NUMBER",
                "Number of members of a new destination; the size of the source if not given"),
            CommandOption(
                "pool", \.pool, placeholder: "NAME", completing: .records(EtcdHostPool.kind),
                "Pool in which a new destination runs as Pods; the placement of the source if not given"),
            CommandOption(
                "without", \.without, placeholder: "FIELD,...",
                "Fields of the source's spec that a new destination does not inherit, such as args.NAME; with tls or backup, it has none"
            ),
            CommandOption(
                "select", \.select, placeholder: "PREFIX[=TO],...",
                "Move only keys with these prefixes; TO replaces the prefix (methods Copy and V2ToV3)"),
            CommandOption("conflict-policy", \.conflictPolicy, "What to do with keys that the destination already has"),
            CommandOption(
                "pad-revisions", \.padRevisions,
                "Raise the revision of the destination to that of the source (method Copy)"),
            CommandOption("automatic", \.automatic, "Cut over without approval as soon as the destination is ready"),
            CommandOption("standby", \.standby, "Never cut over; the destination follows the source until a failover"),
            CommandOption(
                "freeze", \.freeze,
                "How to stop writes during the cut-over; with None you stop all clients yourself; Alarm if not given, "
                    + "or Gateway for a source with users and a gateway"),
            CommandOption("release-source", \.releaseSource, "Let the source take writes again after the cut-over"),
            CommandOption(
                "way-back", \.wayBack,
                "Let the source follow the destination after the cut-over, so that a rollback begins at once"),
            RiskAcceptance.option.within(\.acceptance),
            CommandOption(
                "dry-run", \.dryRun, "Check the record on the controller and print it as YAML, but change nothing"),
            CommandOption(
                "wait", \.waits,
                "Show the progress until the migration is ready or finished; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "lodestone migrate orders orders2 --etcd-version 3.5.30", "Move a cluster to a newer version of etcd."),
        CommandExample("lodestone migrate orders orders2 --automatic", "Move a cluster and cut over without approval."),
        CommandExample(
            "lodestone migrate orders orders2 --way-back", "Move a cluster, and keep the old one up to date."),
        CommandExample(
            "lodestone migrate k8s events --method Copy --select /registry/events/",
            "Copy the keys with one prefix into a cluster that is already in use."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? {
        if automatic, standby { return "\"--automatic\" and \"--standby\" cannot be used together" }
        if wayBack, method != .exact { return "\"--way-back\" needs \"--method Exact\"" }
        if wayBack, releaseSource { return "\"--way-back\" and \"--release-source\" cannot be used together" }
        if method != .copy, method != .v2ToV3, select != nil {
            return "\"--select\" needs \"--method Copy\" or \"--method V2ToV3\""
        }
        if let rule = (select ?? "").split(separator: ",").first(where: { $0.hasSuffix("=") }) {
            return
                "\"--select \(shell: rule)\" has no prefix after \"=\"; name one, such as \"\(rule)/new/\", or remove \"=\" to "
                + "keep the prefix"
        }
        return acceptance.complaint
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        var record = self.record(connection)
        if freeze == nil, record.spec.movesGateways,
            try await MigrationFreeze.withUsers(for: record.spec, connection) == .gateway
        {
            record.spec.cutover.freeze = .gateway
        }
        var document = record.document
        document["status"] = nil
        if dryRun {
            _ = try await connection.client.create(
                document, RecordQuery(EtcdMigration.kind, namespace: connection.namespace), dryRun: true)
            try session.console.write(OutputFormat.yaml.text(of: document))
            try session.console.note(
                "the controller looks for renewed leases and v2 keys once the migration runs; before the cut-over, see "
                    + connection.command("migrate approve \(record.metadata.name) --dry-run"))
            return .success
        }
        let created = try await connection.client.create(
            document, RecordQuery(EtcdMigration.kind, namespace: connection.namespace))
        guard waits else {
            try session.console.print("etcdmigration/\(record.metadata.name) created")
            return .success
        }
        return try await MigrationFollower(name: record.metadata.name, limit: timeout).follow(
            created, until: automatic ? .moved : .ready, connection, session)
    }

    private func record(_ connection: Connection) -> EtcdMigration {
        var record = EtcdMigration()
        record.metadata = ObjectMeta(name: name ?? "\(source)-to-\(destination)")
        record.metadata.namespace = connection.namespace
        record.spec.sourceRef = LocalReference(name: source)
        record.spec.destinationRef = LocalReference(name: destination)
        record.spec.method = method
        record.spec.conflictPolicy = conflictPolicy
        record.spec.padRevisions = padRevisions
        record.spec.wayBack = wayBack
        record.spec.cutover.mode = standby ? .never : automatic ? .automatic : .manual
        record.spec.cutover.freeze = freeze
        // If only selected keys move, the clients of all other keys still write to the source.
        record.spec.cutover.source = releaseSource || method == .v2ToV3 || select != nil ? .released : .frozen
        if version != nil || size != nil || pool != nil || without != nil {
            var destination = MigrationDestination()
            destination.version = version
            (destination.size, destination.pool) = (size, pool)
            destination.without = without.fieldNames
            record.spec.destination = destination
        }
        record.spec.selection = (select ?? "").split(separator: ",").map { text in
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            var selection = MigrationSelection()
            selection.prefix = parts[0]
            selection.rewriteTo = parts.count == 2 ? parts[1] : nil
            return selection
        }
        acceptance.add(to: &record.spec)
        record.applyDefaults()
        return record
    }
}
