/// A command of the executable.
///
/// Its stored properties hold the options. The declarations `operands` and `options` define how a user gives them, what
/// they mean and which default they have; help, completion and the manual page are generated from these declarations.
///
/// A command that changes something declares `--dry-run`. `Invocation` adds `--yes` and `-o` where a command lacks them,
/// and `CommandGroup` has its place in the help.
public protocol Command: Sendable {
    /// Creates the command with every option at its default.
    init()

    /// The words that select the command, separated by one space: `backup prune`.
    static var name: String { get }
    /// What the command does: an imperative in one line, without a full stop.
    static var summary: String { get }
    /// Further paragraphs for the help.
    static var discussion: String { get }
    /// The positional arguments, in order.
    static var operands: [Operand<Self>] { get }
    static var options: [CommandOption<Self>] { get }
    /// Command lines for the help.
    static var examples: [CommandExample] { get }
    /// The exit codes in addition to success, failure and usage, which every command has.
    static var exitCodes: [ExitCode] { get }
    /// Whether the command has a result, which `-o json` prints; a service has none.
    static var hasResult: Bool { get }
    /// Whether the exit code is a verdict, so that the command must finish although its reader has left, as `head` does.
    var endsWithVerdict: Bool { get }

    /// Checks options that depend on each other.
    ///
    /// - Returns: the error message, or nil if the combination is valid.
    func complaint() -> String?

    /// Runs the command.
    ///
    /// - Throws: any error. The program prints it to standard error and chooses the exit code.
    func run(in session: Session) async throws -> ExitCode
}

extension Command {
    public static var discussion: String { "" }
    public static var operands: [Operand<Self>] { [] }
    /// Only the exit codes of every command.
    public static var exitCodes: [ExitCode] { [] }
    public static var hasResult: Bool { true }
    public var endsWithVerdict: Bool { false }
    /// Accepts every combination of options.
    public func complaint() -> String? { nil }

    /// The options without those that all commands with a controller share.
    static var ownOptions: [CommandOption<Self>] {
        let shared: Set<String> = Set(ConnectionOptions.options.map(\.name))
        return shared.isSubset(of: options.map(\.name)) ? options.filter { !shared.contains($0.name) } : options
    }
}

/// A command line for the help of a command.
public struct CommandExample: Sendable {
    public let line: String
    /// What the command line does: an imperative sentence.
    public let meaning: String

    public init(_ line: String, _ meaning: String) {
        self.line = line
        self.meaning = meaning
    }
}
