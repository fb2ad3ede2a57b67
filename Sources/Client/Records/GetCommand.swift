import Manifests
import Model

/// `lodestone get`: shows records.
struct GetCommand: Command {
    var targets: [String] = []
    var output = OutputFormat.table
    var layout: TableOptions = TableOptions()
    var selection = SelectionOptions()
    var follows = false
    var showsManagedFields = false
    var connection = ConnectionOptions()

    static let name = "get"
    static let summary = "Show records as a table, JSON or YAML"
    static let discussion = """
        A kind can be given by its singular, plural or short name: ec (etcdclusters), ei (etcdinspections), eb
        (etcdbackups), em (etcdmigrations), eg (etcdgateways), etp (etcdtrafficpolicies), er (etcdrollouts), ns
        (namespaces), secrets, ev (events). "all" means clusters, inspections, backups, migrations, gateways, traffic
        policies and rollouts. A kind needs no "etcd" before it: clusters, backups, hosts. A word that is no kind is the
        name of a cluster.
        """
    static let operands: [Operand<GetCommand>] = [
        Operand(
            "KIND[/NAME] [NAME]", \.targets, required: true, completing: .targets,
            "Records to show: \"ec\", \"ec orders\" or \"ec/orders\"")
    ]
    static let options: [CommandOption<GetCommand>] =
        [
            CommandOption("output", short: "o", \.output, "Output format"),
            CommandOption("watch", short: "w", \.follows, "Continue with every change until interrupted"),
            CommandOption(
                "show-managed-fields", \.showsManagedFields, "Show the owner of each field in JSON and YAML"),
        ] + TableOptions.options.map { $0.within(\GetCommand.layout) }
        + SelectionOptions.options.map { $0.within(\GetCommand.selection) }
        + ConnectionOptions.options.map { $0.within(\GetCommand.connection) }
    static let examples = [
        CommandExample("lodestone get clusters", "List the clusters of the namespace."),
        CommandExample("lodestone get ec/orders -o jsonpath='{.status.phase}'", "Print one field."),
        CommandExample("lodestone get eb -A -o wide", "List the backups of all namespaces with their locations."),
        CommandExample("lodestone get ec orders -o yaml", "Show the complete record of a cluster."),
        CommandExample("lodestone get ei -w", "List the inspections, then print a line for every new result."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let targets = try await RecordTargets.read(targets, command: Self.name, asking: self.connection, in: session)
        if follows, targets.targets.count > 1 {
            throw UsageError("--watch follows one kind or one record", command: Self.name)
        }
        let connection = try await connection.connect(in: session)
        try selection.warnOfUnused(for: targets, in: connection.namespace, session)
        var queries = targets.targets.map { selection.query($0, in: connection) }
        // A role without rights for these kinds still gets the other kinds of a category.
        for query in queries where [["all"], ["etcd"]].contains(self.targets) {
            guard [EtcdGateway.kind, EtcdTrafficPolicy.kind].contains(query.kind) else { continue }
            do {
                _ = try await connection.client.list(query)
            } catch let error as APIError where error.isForbidden {
                queries.removeAll { $0 == query }
            }
        }
        let printer = RecordPrinter(
            console: session.console, client: connection.client, format: output,
            showsNamespace: selection.isEverywhere, showsManagedFields: showsManagedFields, layout: layout)
        let query = queries[0]
        if output == .table || output == .wide {
            let table = try await printer.printTables(queries)
            if follows { try await printer.followRows(query, after: table) }
        } else {
            let revision = try await printer.printDocuments(queries)
            if follows { try await printer.followDocuments(query, from: revision) }
        }
        return .success
    }
}

struct SelectionOptions: Sendable {
    /// Whether to select records of all namespaces.
    var isEverywhere = false
    /// A label selector in the syntax of Kubernetes.
    var labels: String?

    static let options: [CommandOption<SelectionOptions>] = [
        CommandOption("all-namespaces", short: "A", \.isEverywhere, "Select records of all namespaces"),
        CommandOption(
            "selector", short: "l", \.labels, placeholder: "LABELS",
            "Select only records with these labels, such as team=a"
        ).orEmpty,
    ]

    /// Warns of the options that have no effect on records with a name.
    ///
    /// - Parameters:
    ///   - targets: The records.
    ///   - namespace: The namespace in which the names are looked up.
    ///   - session: The session.
    ///   - isWatch: Whether the request is a watch, which selects by name and labels.
    /// - Throws: an error if standard error is closed.
    func warnOfUnused(
        for targets: RecordTargets, in namespace: String, _ session: Session, isWatch: Bool = false
    ) throws {
        guard let target = targets.targets.first, let name = target.name else { return }
        let record = "\(target.kind.kind.singular)/\(name)"
        if isEverywhere, target.kind.kind.isNamespaced {
            try session.warnOnce(
                "-A has no effect on \(record), which is read from namespace \(namespace); choose another one with -n")
        }
        if let labels, !labels.isEmpty, !isWatch {
            try session.warnOnce("-l \(labels) has no effect on \(record), because the name selects it")
        }
    }

    /// Returns the query for one argument of the command.
    func query(_ target: RecordTargets.Target, in connection: Connection) -> RecordQuery {
        // A name is unique only within a namespace.
        let namespace = isEverywhere && target.name == nil ? nil : connection.namespace
        var query = RecordQuery(target.kind.kind, namespace: namespace, name: target.name)
        query.labelSelector = target.name == nil ? labels : nil
        return query
    }
}
