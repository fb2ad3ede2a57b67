import TestSupport
import Testing

@testable import Client

struct DocumentationTests {
    private static let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")

    @Test("docs/command-line.md describes every command, option and exit code")
    func complete() throws {
        let page = try #require(readTextFile("\(Self.root)/docs/command-line.md"))
        for code in ExitCode.allCases {
            #expect(page.contains("| \(code.rawValue) | "), "exit code \(code.rawValue) is missing")
        }
        for command in Program.clientCommands { check(command, page) }
        let anchors = Set(
            page.matches(of: /\n#+ (.+)/).map {
                $0.1.lowercased().replacing(/[^a-z0-9 -]/, with: "").replacing(" ", with: "-")
            })
        for link in page.matches(of: /\]\(#([a-z0-9-]+)\)/) {
            #expect(anchors.contains(String(link.1)), "the link to #\(link.1) leads nowhere")
        }
    }

    @Test("Every command line in the docs and in the help is valid")
    func commandLines() throws {
        let pages = ["README.md"] + directoryEntries("\(Self.root)/docs").map { "docs/\($0)" }
        var lines = Program.clientCommands.flatMap { command in command.examples.map { (command.name, $0.line) } }
        for page in pages {
            var isCode = false
            for line in try #require(readTextFile("\(Self.root)/\(page)")).split(separator: "\n") {
                if line.hasPrefix("```") { isCode.toggle() }
                if isCode { lines.append((page, String(line))) }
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

    /// Parses a command line without the name of the program.
    static func parse(_ line: Substring) throws { try parse(arguments: line.split(separator: " ").map(String.init)) }

    static func parse(arguments: [String]) throws {
        let commands = Program.clientCommands
        let leading = LeadingOptions(arguments, commands: commands.map { CommandShape($0) })
        // These commands are not part of the module.
        if ["controller", "secrets-key"].contains(leading.rest.first) || leading.rest.starts(with: ["host", "join"]) {
            return
        }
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

    private func check<Root: Command>(_ command: Root.Type, _ page: String) {
        let rows = page.split(separator: "\n").filter { $0.hasPrefix("| ") }
        // The first column names the command, with a link if the page has a section for it.
        let cells = rows.compactMap { $0.split(separator: "|").first }
        #expect(cells.contains { $0.contains("`\(Root.name)`") }, "\(Root.name) is not in the table")
        let common = ["cacert", "cert", "key", "server-name", "insecure-skip-verify", "selector", "watch", "output"]
        for option in Root.options where !common.contains(option.name) {
            let names = ["--\(option.name)"] + (option.short.map { ["-\($0) ", "-\($0)`", "`-\($0)"] } ?? [])
            #expect(names.contains(where: page.contains), "--\(option.name) of \(Root.name) is missing")
        }
    }
}
