/// A wrong command line, with the command whose help explains the right one.
public struct UsageError: Error, Sendable, Equatable, CustomStringConvertible {
    public let message: String
    /// The command whose help to show; empty for the help of the program.
    public let command: String

    public init(_ message: String, command: String = "") {
        self.message = message
        self.command = command
    }

    /// Returns the sentence that names the help.
    func advice(_ program: ProgramName) -> String {
        "See \"\(program.invocation) \(command.isEmpty ? "" : command + " ")--help\"."
    }

    /// The message, followed by the sentence that names the help.
    public var description: String { "\(message)\n\(advice(.lodestone))" }
}
