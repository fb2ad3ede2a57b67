import TestSupport
import Testing

/// Alerts link to `docs/troubleshooting.md`; `DocumentationTests` parses its commands.
struct TroubleshootingTests {
    /// Codes whose severity is computed beside that of a critical finding, but is at most a warning.
    private static let neverCritical: Set<Substring> = [
        "GatewayDegraded",
        "DrillOverdue", "HeartbeatUnfit", "LearnerDiffers", "NetworkSlow", "VersionDefective",
    ]

    @Test("Each finding that can be critical has an entry with causes and steps")
    func entries() async throws {
        let sources = try await ProjectFiles.sources().map(\.text).filter { $0.contains("Finding") }
        let declarations = sources.flatMap { $0.matches(of: /static let (\w+): FindingCode = "(\w+)"/) }
        let codes = Dictionary(declarations.map { ($0.1, $0.2) }) { first, _ in first }
        let grave = Set(sources.flatMap { Self.graveCodes(in: $0, among: codes) }).subtracting(Self.neverCritical)
        #expect(grave.isSuperset(of: ["AlarmNoSpace", "HashesDiffer", "MemberSilent", "QuorumAtRisk"]))

        let page = try #require(readTextFile("\(Project.root)/docs/troubleshooting.md"))
        var explained: Set<Substring> = []
        for entry in page.split(separator: "\n##") {
            let named = entry.matches(of: /<a id="([a-z]+)"><\/a>`(\w+)`/)
            guard !named.isEmpty else { continue }
            let isComplete = entry.contains("**Causes.**") && entry.contains("\n1. ")
            #expect(isComplete, "\(entry.prefix { $0 != "\n" }) lacks causes or steps")
            for (_, anchor, code) in named.map(\.output) {
                let isCode = codes.values.contains(code)
                #expect(isCode && anchor == code.lowercased(), "\(code) is no finding, or has a wrong anchor")
                let isFirst = explained.insert(code).inserted
                #expect(isFirst, "\(code) has two entries")
            }
        }
        let missing = grave.subtracting(explained).sorted()
        #expect(missing == [], "add these findings to docs/troubleshooting.md")
    }

    /// The codes that a source file may report as critical.
    ///
    /// Where the code is a variable, all codes of the file count.
    private static func graveCodes(in source: String, among codes: [Substring: Substring]) -> [Substring] {
        func named(in text: Substring) -> [Substring] { text.matches(of: /\.(\w+)/).compactMap { codes[$0.1] } }
        // `MajorityVerdict` makes a critical finding of each confirmed disagreement.
        if source.contains("return Disagreement(") { return named(in: source[...]) }
        guard source.contains(".critical") else { return [] }
        var grave: [Substring] = []
        for call in source.matches(of: /[^A-Za-z]Finding\(\s*(?:\/\/.*\s*)*([^,\n]+),\s*([^,\n]+)/) {
            let (_, code, severity) = call.output
            let isMild = severity.wholeMatch(of: /(?:.*\? \.(?:info|warning) : )?\.(?:info|warning)/) != nil
            // An initializer with labels sets the severity itself.
            guard !isMild, !code.starts(with: /\w+:/) else { continue }
            grave += named(in: named(in: code).isEmpty ? source[...] : code)
        }
        return grave
    }
}
