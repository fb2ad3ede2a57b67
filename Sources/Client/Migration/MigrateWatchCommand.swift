import Model

/// `lodestone migrate watch`: shows the progress of a migration.
struct MigrateWatchCommand: Command {
    var name = ""
    var timeout = Duration.seconds(86400)
    var connection = ConnectionOptions()

    static let name = "migrate watch"
    static let summary = "Show the progress of a migration until it is ready or finished"
    static let discussion = """
        The command shows each phase and, at the end, the figures. The migration continues if you interrupt the command.
        """
    static let operands: [Operand<MigrateWatchCommand>] = [
        Operand("MIGRATION", \.name, completing: .records(EtcdMigration.kind), "Name of the EtcdMigration")
    ]
    static let options: [CommandOption<MigrateWatchCommand>] =
        [
            CommandOption("timeout", \.timeout, "Maximum time to wait")
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone migrate watch orders-to-orders2", "Follow a running migration.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdMigration.kind, namespace: connection.namespace, name: name)
        guard let document = try await connection.client.find(query) else {
            throw CommandFailure(
                "there is no migration \"\(name)\" in namespace \(connection.namespace); see "
                    + connection.command("get em"))
        }
        session.result?.track(document, from: connection.client)
        return try await MigrationFollower(name: name, limit: timeout).follow(
            document, until: .ready, connection, session)
    }
}
