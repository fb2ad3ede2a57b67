import Model

/// `lodestone budget set`: changes the limits of the budget of disruption.
struct BudgetSetCommand: Command {
    /// A number of members, or no limit.
    struct Limit: OptionValue {
        let count: Int?

        init?(argument: String) {
            count = Int(argument)
            guard count.map({ $0 >= 0 }) ?? (argument == "unlimited") else { return nil }
        }

        static let expectation: String = "a number of members, such as 2, or \"unlimited\""
        static let placeholder: String = "N|unlimited"
        var argument: String { count.map { String($0) } ?? "unlimited" }
    }

    var perHost: Limit?
    var perZone: Limit?
    var total: Limit?
    var stuckAfter: Duration?
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "budget set"
    static let summary: String = "Limit how many members rollouts, drains and maintenance disrupt at once"
    static let discussion: String = """
        The command creates or changes the EtcdDisruptionBudget "default"; only administrators may. Limits that you do
        not name stay, and without a budget there is none. Work that has begun on a member continues under a lower limit.

        A member counts while it gets new settings or another etcd version, while spec.maintenance defragments it, and
        while it moves. A move counts on both machines and in both zones. Members of imported clusters count only in
        the total. A cluster that is paused, or whose change waits for a person, gives its turn back.

        This work neither waits nor counts: repairs, recoveries, the return of a member to its former settings, freeing
        space after NOSPACE, a higher quota for a database that is 70 % full, more memory after a kill for memory, new
        certificate authorities, changes of spec.size, learners, "lodestone restart" and "lodestone defrag".
        """
    static let options: [CommandOption<BudgetSetCommand>] =
        [
            CommandOption("per-host", \.perHost, "Members at once on each machine"),
            CommandOption("per-zone", \.perZone, "Members at once in each zone"),
            CommandOption("total", \.total, "Members at once in the fleet; 0 holds all planned work"),
            CommandOption(
                "stuck-after", \.stuckAfter,
                "Time after which the work on one member is the finding DisruptionStuck, if others wait; 30m at first"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone budget set --per-host 1 --per-zone 5", "Disrupt one member of a machine, and five of a zone."),
        CommandExample("lodestone budget set --total 0", "Hold all planned work, for example during an incident."),
        CommandExample("lodestone budget set --total unlimited", "Remove the limit of the fleet."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        guard perHost == nil, perZone == nil, total == nil, stuckAfter == nil else { return nil }
        return "give \"--per-host\", \"--per-zone\", \"--total\" or \"--stuck-after\""
    }

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        var record: Value
        do {
            var budget = EtcdDisruptionBudget(DisruptionLimits())
            change(&budget)
            record = try await client.create(
                budget.document, RecordQuery(EtcdDisruptionBudget.kind, namespace: nil), dryRun: isDryRun)
        } catch let error as APIError where error.isAlreadyExists {
            record = try await client.change(BudgetCommand.query, dryRun: isDryRun, change)
        }
        let limits = try EtcdDisruptionBudget(answer: record).spec
        try session.console.print(
            "\(record.reference): \(BudgetOverview.text(of: limits))\(isDryRun ? " (dry run)" : "")")
        return .success
    }

    private func change(_ budget: inout EtcdDisruptionBudget) {
        if let perHost { budget.spec.perHost = perHost.count }
        if let perZone { budget.spec.perZone = perZone.count }
        if let total { budget.spec.total = total.count }
        if let stuckAfter { budget.spec.stuckAfter = stuckAfter }
    }
}
