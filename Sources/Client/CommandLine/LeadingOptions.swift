/// The options that stand before the command or between the words of its name, as in `-n team-a get ec` and
/// `migrate -n team-a approve orders`.
///
/// The option names of all commands decide which words are values. `-f` has a value except in `logs`, so before the
/// command it has one.
struct LeadingOptions: Sendable, Equatable {
    /// These options with their values.
    private(set) var words: [String] = []
    /// The first option that no command has, without its value; nil if there is none.
    private(set) var unknown: String?
    /// The name of the command and everything after it.
    let rest: [String]

    /// Words that begin with a dash and are not read as options here.
    private static let others = ["-", "--", "-h", "--help", "--version"]

    /// Splits a command line without the name of the program.
    init(_ arguments: some Collection<String>, commands: [CommandShape]) {
        var (name, rest): ([String], ArraySlice<String>) = ([], Array(arguments)[...])
        while true {
            let (after, unknown) = Self.skipOptions(rest, commands)
            let longer = name + after.prefix(1)
            let isName = !after.isEmpty && commands.contains { $0.words.starts(with: longer) }
            // After a complete name, the options belong to the command and its arguments follow.
            guard isName || after.isEmpty || !commands.contains(where: { $0.words == name }) else { break }
            words += rest[..<after.startIndex]
            self.unknown = self.unknown ?? unknown
            rest = after
            guard isName else { break }
            name = longer
            rest = rest.dropFirst()
        }
        self.rest = name + rest
    }

    /// Returns the words after the options with which `words` begin, and the first option that no command has.
    private static func skipOptions(
        _ words: ArraySlice<String>, _ commands: [CommandShape]
    ) -> (rest: ArraySlice<String>, unknown: String?) {
        var (rest, unknown): (ArraySlice<String>, String?) = (words, nil)
        while let word = rest.first, word.hasPrefix("-"), !others.contains(word) {
            let count = wordCount(of: word, commands)
            if count == nil { unknown = unknown ?? word.split(separator: "=").first.map(String.init) }
            rest = rest.dropFirst(count ?? 1)
        }
        return (rest, unknown)
    }

    /// Returns 2 if the next word is the value of an option, else 1; nil if no command has the option.
    private static func wordCount(of word: String, _ commands: [CommandShape]) -> Int? {
        let options = commands.lazy.flatMap(\.options)
        if word.hasPrefix("--") {
            let parts = word.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            return options.first { $0.name == parts[0] }.map { $0.takesWord && parts.count == 1 ? 2 : 1 }
        }
        var letters = word.dropFirst()
        while let letter = letters.popFirst() {
            let named = options.filter { $0.short == letter }
            guard !named.isEmpty else { return nil }
            if named.contains(where: \.takesWord) { return letters.isEmpty ? 2 : 1 }
        }
        return 1
    }
}
