import TestSupport
import Testing

@testable import Client

struct DocumentationTests {
    @Test("Every command line in the docs and in the help is valid")
    func commandLines() throws {
        let files: [String] = ["docs", "docs/developers"].flatMap { folder in
            directoryEntries("\(Project.root)/\(folder)").map { "\(folder)/\($0)" }
        }
        let pages = ["README.md"] + files.filter(Self.isWritten)
        var lines = Program.clientCommands.flatMap { command in command.examples.map { (command.name, $0.line) } }
        for page in pages {
            var isCode = false
            let text = try #require(readTextFile("\(Project.root)/\(page)")).replacing("\\\n", with: "")
                .replacing("\"$before\"", with: "2026-11-21T14:00:00Z")
            // Blocks in lists are indented.
            for line in text.split(separator: "\n").map({ $0.drop { $0 == " " } }) {
                if line.hasPrefix("```") { isCode.toggle() }
                if isCode { lines.append((page, String(line))) }
            }
            // Other pages also name commands without their arguments.
            if page == "docs/troubleshooting.md" {
                lines += text.matches(of: /`(lodestone\s[^`]+)`/).map {
                    (page, String($0.1).replacing("\n", with: " "))
                }
            }
        }
        #expect(lines.count > 200, "\(lines.count)")
        for (place, line) in lines {
            // A line can contain several commands, a redirection and a comment.
            for part in line.split(separator: /\s*(?:#|\||&&|>|<|;)\s*/) {
                guard let command = part.wholeMatch(of: /(?:\$ )?(?:sudo )?lodestone (.+)/)?.1 else { continue }
                #expect(throws: Never.self, "\(place): \(line)") { try Self.parse(command) }
            }
        }
    }

    /// Whether people write a page; the generated one repeats the examples of the help.
    private static func isWritten(_ page: String) -> Bool { page.hasSuffix(".md") && page != "docs/command-line.md" }

    /// Parses a command line without the name of the program; text in single quotes is one argument.
    static func parse(_ line: Substring) throws {
        try parse(arguments: line.matches(of: /'([^']*)'|[^ ]+/).map { String($0.1 ?? $0.0) })
    }

    static func parse(arguments: [String]) throws {
        let commands = Program.clientCommands
        let leading = LeadingOptions(arguments, commands: commands.map { CommandShape($0) })
        // These commands are not part of the module.
        let others = [["controller"], ["secrets-key"], ["host", "join"], ["host", "--data-dir"], ["rehearse"]]
        if others.contains(where: { leading.rest.starts(with: $0) || arguments.starts(with: $0) }) { return }
        let found = commands.filter { leading.rest.starts(with: CommandShape($0).words) }
        guard let command = found.max(by: { $0.name.count < $1.name.count }) else {
            throw TestSupportError("there is no such command")
        }
        try parse(leading, of: command)
    }

    private static func parse<Root: Command>(_ leading: LeadingOptions, of command: Root.Type) throws {
        let arguments = leading.rest.dropFirst(CommandShape(command).words.count)
        _ = try CommandParser<Root>.parse(leading.words + arguments, environment: [:])
    }
}
