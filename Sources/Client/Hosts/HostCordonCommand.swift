import Model

/// `lodestone host cordon`: keeps new members away from a machine.
struct HostCordonCommand: Command {
    var host = ""
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "host cordon"
    static let summary = "Keep new members away from a machine"
    static let discussion = """
        Members that run on the machine stay there. "lodestone host drain" also moves them to other machines.
        """
    static let operands: [Operand<HostCordonCommand>] = [
        Operand("HOST", \.host, completing: .records(EtcdHost.kind), "Name of the machine")
    ]
    static let options: [CommandOption<HostCordonCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [CommandExample("lodestone host cordon rack2", "Place no new members on \"rack2\".")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let query = RecordQuery(EtcdHost.kind, namespace: nil, name: host)
        let record = try await client.change(query, dryRun: isDryRun) { (host: inout EtcdHost) in
            host.spec.unschedulable = true
        }
        try session.console.print("\(record.reference) cordoned\(isDryRun ? " (dry run)" : "")")
        return .success
    }
}
