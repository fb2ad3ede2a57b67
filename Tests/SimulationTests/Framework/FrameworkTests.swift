import Model
import Testing

@Suite struct FrameworkTests {
    /// Fails in about half of its lives.
    private enum Coin: Scenario {
        static let expected = ["toss", "edge"]

        static func live(_ life: Life) {
            life.advance(by: .seconds(7))
            life.count("toss", "the coin is tossed")
            life.require(life.chance(50), .quorumKept, "it shows tails")
            life.note("too late for the history of a failure")
        }
    }

    @Test func aFailureHasItsCommandAndItsHistory() async throws {
        let simulation = Simulation<Coin>(suite: "CoinTests")
        let result = await simulation.run(lives: 100)
        #expect(result.counts == ["toss": 100])
        let first = try #require(result.failures.first)
        let problems = simulation.problems(in: result)
        try #require(problems.count == 2)
        let lines = problems[0].split(separator: "\n")
        try #require(lines.count == 4)
        #expect(lines[0] == "no effect gives up a quorum: it shows tails")
        #expect(lines[2].hasPrefix("LODESTONE_LIFE=\(first.life) scripts/test --seed "))
        #expect(lines[2].hasSuffix("--filter CoinTests"))
        #expect(lines[3] == "7s the coin is tossed")
        #expect(problems[1] == "in no life: edge")
    }
}
