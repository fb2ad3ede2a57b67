import Model

/// `lodestone migrate list`: lists migrations.
struct MigrateListCommand: Command {
    var list: ListOptions = ListOptions()

    static let name: String = "migrate list"
    static let summary: String = "List migrations with their progress"
    static let options: [CommandOption<MigrateListCommand>] = ListOptions.options.map { $0.within(\.list) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone migrate list -A", "List the migrations of all namespaces.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode { try await list.show(EtcdMigration.kind, in: session) }
}
