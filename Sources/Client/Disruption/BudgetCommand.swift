import Model

/// `lodestone budget`: shows the budget of disruption and its use.
struct BudgetCommand: Command {
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "budget"
    static let summary: String = "Show the budget of disruption, its use, and the clusters that wait"
    static let discussion: String = """
        The budget limits how many members of all clusters are restarted with new settings, moved or defragmented by
        spec.maintenance at once. Clusters get their turns in the order of their requests. A cluster whose spec is
        edited during its turn asks again for the next member. "lodestone budget set" changes the limits.

        The command needs the right to list the clusters of all namespaces. "lodestone describe ec NAME" shows what one
        cluster waits for.
        """
    static let options: [CommandOption<BudgetCommand>] =
        [CommandOption("output", short: "o", \.output, only: [.table, .json, .yaml], "Output format")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone budget", "Show which members are disrupted now, and which wait.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    /// The request for the only budget.
    static let query: RecordQuery = RecordQuery(
        EtcdDisruptionBudget.kind, namespace: nil, name: EtcdDisruptionBudget.onlyName)

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        // A list fails on a controller without budgets; a single record would only be missing.
        let budgets: [EtcdDisruptionBudget] = try await client.records(
            RecordQuery(EtcdDisruptionBudget.kind, namespace: nil))
        let clusters: [EtcdCluster] = try await client.records(RecordQuery(EtcdCluster.kind, namespace: nil))
        let overview = BudgetOverview(budgets.first?.spec ?? DisruptionLimits(), clusters)
        guard output == .table else {
            try session.console.write(output.text(of: overview.document))
            return .success
        }
        for line in overview.lines(session.console.paint, at: session.now()) { try session.console.print(line) }
        return .success
    }
}
