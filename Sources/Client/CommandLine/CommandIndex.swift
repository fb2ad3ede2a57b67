/// The commands of a program in their groups.
struct CommandIndex {
    typealias Section = (title: String, commands: [any Command.Type])

    let commands: [any Command.Type]

    /// Every command once: the first steps, the groups, commands without a group, and the internal ones.
    var sections: [Section] {
        let rest: [any Command.Type] = listed.filter { !CommandGroup.firstSteps.contains($0.name) }
        var sections: [Section] = [("First steps", firstSteps)]
        for group in CommandGroup.all {
            let words: [String] = group.rows.flatMap { $0.words }
            sections.append((group.title, words.flatMap { word in rest.filter { Self.word(of: $0) == word } }))
        }
        sections.append(("Commands without a group", ungrouped))
        sections.append(("Internal commands", commands.filter { CommandGroup.internalCommands.contains($0.name) }))
        return sections.filter { !$0.commands.isEmpty }
    }

    var firstSteps: [any Command.Type] {
        CommandGroup.firstSteps.compactMap { name in commands.first { $0.name == name } }
    }

    /// The commands that `CommandGroup` lacks.
    var ungrouped: [any Command.Type] {
        let words: [String] = CommandGroup.all.flatMap(\.rows).flatMap { $0.words }
        return listed.filter { !words.contains(Self.word(of: $0)) && !CommandGroup.firstSteps.contains($0.name) }
    }

    /// The commands whose names continue a name, without the internal ones.
    func subcommands(of name: String) -> [any Command.Type] { listed.filter { $0.name.hasPrefix("\(name) ") } }

    /// A word with its subcommands, such as `alarm list|disarm`; they are in brackets if the word is a command too.
    ///
    /// - Returns: nil if the program has no such command.
    func family(of word: String) -> String? {
        let others: String = subcommands(of: word).map { $0.name.dropFirst(word.count + 1) }.joined(separator: "|")
        guard listed.contains(where: { $0.name == word }) else { return others.isEmpty ? nil : "\(word) \(others)" }
        return others.isEmpty ? word : "\(word) [\(others)]"
    }

    private var listed: [any Command.Type] { commands.filter { !CommandGroup.internalCommands.contains($0.name) } }

    private static func word(of command: any Command.Type) -> String { String(command.name.prefix { $0 != " " }) }
}
