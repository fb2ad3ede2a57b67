import Model

/// `lodestone notifier unsilence`: ends the silences of a notifier.
struct NotifierUnsilenceCommand: Command {
    var notifier = ""
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "notifier unsilence"
    static let summary = "End the silences of a notifier"
    static let discussion = """
        Open problems are sent at once. Silences that recur stay; "lodestone edit en" changes them.
        """
    static let operands: [Operand<NotifierUnsilenceCommand>] = [
        Operand("NOTIFIER", \.notifier, completing: .records(EtcdNotifier.kind), "Name of the EtcdNotifier")
    ]
    static let options: [CommandOption<NotifierUnsilenceCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone notifier unsilence on-call", "Send messages to \"on-call\" again.")
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let query = RecordQuery(EtcdNotifier.kind, namespace: nil, name: notifier)
        let record = try await client.change(query, dryRun: isDryRun) { (notifier: inout EtcdNotifier) in
            notifier.spec.silences.removeAll { $0.until != nil }
        }
        try session.console.print("\(record.reference) sends messages again\(isDryRun ? " (dry run)" : "")")
        return .success
    }
}
