import Model

/// `lodestone host list`: shows the machines that run members.
struct HostListCommand: Command {
    var list: ListOptions = ListOptions()

    static let name = "host list"
    static let summary = "List the machines that run members"
    static let discussion = """
        The machine "local" is the controller's own. "lodestone describe eh NAME" shows the events of a machine, and
        "lodestone get eh" the same list.
        """
    static let options: [CommandOption<HostListCommand>] =
        ListOptions.withoutNamespaces.map { $0.within(\.list) }
    static let examples = [
        CommandExample("lodestone host list", "List all machines with their free disk space and memory.")
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode { try await list.show(EtcdHost.kind, in: session) }
}
