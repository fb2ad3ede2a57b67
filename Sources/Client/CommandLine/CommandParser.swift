import Model

/// Parses the arguments of one command.
///
/// Options can stand at any place: `--name value`, `--name=value`, `-n value`, `-nvalue` and `-n=value`. Short flags
/// can be combined (`-Aw`). After `--`, words that begin with a dash are arguments, not options.
///
/// We use no library, because the same declarations also give the help, the reference and the completion of names from
/// the controller.
struct CommandParser<Root: Command> {
    private let options = Invocation<Root>.options
    private let operands = Root.operands
    private var invocation = Invocation<Root>()
    private var arguments: ArraySlice<String>
    private var operandCount = 0

    /// Returns the command with its options, or nil if the arguments ask for its help.
    ///
    /// - Throws: `UsageError` for the first invalid argument.
    static func parse(_ arguments: [String], environment: [String: String]) throws(UsageError) -> Invocation<Root>? {
        if arguments.prefix(while: { $0 != "--" }).contains(where: { $0 == "--help" || $0 == "-h" }) { return nil }
        var parser = CommandParser(arguments[...])
        try parser.readEnvironment(environment)
        try parser.readArguments()
        return parser.invocation
    }

    private init(_ arguments: ArraySlice<String>) {
        self.arguments = arguments
    }

    private func error(_ message: String) -> UsageError { UsageError(message, command: Root.name) }

    private func unknownOption(_ option: String, suggestion: String? = nil) -> UsageError {
        error(
            "unknown option \(option) for \"lodestone \(shell: ShellCommand(stringLiteral: Root.name))\""
                + (suggestion.map { "; did you mean \($0)?" } ?? ""))
    }

    private mutating func readEnvironment(_ environment: [String: String]) throws(UsageError) {
        for option in options {
            guard let (variable, text) = option.setting(in: environment) else { continue }
            do {
                try option.assign(&invocation, text)
            } catch {
                throw self.error("environment variable \(variable): \(error.message)")
            }
        }
    }

    private mutating func readArguments() throws(UsageError) {
        while let argument = arguments.popFirst() {
            if argument == "--" {
                while let operand = arguments.popFirst() { try readOperand(operand) }
            } else if argument.hasPrefix("--") {
                try readLong(argument.dropFirst(2))
            } else if argument.hasPrefix("-"), argument != "-" {
                try readShort(argument.dropFirst())
            } else {
                // Word processors and chat programs replace "--" and "-" in commands that people copy.
                if let first = argument.first, "‐‑‒–—―−".contains(first) {
                    throw error(
                        "\"\(argument)\" begins with a character that looks like \"-\"; type \"-\" or \"--\" yourself")
                }
                try readOperand(argument)
            }
        }
        if let missing = operands.dropFirst(operandCount).first, missing.isRequired {
            throw error("\(missing.placeholder) is missing: \(Self.lowered(missing.summary))")
        }
        if let complaint = invocation.command.complaint() { throw error(complaint) }
    }

    private mutating func readLong(_ text: Substring) throws(UsageError) {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let name = String(parts.first ?? "")
        guard let option = options.first(where: { $0.name == name }) else {
            throw unknownOption(
                "--\(name)", suggestion: closestWord(to: name, among: options.map(\.name)).map { "--\($0)" })
        }
        try read(option, as: "--\(name)", attached: parts.count > 1 ? String(parts[1]) : nil)
    }

    private mutating func readShort(_ text: Substring) throws(UsageError) {
        var rest = text
        while let letter = rest.popFirst() {
            guard let option = options.first(where: { $0.short == letter }) else { throw unknownOption("-\(letter)") }
            if option.implied != nil, rest.first != "=" {
                try read(option, as: "-\(letter)", attached: nil)
                continue
            }
            let attached = rest.first == "=" ? rest.dropFirst() : rest
            return try read(option, as: "-\(letter)", attached: rest.isEmpty ? nil : String(attached))
        }
    }

    private mutating func read(
        _ option: CommandOption<Invocation<Root>>, as name: String, attached: String?
    ) throws(UsageError) {
        guard let text = attached ?? option.implied ?? arguments.popFirst() else {
            throw error("\(name) needs a value: \(Self.lowered(option.summary))")
        }
        // Without a value, an option that selects records would select all of them.
        guard option.mayBeEmpty || !(option.isRepeatable ? text.allSatisfy { $0 == "," } : text.isEmpty) else {
            throw error("\(name) is empty; perhaps a variable in the command has no value")
        }
        let argument: String = try self.argument(text, of: option, as: name)
        do {
            try option.assign(&invocation, argument)
        } catch {
            throw self.error("\(name): \(error.message)")
        }
        invocation.common.given.insert(option.name)
    }

    /// Returns the value for an option, after reading the spellings that all commands share.
    private mutating func argument(
        _ text: String, of option: CommandOption<Invocation<Root>>, as name: String
    ) throws(UsageError) -> String {
        switch option.name {
        case "dry-run" where option.placeholder == nil:
            return ["client", "server"].contains(text) ? "true" : text == "none" ? "false" : text
        case "output":
            invocation.common.template = nil
            guard text == "jsonpath" || text.hasPrefix("jsonpath=") else { return text }
            do throws(UsageError) {
                invocation.common.template = try OutputTemplate(String(text.dropFirst("jsonpath=".count)))
            } catch {
                throw self.error("\(name) jsonpath: \(error.message); write it like jsonpath='{.status.phase}'")
            }
            return "json"
        default: return option.source.names(in: text, placeholder: option.placeholder)
        }
    }

    /// Returns a summary with a small first letter, to stand after a colon.
    private static func lowered(_ summary: String) -> String { summary.prefix(1).lowercased() + summary.dropFirst() }

    private mutating func readOperand(_ text: String) throws(UsageError) {
        guard let last = operands.last, operandCount < operands.count || last.isRepeatable else {
            throw error("unexpected argument \"\(text)\"")
        }
        let operand = operandCount < operands.count ? operands[operandCount] : last
        // With an empty name, a request would concern all records.
        guard !text.isEmpty || operand.mayBeEmpty else {
            throw error("an argument (\(operand.placeholder)) is empty; perhaps a variable in the command has no value")
        }
        operand.assign(&invocation.command, operand.source.names(in: text, placeholder: operand.placeholder))
        operandCount += 1
    }
}
