/// The help of all commands in Markdown, generated from their declarations.
struct CommandReference {
    let commands: [any Command.Type]

    /// The paragraphs: an index by group, what all commands share, and a section for each command.
    var paragraphs: [String] {
        let sorted: [any Command.Type] = commands.sorted { $0.name < $1.name }
        var paragraphs: [String] = []
        for group in CommandIndex(commands: commands).sections {
            let index: [[String]] = group.commands.map {
                ["[`\($0.name)`](#\($0.name.replacing(" ", with: "-")))", Markdown.text($0.summary)]
            }
            paragraphs += ["**\(group.title)**", Markdown.table(["command", "what it does"], index)]
        }
        let codes: [[String]] = ExitCode.allCases.map { ["\($0.rawValue)", $0.meaning] }
        paragraphs += [
            "## Common options", Markdown.text(HelpText.grammar), "All commands have:",
            Self.table(CommonOptions.options, in: CommonOptions()),
            "Commands that use a controller also have:", Self.table(ConnectionOptions.options, in: ConnectionOptions()),
            Markdown.text(HelpText.controllerLookup(.lodestone)),
            "## Exit codes", Markdown.table(["code", "meaning"], codes),
        ]
        for command in sorted { paragraphs += Self.section(of: command) }
        return paragraphs
    }

    private static func section<Root: Command>(of command: Root.Type) -> [String] {
        let usage: [String] = ["lodestone", Root.name] + Root.operands.map(\.usage) + ["[options]"]
        let operands: [[String]] = Root.operands.map { ["`\($0.placeholder)`", Markdown.text($0.summary)] }
        let examples: [String] = Root.examples.map { "# \($0.meaning)\n\($0.line)\n" }
        return [
            "## \(Root.name)", Markdown.text(Root.summary) + ".", "`\(usage.joined(separator: " "))`",
            Markdown.text(Root.discussion), Markdown.table(["argument", "meaning"], operands),
            table(Invocation<Root>.ownOptions, in: Invocation<Root>()),
            examples.isEmpty ? "" : "```sh\n\(examples.joined())```",
        ]
    }

    private static func table<Root>(_ options: [CommandOption<Root>], in blank: Root) -> String {
        let rows: [[String]] = options.map {
            ["`\(HelpText.names(of: $0).drop { $0 == " " })`", Markdown.text(HelpText.meaning(of: $0, in: blank))]
        }
        return Markdown.table(["option", "meaning"], rows)
    }
}
