/// The command line and the variables with which a program, usually etcd, is started.
package struct EtcdStart: Sendable {
    /// The program and its arguments.
    var words: [TracedText]
    var environment: [String: TracedText]
    /// The places for a flag that is not set yet, the best one first.
    var additions: [FlagAddition] = []

    private static let shells: Set<String> = ["sh", "bash", "dash", "ash"]
    /// These programs start another one with the same files and ports, which `docker run` does not.
    private static let wrappers: Set<String> = ["exec", "env", "nice", "ionice", "chrt", "taskset", "numactl", "nohup"]
    /// After these commands, the variables, the working directory or the next command are unknown.
    private static let obscuring: Set<String> = [".", "source", "eval", "cd", "if", "case", "for", "while", "until"]

    package static func isEtcd(_ program: String) -> Bool { name(of: program) == "etcd" }

    package var program: String { words.first?.string ?? "" }
    package var variables: [String: String] { environment.mapValues(\.string) }

    /// Whether etcd runs a member with these arguments, and no proxy.
    package var startsMember: Bool { Self.startsMember(words.dropFirst().map(\.string)) }

    /// The flags and arguments whose values only the start reveals, as they are written.
    package var unknownValues: [String] {
        let variables: [String] = environment.filter { EtcdFlags.name(ofVariable: $0.key) != nil && $0.value.isUnknown }
            .map { "\($0.key)=\($0.value.string)" }
        return variables.sorted() + words.filter(\.isUnknown).map(\.string)
    }

    /// The same start of a program that takes no flags from variables.
    package var withoutVariables: EtcdStart { EtcdStart(words: words, environment: [:]) }

    /// The flags; etcd ignores all of them if they name a configuration file.
    package var flags: FlagSet {
        var flags: FlagSet = FlagSet(additions: additions)
        for (variable, value) in environment {
            guard let name = EtcdFlags.name(ofVariable: variable) else { continue }
            flags.settings[name] = FlagSetting(value: value, form: .variable)
        }
        var rest: ArraySlice<TracedText> = words.dropFirst()
        while let word = rest.popFirst(), word.string != "--" {
            guard word.string.hasPrefix("-") else { continue }
            let name: String = String(word.string.dropFirst(word.string.hasPrefix("--") ? 2 : 1).prefix { $0 != "=" })
            flags.settings[name] =
                word.assignment.map { FlagSetting(value: $0.value, form: .joined(word)) }
                ?? Self.setting(name, word, before: &rest)
        }
        return flags
    }

    /// The start of etcd behind shells and programs such as `env`; nil if another program is started.
    var unwrapped: EtcdStart? { unwrapped(isInScript: false) }

    private func unwrapped(isInScript: Bool) -> EtcdStart? {
        var start: EtcdStart = self
        var isWrapped: Bool = false
        while let word = start.words.first {
            let name: String = Self.name(of: word.string)
            if start.takeAssignment() { continue }
            if name == "etcd" { return start }
            if Self.shells.contains(name) { return isInScript ? nil : start.scripted }
            isWrapped = Self.wrappers.contains(name) || isWrapped && Self.isOption(word.string)
            guard isWrapped else { return nil }
            start.words.removeFirst()
        }
        return nil
    }

    /// Whether a member is started somewhere in this command, in its scripts or in its container.
    ///
    /// `file` returns the file at an absolute path if it is a script.
    func leadsToMember(file: (String) -> SettingsFile?) -> Bool {
        let isShell: Bool = words.contains { Self.shells.contains(Self.name(of: $0.string)) }
        var texts: [TracedText] = words.prefix(isShell ? words.count : 1).compactMap { file($0.string) }.map(
            TracedText.init)
        if isShell, let inlineScript { texts.append(inlineScript) }
        var start: EtcdStart = self
        var commands: [[String]] = [words.map(\.string)]
        for text in texts {
            var script: ShellScript = ShellScript(text)
            while let command = script.command(with: start.environment) {
                start.words = command
                while start.takeAssignment() {}
                commands.append(start.words.map(\.string))
            }
        }
        return commands.contains(where: Self.namesMember)
    }

    /// A directory or a user can be named etcd too, so the word must stand where a program or an image does.
    private static func namesMember(_ command: [String]) -> Bool {
        guard let program = command.first.map(name), !["[", "[[", "test"].contains(program),
            !command.contains(where: { ["etcdctl", "gateway", "grpc-proxy"].contains(name(of: $0)) })
        else { return false }
        let isContainer: Bool = ["docker", "podman", "nerdctl"].contains(program)
        return command.indices.contains { index in
            let word: String = command[index]
            let isProgram: Bool = index == 0 || wrappers.contains(command[index - 1]) || word.hasSuffix("bin/etcd")
            return (isProgram && isEtcd(word) || isContainer && isEtcd(String(word.prefix { $0 != ":" })))
                && startsMember(Array(command[(index + 1)...]))
        }
    }

    private static func startsMember(_ arguments: [String]) -> Bool {
        !["gateway", "grpc-proxy"].contains(arguments.first) && !arguments.contains("--version")
    }

    /// The text that a shell gets with `-c`.
    private var inlineScript: TracedText? { words.drop { !$0.string.isShellOption }.dropFirst().first }

    /// The start of etcd in the script of a shell.
    private var scripted: EtcdStart? {
        guard let inlineScript else { return nil }
        var script: ShellScript = ShellScript(inlineScript)
        var start: EtcdStart = self
        while let command = script.command(with: start.environment) {
            start.words = command
            if var found = start.unwrapped(isInScript: true) {
                found.additions += found.words.first?.letters.last?.use.map { [.word(after: $0)] } ?? []
                return found
            }
            guard !Self.obscuring.contains(start.program) else { return nil }
            let isExported: Bool = start.program == "export"
            if isExported { start.words.removeFirst() }
            // etcd sees a new variable only after `export`.
            while let name = start.words.first?.assignment?.name, name.isVariableName {
                let isHidden: Bool = !isExported && name.hasPrefix("ETCD_") && start.environment[name] == nil
                guard !isHidden, start.takeAssignment() else { return nil }
            }
        }
        return nil
    }

    /// Moves the first word to the variables if it is `NAME=VALUE`.
    private mutating func takeAssignment() -> Bool {
        guard let assignment = words.first?.assignment, assignment.name.isVariableName else { return false }
        environment[assignment.name] = assignment.value
        words.removeFirst()
        return true
    }

    /// Reads a flag without `=` as Go's package `flag` does: the next word is its value, unless it is a boolean.
    ///
    /// A flag of a later etcd or of another program counts as a boolean if a flag follows it.
    private static func setting(_ name: String, _ word: TracedText, before rest: inout ArraySlice<TracedText>)
        -> FlagSetting
    {
        let kind: EtcdFlags.Kind? = EtcdFlags.kind(of: name)
        let next: String = rest.first?.string ?? "-"
        let isFlagNext: Bool = next.hasPrefix("-") && next.dropFirst().first?.isNumber != true
        guard kind == .boolean || kind == nil && isFlagNext else {
            return FlagSetting(value: rest.popFirst() ?? TracedText(), form: .separate)
        }
        let stray: TracedText? = EtcdFlags.boolean(next) == nil ? nil : rest.popFirst()
        return FlagSetting(value: TracedText("true"), form: .bare(word, stray: stray))
    }

    /// Whether a word is an option of a wrapper or the value of one, such as `-c`, `0-3` or `best-effort`.
    private static func isOption(_ word: String) -> Bool {
        word.hasPrefix("-") || word.first?.isNumber == true || ["realtime", "best-effort", "all"].contains(word)
    }

    private static func name(of program: String) -> String { String(program.split(separator: "/").last ?? "") }
}

extension EtcdStart {
    /// The start of a process; `commandLine` begins with the program.
    package init(commandLine: [String], variables: [String: String] = [:]) {
        self.init(words: commandLine.map(TracedText.init), environment: variables.mapValues(TracedText.init))
    }

    /// The variables in a list of `NAME=VALUE`, as in `/proc`; of two with the same name, Go takes the first.
    package static func variables(in list: [String]) -> [String: String] {
        Dictionary(list.compactMap { TracedText($0).assignment }.map { ($0.name, $0.value.string) }) { first, _ in first
        }
    }
}

extension String {
    /// Whether it is `-c`, alone or among other options of a shell.
    fileprivate var isShellOption: Bool { hasPrefix("-") && !hasPrefix("--") && contains("c") }
}
