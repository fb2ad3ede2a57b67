import Model

/// The options of the commands that list the records of one kind, as `lodestone get` does.
struct ListOptions: Sendable {
    var output: OutputFormat = .table
    var layout: TableOptions = TableOptions()
    var selection: SelectionOptions = SelectionOptions()
    var connection: ConnectionOptions = ConnectionOptions()

    static let options: [CommandOption<ListOptions>] =
        own + TableOptions.options.map { $0.within(\ListOptions.layout) }
        + SelectionOptions.options.map { $0.within(\ListOptions.selection) }
        + ConnectionOptions.options.map { $0.within(\ListOptions.connection) }

    /// The options for a kind without namespaces.
    static let withoutNamespaces: [CommandOption<ListOptions>] = options.filter { $0.name != "all-namespaces" }

    private static let own: [CommandOption<ListOptions>] = [
        CommandOption("output", short: "o", \.output, "Output format")
    ]

    func query(_ kind: Kind, in connection: Connection) -> RecordQuery {
        var query = RecordQuery(kind, namespace: selection.isEverywhere ? nil : connection.namespace)
        query.labelSelector = selection.labels
        return query
    }

    /// Prints the selected records; with `uids` only those.
    func show(_ kind: Kind, only uids: Set<String>? = nil, in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let printer = RecordPrinter(
            console: session.console, client: connection.client, format: output,
            showsNamespace: selection.isEverywhere, layout: layout, uids: uids)
        if output == .table || output == .wide {
            _ = try await printer.printTables([query(kind, in: connection)])
        } else {
            _ = try await printer.printDocuments([query(kind, in: connection)])
        }
        return .success
    }
}
