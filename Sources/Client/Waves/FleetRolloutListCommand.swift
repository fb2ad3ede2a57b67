import Model

/// `lodestone rollout list`: lists rollouts.
struct FleetRolloutListCommand: Command {
    var list: ListOptions = ListOptions()

    static let name: String = "rollout list"
    static let summary: String = "List rollouts with their progress"
    static let options: [CommandOption<FleetRolloutListCommand>] = ListOptions.options.map { $0.within(\.list) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout list -A", "List the rollouts of all namespaces.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode { try await list.show(EtcdRollout.kind, in: session) }
}
