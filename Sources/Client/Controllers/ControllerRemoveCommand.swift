import Model
import Transport

/// `lodestone controller remove`: stops reporting a controller that is lost permanently.
struct ControllerRemoveCommand: Command {
    var controller: String = ""
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "controller remove"
    static let summary: String = "Remove a missing controller from the list"
    static let discussion: String = """
        The finding about the controller ends. A controller that runs cannot be removed; one that starts again is listed
        again. The command revokes nothing: the keys in the controller's data directory stay valid.
        """
    static let operands: [Operand<ControllerRemoveCommand>] = [Operand("NAME", \.controller, "Name of the controller")]
    static let options: [CommandOption<ControllerRemoveCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Check that the controller is missing, but do not remove it")]
        + ConnectionOptions.options.map {
            $0.within(\.connection)
        }
    static let examples: [CommandExample] = [
        CommandExample("lodestone controller remove m3", "Remove the controller of a machine that was given up.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        if isDryRun {
            try await requireMissing(client)
        } else {
            _ = try await client.json("DELETE", "/controllers/\(PercentEncoding.encode(controller))")
        }
        session.result?.add(["name": .string(controller)])
        try session.console.print("controller \(controller) removed\(isDryRun ? " (dry run)" : "")")
        return .success
    }

    /// The route of the removal has no dry run, and would ignore the parameter.
    private func requireMissing(_ client: APIClient) async throws {
        let all: [Value] = try await client.json("GET", "/controllers")["controllers"]?.array ?? []
        guard let found = all.first(where: { $0["name"]?.string == controller }) else {
            throw CommandFailure("controller \"\(controller)\" not found; \"lodestone controller list\" shows all")
        }
        guard found["role"]?.string == ControllerState.Part.missing.rawValue else {
            throw CommandFailure("controller \"\(controller)\" runs; stop it first")
        }
    }
}
