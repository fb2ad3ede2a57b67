/// The arguments and options of a command, for shell completion.
struct CommandShape: Sendable {
    struct Option: Sendable {
        let name: String
        let short: Character?
        let summary: String
        /// Whether the next word is the value of the option.
        let takesWord: Bool
        let isRepeatable: Bool
        let source: ArgumentSource
    }

    let name: String
    let summary: String
    var options: [Option] { readOptions() }
    /// The options and operands of all commands take longer to build than most commands take to run.
    let readOptions: @Sendable () -> [Option]
    /// The possible values of the positional argument at an index; nil if the command has no such argument.
    let operand: @Sendable (Int) -> ArgumentSource?

    init<Root: Command>(_ command: Root.Type) {
        name = Root.name
        summary = Root.summary
        readOptions = {
            Invocation<Root>.options.map { option in
                Option(
                    name: option.name, short: option.short, summary: option.summary, takesWord: option.implied == nil,
                    isRepeatable: option.isRepeatable, source: option.source)
            } + [
                Option(
                    name: "help", short: "h", summary: "Show the help of the command", takesWord: false,
                    isRepeatable: false, source: .nothing)
            ]
        }
        operand = { index in
            guard index >= Root.operands.count else { return Root.operands[index].source }
            return Root.operands.last.flatMap { $0.isRepeatable ? $0.source : nil }
        }
    }

    var words: [String] { name.split(separator: " ").map(String.init) }

    /// The option with this long name, without the two dashes.
    func option(named name: Substring) -> Option? { options.first { $0.name == name } }
}

extension CommandShape {
    /// The shape of a command line without a command: only the connection options and the options of every command.
    init(withoutCommand commands: [CommandShape]) {
        let names = Set(ConnectionOptions.options.map(\.name) + CommonOptions.options.map(\.name))
        name = ""
        summary = ""
        let common =
            commands.lazy.map { $0.options.filter { names.contains($0.name) } }.first { $0.count == names.count } ?? []
        readOptions = { common }
        operand = { _ in nil }
    }
}
