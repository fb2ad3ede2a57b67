import TestSupport
import Testing

/// The sources still produce each reason that a condition of a release could have.
///
/// These tests read text. They do not know which condition gets a reason, or when.
struct ReleasedReasonTests {
    /// Text that names a reason without giving it to a condition, as expressions of Perl.
    private static let mentions: [String] = [
        // A comment.
        #"(?<!\S)//.*"#,
        // A comparison, a pattern, or a list to search.
        #"[=!]=\s+[\w."]+"#, #"[\w."]++(?=\s+[=!]=)"#, #"\bcase\s+[\w."]+(?:,\s+[\w."]+)*(?::| where)"#,
        #"\[\s*[\w."]+(?:,\s+[\w."]+)*,?\s*\]"#, #"\b(?:contains|hasPrefix|hasSuffix)\([\w."]+"#,
        // An event, a line of the log, or a heading.
        #"(?:\.(?:normal|warning|error|info|debug)|Column)\(\s*(?:\w+,\s+)?[\w."]+"#,
        // A declaration; a constant counts where it is used.
        #"\b(?:case|static let) \S+(?: \w+)? = "\w+""#,
    ]

    /// The matches of an expression of Perl, which may span lines.
    private static func matches(of pattern: String, below paths: [String]) async throws -> Set<String> {
        let script: String = #"LC_ALL=C grep -rohzP --include='*.swift' "$0" "$@" | tr '\0' '\n' | sort -u"#
        let found = try await ChildProcess.run("/bin/sh", ["-c", script, pattern] + paths, timeout: .seconds(120))
        try #require(found.errors.isEmpty, "\(found.errors)")
        return Set(found.output.split(separator: "\n").map { String($0) })
    }

    @Test("Released reasons are still produced, and not only mentioned")
    func produced() async throws {
        let folders: [String] = ["Controller", "Data", "Fleet", "Inspectors", "Model", "Plans", "Server"]
        let paths: [String] = folders.map { "\(Project.root)/Sources/\($0)" }
        let skipped: String = "(?:\(Self.mentions.joined(separator: "|")))(*SKIP)(*FAIL)|"
        var used: Set<String> = try await Self.matches(of: skipped + #""[A-Z]\w+"|\b[A-Z]\w+\.\w+"#, below: paths)
        let members: Set<Substring> = Set(used.compactMap { $0.split(separator: ".").last })
        let constants = try await Self.matches(of: #"static let \K\w+(?:: String)? = "[A-Z]\w+""#, below: paths)
        for constant in constants {
            let words: [Substring] = constant.split { $0 == " " || $0 == ":" }
            if members.contains(words[0]) { used.insert(String(words[words.count - 1])) }
        }
        let missing: [String] = try ProjectFiles.released("reasons.txt").filter { !used.contains("\"\($0)\"") }
        #expect(missing == [], "released reasons stay; see docs/compatibility.md")
    }

    @Test("Phases, verdicts and codes that were released as reasons keep their names")
    func derived() throws {
        for line in try ProjectFiles.released("derived-reasons.txt") {
            let words: [Substring] = line.split(separator: " ")
            let source: String = try #require(readTextFile("\(Project.root)/Sources/\(words[0])"))
            let missing: [Substring] = words.dropFirst().filter { !source.contains(" = \"\($0)\"") }
            #expect(missing == [], "\(words[0])")
        }
    }
}
