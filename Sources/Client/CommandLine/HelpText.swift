/// The help of the program and of its commands, generated from the declarations of the commands.
enum HelpText {
    static func text<Root: Command>(
        of command: Root.Type, subcommands: [any Command.Type] = [], calledAs program: ProgramName = .lodestone
    ) -> String {
        var sections = [program.adapted(Root.summary) + ".", usage(of: command, program)]
        if !Root.discussion.isEmpty { sections.append(program.adapted(Root.discussion)) }
        if !subcommands.isEmpty { sections.append(section("Subcommands", rows(of: subcommands, program))) }
        if !Root.operands.isEmpty {
            sections.append(
                section("Arguments", Root.operands.map { ($0.placeholder, program.adapted($0.summary)) }))
        }
        let blank = Invocation<Root>()
        sections.append(
            section(
                "Options",
                Invocation<Root>.options.map { (names(of: $0), program.adapted(meaning(of: $0, in: blank))) }
                    + [helpOption]))
        if !Root.examples.isEmpty {
            let lines = Root.examples.map {
                "  \(program.adapted($0.line))\n      \(program.adapted($0.meaning))"
            }
            sections.append("Examples:\n" + lines.joined(separator: "\n"))
        }
        sections.append(section("Exit codes", exitCodes(of: command).map { (String($0.rawValue), $0.meaning) }))
        return sections.joined(separator: "\n\n") + "\n"
    }

    /// Returns the short help of the program: the first steps with their summaries, then the commands by task.
    static func overview(of index: CommandIndex, calledAs program: ProgramName) -> String {
        var sections: [String] = [head(program), section("First steps", rows(of: index.firstSteps, program))]
        let width: Int = CommandGroup.all.flatMap(\.rows).map { $0.task.count + 2 }.max() ?? 0
        for group in CommandGroup.all {
            let rows: [(String, String)] = group.rows.map { row in
                (row.task, row.words.compactMap { index.family(of: $0) }.joined(separator: ", "))
            }
            sections.append(section(group.title, rows.filter { !$0.1.isEmpty }, minimumWidth: width))
        }
        if !index.ungrouped.isEmpty {
            sections.append(section("Commands without a group", rows(of: index.ungrouped, program)))
        }
        var end: [String] = [
            "A cluster is NAME or ec/NAME. Use -o json in scripts, and --dry-run to try a change.",
            "See \"\(program.invocation) COMMAND --help\" for examples, and \"\(program.invocation) help --all\" for all commands.",
        ]
        if program != .lodestone { end.append(controllerLookup(program)) }
        return (sections + [end.joined(separator: "\n")]).joined(separator: "\n\n") + "\n"
    }

    /// Returns the help for some or all commands: each with its summary, and the rules that they share.
    static func text(of sections: [CommandIndex.Section], calledAs program: ProgramName) -> String {
        let lists: [String] = sections.map { section($0.title, rows(of: $0.commands, program), minimumWidth: 20) }
        let more: String = "Run \"\(program.invocation) COMMAND --help\" to see the options and examples of a command."
        return ([head(program)] + lists + [more, grammar, controllerLookup(program)]).joined(separator: "\n\n") + "\n"
    }

    /// The rules that all commands follow.
    static let grammar: String = """
        Options can stand before or after the command. A cluster is NAME or ec/NAME. Commands print their result as JSON
        with -o json, and parts of it with -o jsonpath=TEMPLATE, as in kubectl. Commands that change something have
        --dry-run and take --yes. Commands that start long work have --wait and --timeout.
        """

    private static func head(_ program: ProgramName) -> String {
        """
        Lodestone creates, repairs, checks, backs up and restores fleets of etcd clusters.

        Usage: \(program.invocation) COMMAND [options]
        """
    }

    private static func rows(of commands: [any Command.Type], _ program: ProgramName) -> [(String, String)] {
        commands.map { ($0.name, program.adapted($0.summary)) }
    }

    /// Returns the text that explains how commands find the controller.
    static func controllerLookup(_ program: ProgramName) -> String {
        guard program == .lodestone else {
            return """
                Commands use the same server as kubectl, which must be a Lodestone controller. The kubeconfig is the
                first of: --kubeconfig, $KUBECONFIG, ~/.kube/config.
                """
        }
        return """
            Commands read the address of the controller from a kubeconfig. The kubeconfig is the first of: --kubeconfig,
            $LODESTONE_KUBECONFIG, .lodestone/kubeconfig in this directory or a directory above, $KUBECONFIG,
            /var/lib/lodestone/kubeconfig, ~/.kube/config. A server from $KUBECONFIG or ~/.kube/config must first prove
            that it is a Lodestone controller.
            """
    }

    private static let helpOption = ("  -h, --help", "Show this help")

    private static func exitCodes<Root: Command>(of command: Root.Type) -> [ExitCode] {
        ExitCode.allCases.filter { [.success, .failure, .usage].contains($0) || Root.exitCodes.contains($0) }
    }

    private static func usage<Root: Command>(of command: Root.Type, _ program: ProgramName) -> String {
        (["Usage:", program.invocation, Root.name] + Root.operands.map(\.usage) + ["[options]"])
            .joined(separator: " ")
    }

    /// Returns the names of an option with its placeholder, indented for the list of options.
    static func names<Root>(of option: CommandOption<Root>) -> String {
        let short = option.short.map { "-\($0), " } ?? "    "
        let value: String =
            if let placeholder = option.placeholder {
                option.implied == nil ? " \(placeholder)" : "[=\(placeholder)]"
            } else {
                ""
            }
        return "  \(short)--\(option.name)\(value)"
    }

    /// Returns the summary of an option with its default and its environment variable.
    static func meaning<Root>(of option: CommandOption<Root>, in blank: Root) -> String {
        var notes: [String] = []
        if option.name == "output" { notes.append("also jsonpath=TEMPLATE") }
        if let value = option.defaultArgument(blank), !value.isEmpty { notes.append("default: \(value)") }
        if !option.variables.isEmpty { notes.append("environment: \(option.variables.joined(separator: " or "))") }
        if option.isRepeatable { notes.append("can be repeated") }
        return notes.isEmpty ? option.summary : "\(option.summary) (\(notes.joined(separator: "; ")))"
    }

    private static func section(_ title: String, _ rows: [(String, String)], minimumWidth: Int = 0) -> String {
        let rows = rows.map { (left: $0.0.hasPrefix("  ") ? $0.0 : "  \($0.0)", right: $0.1) }
        let width = max(min(rows.map(\.left.count).max() ?? 0, 34), minimumWidth) + 2
        let lines = rows.map { left, right in
            let padding = String(repeating: " ", count: max(0, width - left.count))
            let wrapped = LineWrap(width: 118 - width).lines(right).joined(
                separator: "\n" + String(repeating: " ", count: width))
            let gap = left.count >= width ? "\n" + String(repeating: " ", count: width) : padding
            return left + gap + wrapped
        }
        return "\(title):\n" + lines.joined(separator: "\n")
    }
}
