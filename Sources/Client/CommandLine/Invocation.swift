/// A command with the options that every command has.
struct Invocation<Root: Command>: Sendable {
    var command = Root()
    var common = CommonOptions()

    static var options: [CommandOption<Invocation<Root>>] {
        // A key path into a generic type is built again each time that it is written.
        let own: any WritableKeyPath<Self, Root> & Sendable = \.command
        return Root.options.map { $0.within(own) } + supplied + CommonOptions.options.map { $0.within(\.common) }
    }

    /// The options without those that all commands, or all commands with a controller, share.
    static var ownOptions: [CommandOption<Invocation<Root>>] { Root.ownOptions.map { $0.within(\.command) } + supplied }

    /// Whether the command changes something.
    static var changes: Bool { Root.options.contains { $0.name == "dry-run" } }

    /// The options of the common grammar that the command does not declare itself.
    static var supplied: [CommandOption<Invocation<Root>>] {
        let own: [String] = Root.options.map(\.name)
        let due: [CommandOption<CommonOptions>] =
            (changes ? [CommonOptions.confirmation] : []) + (Root.hasResult ? [CommonOptions.result] : [])
        return due.filter { !own.contains($0.name) }.map { $0.within(\.common) }
    }

    /// Runs the command, and prints its result in the format of `-o`.
    func run(in outer: Session) async throws -> ExitCode {
        var session: Session = outer.coloured(common.colour).given(common.given)
        if command.endsWithVerdict { session = session.forSeveralChanges }
        if let template = common.template { session = session.applying(template) }
        guard common.format.isDocument else { return try await command.run(in: session) }
        let result = CommandResult(console: session.console, format: common.format)
        let code: ExitCode
        do {
            code = try await command.run(in: session.collecting(result, keepingText: Self.changes))
        } catch {
            // What was changed before the error is a result too. The error is the more important message.
            if !Task.isCancelled { try? await result.finish(afterFailure: true) }
            throw error
        }
        try await result.finish()
        return code
    }
}

/// The options that every command has.
struct CommonOptions: Sendable {
    enum Colour: String, OptionValue, CaseIterable {
        /// On a terminal, unless an environment variable such as `NO_COLOR` switches colours off.
        case auto
        /// Always, also in a pipe.
        case always
        case never
    }

    var colour = Colour.auto
    /// The long names of the options on the command line.
    var given: Set<String> = []
    /// Whether `--yes` was given to a command that asks nothing, so that a script can give it to every change.
    var isConfirmed: Bool = false
    /// The format of a command that has no formats of its own.
    var format: OutputFormat = .table
    /// The template of `-o jsonpath`, which applies to the command's JSON.
    var template: OutputTemplate?

    static let confirmation: CommandOption<CommonOptions> = CommandOption(
        "yes", short: "y", \.isConfirmed, "Do not ask; without effect here, because this command never asks")

    static let result: CommandOption<CommonOptions> = CommandOption(
        "output", short: "o", \.format, only: [.table, .json, .yaml], "Format of the result")

    static let options: [CommandOption<CommonOptions>] = [
        CommandOption("color", \.colour, "When to print colours; auto means on a terminal")
    ]
}
