import Model

/// `lodestone host uncordon`: lets a machine get members again.
struct HostUncordonCommand: Command {
    var host = ""
    var isDryRun: Bool = false
    var connection = ConnectionOptions()

    static let name = "host uncordon"
    static let summary = "Let a machine get members again, after cordon or drain"
    static let discussion = """
        Clusters whose members share a machine then move one to this machine.

        A member that returns to a machine gets the client port that its cluster had there, if the port is free. So you
        can drain and uncordon all machines in turn, and clients keep their endpoints.
        """
    static let operands: [Operand<HostUncordonCommand>] = [
        Operand("HOST", \.host, completing: .records(EtcdHost.kind), "Name of the machine")
    ]
    static let options: [CommandOption<HostUncordonCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Let the controller check the change; nothing is stored")]
        + ConnectionOptions.options.map {
            $0.within(\.connection)
        }
    static let examples = [CommandExample("lodestone host uncordon rack2", "Use \"rack2\" for members again.")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let query = RecordQuery(EtcdHost.kind, namespace: nil, name: host)
        let record = try await client.change(query, dryRun: isDryRun) { (host: inout EtcdHost) in
            (host.spec.unschedulable, host.spec.drained) = (false, false)
        }
        try session.console.print("\(record.reference) uncordoned\(isDryRun ? " (dry run)" : "")")
        return .success
    }
}
