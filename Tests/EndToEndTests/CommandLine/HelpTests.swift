import TestSupport
import Testing

/// The help of the executable, which also has the commands for services.
struct HelpTests {
    private func help(_ arguments: [String]) async throws -> String {
        let result = try await ChildProcess.run(ControllerFixture.executable, arguments)
        try #require(result.status == 0, "\(arguments): \(result.errors)")
        return result.output
    }

    @Test("The help has at most 50 lines, begins with the first steps, and names all but the internal commands")
    func overview() async throws {
        let (short, all) = (try await help(["--help"]), try await help(["help", "--all"]))
        let lines = short.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
        #expect(lines.count <= 50 && lines.allSatisfy { $0.count <= 120 }, "\(short)")
        #expect(lines.first { $0.hasPrefix("  ") }?.hasPrefix("  check ") == true)
        #expect(!all.contains("without a group"))
        let parts = all.split(separator: "Internal commands:")
        try #require(parts.count == 2)
        let words = Set(short.split { " ,[]|\n".contains($0) })
        let names = parts[0].matches(of: #/\n {2}([a-z-]+(?: [a-z-]+)*) {2}/#).map(\.1)
        #expect(names.count > 100)
        for name in names { #expect(words.isSuperset(of: name.split(separator: " ")), "\(name)") }
        #expect(parts[1].contains("controller witness") && !words.contains("witness"))
    }

    @Test("By default, the controller and its members listen only on loopback")
    func loopback() async throws {
        let text = try await help(["controller", "--help"]).split { $0.isWhitespace }.joined(separator: " ")
        #expect(text.contains("of the API (default: 127.0.0.1:7420"), "\(text)")
        #expect(text.contains("the others reach (default: 127.0.0.1)"), "\(text)")
    }

    @Test(
        "The commands that change a data directory follow the common grammar",
        arguments: ["host join", "secrets-key rotate", "secrets-key prune", "store move", "controller restore"])
    func grammar(command: String) async throws {
        let text = try await help(command.split(separator: " ").map(String.init) + ["--help"])
        for option in ["--dry-run", "--yes", "--output"] { #expect(text.contains(option), "\(option)") }
    }
}
