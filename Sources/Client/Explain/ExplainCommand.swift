import Model

/// `lodestone explain`: shows the documentation of kinds and their fields.
struct ExplainCommand: Command {
    var field = ""
    var isRecursive = false

    static let name = "explain"
    static let summary = "Show the documentation of kinds and their fields"
    static let discussion = """
        Give a kind by its name, plural or short name. To select a field, add its path with dots. The command needs no
        controller.
        """
    static let operands: [Operand<ExplainCommand>] = [
        Operand("KIND[.FIELD...]", \.field, completing: .fields, "Kind or field: \"ec\" or \"ec.spec.restore\"")
    ]
    static let options: [CommandOption<ExplainCommand>] = [
        CommandOption(
            "recursive", short: "R", \.isRecursive,
            "List the names and types of all fields at every level, without text")
    ]
    static let examples = [
        CommandExample("lodestone explain ec.spec", "Show the fields of a cluster's spec."),
        CommandExample("lodestone explain eb --recursive", "List all fields of a backup."),
    ]

    func run(in session: Session) async throws -> ExitCode {
        let explanation = try Explanation(field)
        session.result?.add(explanation.document(recursive: isRecursive))
        for line in explanation.lines(session.console.paint, recursive: isRecursive) {
            try session.console.print(line)
        }
        return .success
    }
}
