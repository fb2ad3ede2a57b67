import Model

/// What the last word of a command line can become, according to the declarations of the commands.
struct CompletionQuestion: Sendable {
    /// Candidates that need no request to the controller.
    private(set) var words: [Completion] = []
    /// The source of further candidates.
    private(set) var source = ArgumentSource.nothing
    /// The part of the word that is complete, such as `--output=` or `ec/`.
    ///
    /// It stays before every candidate.
    private(set) var lead = ""
    /// The part of the word after `lead`.
    ///
    /// Candidates must begin with it.
    private(set) var typed = ""
    /// The connection options of the command line.
    private(set) var connection = ConnectionOptions()

    private var operands: [String] = []

    /// Reads the words of a line up to the cursor.
    ///
    /// The last word is the one to complete; it may be empty.
    init(_ line: [String], commands: [CommandShape], environment: [String: String]) {
        let leading = LeadingOptions(line.dropLast(), commands: commands)
        let before = leading.rest
        typed = line.last ?? ""
        for option in ConnectionOptions.options {
            guard let text = option.setting(in: environment)?.text else { continue }
            take(text, for: option.name)
        }
        let named = commands.filter { before.starts(with: $0.words) }.max { $0.words.count < $1.words.count }
        if !typed.hasPrefix("-") { words = Self.names(after: before, commands) }
        guard let command = named ?? (before.isEmpty ? CommandShape(withoutCommand: commands) : nil) else { return }
        complete(leading.words + before.dropFirst(command.words.count), of: command)
    }

    /// The possible next words of command names that begin with the words in `before`.
    private static func names(after before: [String], _ commands: [CommandShape]) -> [Completion] {
        var found: [Completion] = []
        for command in commands where command.words.starts(with: before) && command.words.count > before.count {
            guard !CommandGroup.internalCommands.contains(command.name) else { continue }
            let word = command.words[before.count]
            let isWhole = command.words.count == before.count + 1
            if let index = found.firstIndex(where: { $0.word == word }) {
                if isWhole { found[index].meaning = command.summary }
            } else {
                found.append(
                    Completion(word, isWhole ? command.summary : "\((before + [word]).joined(separator: " ")) ..."))
            }
        }
        if before.isEmpty { found.append(Completion("help", "Show the help of a command")) }
        return before.first == "help" ? names(after: Array(before.dropFirst()), commands) : found
    }

    private mutating func complete(_ before: [String], of command: CommandShape) {
        var given: Set<String> = []
        var pending: CommandShape.Option?
        var onlyOperands = false
        for word in before {
            if let option = pending {
                take(word, for: option.name)
                pending = nil
            } else if onlyOperands || !word.hasPrefix("-") || word == "-" {
                operands.append(word)
            } else if word == "--" {
                onlyOperands = true
            } else if word.hasPrefix("--") {
                let parts = word.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                guard let option = command.option(named: parts[0]) else { continue }
                given.insert(option.name)
                if parts.count == 2 {
                    take(String(parts[1]), for: option.name)
                } else if option.takesWord {
                    pending = option
                }
            } else {
                pending = shortOptions(word.dropFirst(), of: command, &given)
            }
        }
        if let option = pending {
            value(of: option)
        } else if !onlyOperands, typed.hasPrefix("--"), let equals = typed.firstIndex(of: "=") {
            guard let option = command.option(named: typed[..<equals].dropFirst(2)) else { return }
            keep(through: equals)
            value(of: option)
        } else if !onlyOperands, typed.hasPrefix("-") {
            words = command.options.filter { $0.isRepeatable || !given.contains($0.name) }
                .map { Completion("--\($0.name)", $0.summary) }
        } else if let source = command.operand(operands.count) {
            addCandidates(from: source)
        }
    }

    /// Reads the short options in one word.
    ///
    /// - Returns: the last option, if its value is the next word.
    private mutating func shortOptions(
        _ letters: Substring, of command: CommandShape, _ given: inout Set<String>
    ) -> CommandShape.Option? {
        var rest = letters
        while let letter = rest.popFirst() {
            guard let option = command.options.first(where: { $0.short == letter }) else { return nil }
            given.insert(option.name)
            guard option.takesWord else { continue }
            if rest.isEmpty { return option }
            take(String(rest.first == "=" ? rest.dropFirst() : rest), for: option.name)
            return nil
        }
        return nil
    }

    private mutating func value(of option: CommandShape.Option) {
        words = []
        if option.isRepeatable, let comma = typed.lastIndex(of: ",") { keep(through: comma) }
        addCandidates(from: option.source)
    }

    private mutating func addCandidates(from wanted: ArgumentSource) {
        switch wanted {
        case .words(let choices): words += choices.map { Completion($0, "") }
        case .targets: addTargets()
        case .records(let kind):
            if let slash = typed.firstIndex(of: "/"), RegisteredKind.called(String(typed[..<slash]))?.kind == kind {
                keep(through: slash)
            }
            source = wanted
        default: source = wanted
        }
    }

    /// Completes the forms `ec`, `ec orders` and `ec/orders eb/first`.
    private mutating func addTargets() {
        if let slash = typed.firstIndex(of: "/") {
            guard let kind = RegisteredKind.called(String(typed[..<slash])) else { return }
            keep(through: slash)
            source = .records(kind.kind)
        } else if let first = operands.first, !first.contains("/") {
            guard let kind = RegisteredKind.called(first) else { return }
            source = .records(kind.kind)
        } else {
            if let comma = typed.lastIndex(of: ",") { keep(through: comma) }
            source = .kinds
        }
    }

    /// Moves the text up to and including `index` from `typed` to `lead`: it is complete.
    private mutating func keep(through index: String.Index) {
        lead += typed[...index]
        typed = String(typed[typed.index(after: index)...])
    }

    private mutating func take(_ text: String, for name: String) {
        guard let option = ConnectionOptions.options.first(where: { $0.name == name }) else { return }
        // An invalid value is ignored here. The command reports it when the line is run.
        do { try option.assign(&connection, text) } catch { return }
    }
}

/// A candidate word with its meaning.
struct Completion: Sendable, Equatable {
    let word: String
    var meaning: String

    init(_ word: String, _ meaning: String) {
        self.word = word
        self.meaning = meaning
    }
}
