import Testing

@testable import Client

struct CommandSuggestionTests {
    @Test(
        "An unknown command leads to those that do its task",
        arguments: [
            ("rollback", ["migrate rollback", "rollout revert", "restore"]), ("failover", ["migrate failover"]),
            ("repair", ["recover"]), ("Health", ["status", "check"]), ("drain", ["host drain"]),
            ("approve", ["migrate approve", "rollout approve"]), ("repot", ["report"]),
            ("failovr", ["migrate failover"]), ("xylophone", []),
        ] as [(String, [String])])
    func commands(word: String, meant: [String]) {
        #expect(CommandSuggestion.commands(for: word, among: Program.clientCommands.map { $0.name }) == meant)
    }
}
