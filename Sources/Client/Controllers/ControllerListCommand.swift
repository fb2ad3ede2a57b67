import Model

/// `lodestone controller list`: shows the controllers that share the records.
struct ControllerListCommand: Command {
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "controller list"
    static let summary: String = "List the controllers, and show which one leads"
    static let discussion: String = """
        A controller that has run before and does not run now is Missing, until it returns or you remove it with
        "lodestone controller remove". A controller with a problem leads only if no other one can do better.
        """
    static let options: [CommandOption<ControllerListCommand>] =
        [CommandOption("output", short: "o", \.output, "Output format")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone controller list", "List all controllers with their roles and versions.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let document = try await connection.connect(in: session).client.json("GET", "/controllers")
        var decoding = Decoding.ignoringUnknownFields
        let controllers = (document["controllers"]?.array ?? []).compactMap { ControllerState.decode($0, &decoding) }
        switch output {
        case .json, .yaml: try session.console.write(output.text(of: document))
        case .name: for controller in controllers { try session.console.print(controller.name.inert) }
        case .table, .wide:
            var table = TextTable(["NAME", "ROLE", "URL", "VERSION", "PROBLEM"])
            for controller in controllers {
                let problem = controller.missingSince.map { "missing for \((session.now() - $0).ageText)" }
                let cells = [
                    controller.name, controller.role.rawValue, controller.url, controller.version,
                    problem ?? controller.message,
                ]
                table.add(cells.map { .init($0.isEmpty ? "-" : $0.inert) })
            }
            for line in table.lines(session.console.paint) { try session.console.print(line) }
        }
        return .success
    }
}
