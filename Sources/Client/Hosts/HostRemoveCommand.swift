import Model

/// `lodestone host remove`: ends the use of a machine.
struct HostRemoveCommand: Command {
    var name = ""
    var isForced = false
    var isDryRun = false
    var connection = ConnectionOptions()

    static let name = "host remove"
    static let summary = "Remove a machine"
    static let discussion = """
        The controller deletes the record and does not accept the certificate of the machine any more. Move its members to
        other machines first: "lodestone host drain". To use the machine again, invite it again.
        """
    static let operands: [Operand<HostRemoveCommand>] = [
        Operand("NAME", \.name, completing: .records(EtcdHost.kind), "Name of the machine")
    ]
    static let options: [CommandOption<HostRemoveCommand>] =
        [
            CommandOption("force", \.isForced, "Remove a lost machine although members were on it"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the request; nothing is removed"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [CommandExample("lodestone host remove rack2", "Remove a machine without members.")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let query = RecordQuery(EtcdHost.kind, namespace: nil, name: name)
        let host = try EtcdHost(answer: try await client.get(query))
        guard !host.spec.url.isEmpty else {
            throw CommandFailure("\"\(name)\" is the machine of the controller, which cannot be removed")
        }
        guard host.status.members == 0 || isForced else {
            throw CommandFailure(
                "the machine \"\(name)\" still has members (\(host.status.members)); move them to other machines with "
                    + "\"lodestone host drain \(shell: name)\", or use --force if the machine is lost")
        }
        if isForced, !isDryRun {
            // The controller gives up a machine that does not answer only if its members may leave it.
            _ = try await client.warning { _ in }.change(query) { (host: inout EtcdHost) in host.spec.drained = true }
        }
        _ = try await client.delete(query, dryRun: isDryRun, uid: host.metadata.uid)
        try session.console.print("\(host.document.reference) removed\(isDryRun ? " (dry run)" : "")")
        return .success
    }
}
