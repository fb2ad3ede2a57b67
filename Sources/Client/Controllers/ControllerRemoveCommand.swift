import Model
import Transport

/// `lodestone controller remove`: stops reporting a controller that is lost permanently.
struct ControllerRemoveCommand: Command {
    var controller: String = ""
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "controller remove"
    static let summary: String = "Remove a missing controller from the list"
    static let discussion: String = """
        The finding about the controller ends. A controller that runs cannot be removed; one that starts again is listed
        again. The command revokes nothing: the keys in the controller's data directory stay valid.
        """
    static let operands: [Operand<ControllerRemoveCommand>] = [Operand("NAME", \.controller, "Name of the controller")]
    static let options: [CommandOption<ControllerRemoveCommand>] = ConnectionOptions.options.map {
        $0.within(\.connection)
    }
    static let examples: [CommandExample] = [
        CommandExample("lodestone controller remove m3", "Remove the controller of a machine that was given up.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        _ = try await client.json("DELETE", "/controllers/\(PercentEncoding.encode(controller))")
        try session.console.print("controller \(controller) removed")
        return .success
    }
}
