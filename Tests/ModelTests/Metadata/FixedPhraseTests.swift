import Model
import Testing

/// The texts are those of released versions; they must stay as they are.
struct FixedPhraseTests {
    private static let released: [(FixedPhrase, String)] = [
        (.subject("orders-1"), "orders-1:"), (.foreignCluster, "belongs to cluster"), (.silentHost, "machine"),
        (.plan, "plan:"), (.presentState, "now:"), (.cordoned, "is cordoned"), (.drained, "is drained"),
        (.lacksLabel, "does not have the label"), (.awaitedHost("b"), "waits for machine b,"),
        (.missingRole("web"), "role \"web\","), (.secretNameTaken, "Lodestone needs the name"),
        (.lowerSize, "lower spec.size"), (.membersStarting, "the members are starting"),
    ]

    @Test(arguments: released)
    func wording(phrase: FixedPhrase, text: String) { #expect(phrase.description == text) }

    @Test func silentHost() {
        var stored = Finding(.hostSilent, .warning, "machine \"b\" does not answer (\"c\" is unknown)", remedy: "")
        #expect(stored.silentHost == "b")
        #expect(Finding(silentHost: "b", members: [], "does not answer (\"c\" is unknown)", remedy: "") == stored)
        stored.code = .orphanMembers
        #expect(stored.silentHost == nil)
    }

    @Test(arguments: [("belongs to cluster 8e9e", "8e9e"), ("it belongs to cluster 8e9e", nil), ("", nil)])
    func foreignCluster(message: String, id: String?) {
        var member = MemberStatus()
        member.message = message
        #expect(member.foreignClusterID == id)
    }

    @Test func memberExit() {
        let time = Timestamp(secondsSinceEpoch: 1_800_000_000)
        let stored = RecordedError(code: "MemberExited", description: "orders-10: was killed", at: time)
        #expect(RecordedError(exitOf: "orders-10", "was killed", at: time) == stored)
        #expect(stored.isExit(of: "orders-10"))
        #expect(!stored.isExit(of: "orders-1"))
    }
}
