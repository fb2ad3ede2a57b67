import TestSupport
import Testing

/// The text that Helm prints after an installation.
struct HelmNotesTests {
    @Test("Every command of Lodestone in the notes of the chart is valid, and its files exist")
    func commandLines() throws {
        let notes = try #require(readTextFile("\(Project.root)/manifests/helm/lodestone/templates/NOTES.txt"))
        let lines = notes.split(separator: "\n").filter { $0.hasPrefix("  ") }
        let commands = lines.compactMap { $0.firstMatch(of: /\slodestone ([^<>|&]+)/)?.1 }
        #expect(commands.count == 5, "\(commands)")
        for command in commands {
            #expect(throws: Never.self, "\(command)") { try DocumentationTests.parse(command) }
        }
        let input = try #require(notes.firstMatch(of: /< (\S+)/)?.1)
        let name = try #require(notes.firstMatch(of: /wait ec\/(\S+)/)?.1)
        #expect(readTextFile("\(Project.root)/\(input)")?.contains("  name: \(name)\n") == true)
    }
}
