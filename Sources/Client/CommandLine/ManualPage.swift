/// The manual page lodestone(1) in the format of man(7), generated from the declarations of the commands.
struct ManualPage {
    let commands: [any Command.Type]

    func text(version: String) -> String {
        var lines = [
            ".TH LODESTONE 1 \"\" \(Self.quoted("lodestone " + version)) \"User Commands\"", ".SH NAME",
            "lodestone \\- a control plane for fleets of etcd clusters", ".SH SYNOPSIS", ".B lodestone",
            "\\fICOMMAND\\fR [\\fIoptions\\fR]", ".SH DESCRIPTION",
        ]
        lines += Self.paragraphs(
            "Lodestone creates, repairs, checks, backs up and restores fleets of etcd clusters.\n\n"
                + HelpText.grammar + "\n\n" + HelpText.controllerLookup(.lodestone))
        for group in CommandIndex(commands: commands).sections {
            lines.append(".SH \(group.title.uppercased())")
            for command in group.commands { lines += section(of: command) }
        }
        lines.append(".SH OPTIONS OF ALL COMMANDS")
        lines += CommonOptions.options.flatMap { Self.item($0, in: CommonOptions()) }
        lines += Self.item("\\fB\\-h\\fR, \\fB\\-\\-help\\fR", "Show the help of the command.")
        lines.append(".SH OPTIONS OF COMMANDS THAT USE A CONTROLLER")
        lines += ConnectionOptions.options.flatMap { Self.item($0, in: ConnectionOptions()) }
        lines.append(".SH EXIT STATUS")
        lines += ExitCode.allCases.flatMap { Self.item("\\fB\($0.rawValue)\\fR", $0.meaning) }
        lines.append(".SH ENVIRONMENT")
        for (name, meaning) in Self.variables { lines += Self.item("\\fB\(Self.escaped(name))\\fR", meaning) }
        lines.append(".SH FILES")
        for (name, meaning) in Self.files { lines += Self.item("\\fI\(Self.escaped(name))\\fR", meaning) }
        lines += [".SH SEE ALSO", ".BR kubectl (1),", ".BR etcdctl (1),", ".BR etcd (1)"]
        return lines.joined(separator: "\n") + "\n"
    }

    private static let variables = [
        ("LODESTONE_KUBECONFIG", "The kubeconfig, if --kubeconfig is not given."),
        ("LODESTONE_NAMESPACE", "The namespace, if --namespace is not given."),
        ("KUBECONFIG", "The kubeconfigs of kubectl, separated by colons. The first file that has an entry wins."),
        ("NO_COLOR", "If not empty, output has no colours. The same is true if CLICOLOR is 0 or TERM is dumb."),
        ("CLICOLOR_FORCE", "If neither empty nor 0, output has colours in pipes too."),
        ("VISUAL, EDITOR", "The editor of \"lodestone edit\"."),
    ]

    private static let files = [
        (".lodestone/kubeconfig", "The kubeconfig of a controller that was started in this directory."),
        ("/var/lib/lodestone/kubeconfig", "The kubeconfig of the controller that runs as a system service."),
        ("~/.kube/config", "The kubeconfig of kubectl. Its server must be a Lodestone controller."),
    ]

    private func section<Root: Command>(of command: Root.Type) -> [String] {
        let blank = Invocation<Root>()
        var lines = [
            ".SS \(Self.quoted("lodestone " + Root.name))",
            Self.line(Root.summary.prefix(1).uppercased() + Root.summary.dropFirst() + "."),
            ".PP",
            "\\fBlodestone \(Self.escaped(Root.name))\\fR "
                + Self.escaped((Root.operands.map(\.usage) + ["[options]"]).joined(separator: " ")),
        ]
        if !Root.discussion.isEmpty { lines += [".PP"] + Self.paragraphs(Root.discussion) }
        for operand in Root.operands {
            lines += Self.item("\\fI\(Self.escaped(operand.placeholder))\\fR", operand.summary + ".")
        }
        for option in Invocation<Root>.ownOptions { lines += Self.item(option, in: blank) }
        for example in Root.examples {
            lines += [".PP", Self.line(example.meaning), ".PP", ".RS", ".EX", Self.line(example.line), ".EE", ".RE"]
        }
        return lines
    }

    private static func item<Root>(_ option: CommandOption<Root>, in blank: Root) -> [String] {
        let names = (option.short.map { ["-\($0)"] } ?? []) + ["--\(option.name)"]
        var head = names.map { "\\fB\(escaped($0))\\fR" }.joined(separator: ", ")
        if let placeholder = option.placeholder {
            head += option.implied == nil ? " \\fI\(escaped(placeholder))\\fR" : "[=\\fI\(escaped(placeholder))\\fR]"
        }
        return item(head, HelpText.meaning(of: option, in: blank) + ".")
    }

    private static func item(_ head: String, _ text: String) -> [String] { [".TP", head] + paragraphs(text) }

    private static func paragraphs(_ text: String) -> [String] {
        text.split(separator: "\n", omittingEmptySubsequences: false).map { $0.isEmpty ? ".PP" : line(String($0)) }
    }

    /// Returns a line of text that roff does not read as a request.
    private static func line(_ text: String) -> String {
        let text = escaped(text)
        return text.hasPrefix(".") || text.hasPrefix("'") ? "\\&\(text)" : text
    }

    private static func quoted(_ text: String) -> String { "\"\(escaped(text).replacing("\"", with: "\\(dq"))\"" }

    /// Escapes the characters with a meaning in roff.
    ///
    /// Minus signs stay ASCII, so that readers can search and copy them.
    private static func escaped(_ text: String) -> String {
        text.replacing("\\", with: "\\e").replacing("-", with: "\\-").replacing("~", with: "\\(ti")
            .replacing("^", with: "\\(ha").replacing("'", with: "\\(aq").replacing("`", with: "\\(ga")
    }
}
