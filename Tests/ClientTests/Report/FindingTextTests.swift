import Model
import Testing

@testable import Client

struct FindingTextTests {
    private static let remedies: [(remedy: Remedy, steps: [String])] = [
        ("Do not stop 10.0.0.1. Run `echo a. b` now.", ["Do not stop 10.0.0.1.", "Run `echo a. b` now."]),
        ("Free it: run `a`, `b`, then `c`. Wait.", ["Free it: run `a`.", "Then run `b`.", "Then run `c`.", "Wait."]),
        ("Replace m1. 1. Stop it. 2. Run `a`. 3. Wait.", ["Replace m1.", "1. Stop it.", "2. Run `a`.", "3. Wait."]),
        ("If it is lost, `a` prints the steps.", ["If it is lost, `a` prints the steps."]),
    ]
    private static let messages: [(message: String, parts: [String])] = [
        ("no quorum: 1 of 3 members has its data", ["No quorum: 1 of 3 members has its data"]),
        ("m1 differs (m2: 1; m1: 2); the key is \"a; b\"", ["m1 differs (m2: 1; m1: 2)", "The key is \"a; b\""]),
        ("backup b failed: /var/b: disk full. Free it", ["backup b failed: disk full", "Location: /var/b", "Free it"]),
    ]

    @Test("Each step of a remedy has a line, and a headline has one fact")
    func lines() {
        for (remedy, steps) in Self.remedies { #expect(FindingText.steps(of: remedy) == steps) }
        for (message, parts) in Self.messages { #expect([Headline(message).text] + Headline(message).details == parts) }
    }

    @Test("The dashboard has the same lines", .enabled(if: DashboardModule.canRun, "Node.js is not installed"))
    func dashboard() async throws {
        let page = DashboardModule(file: "parts.js")
        let steps = try await page.map(
            Self.remedies.map(\.remedy.steps.encoded),
            """
            (steps) => page.sentences(steps).map((parts) =>
                parts.map(({ text, command, line }) => text + (command ? "`" + line + "`" : "")).join(""))
            """)
        #expect(steps == Self.remedies.map(\.steps.encoded))
        let headlines = try await page.map(Self.messages.map(\.message.encoded), "page.headline")
        #expect(headlines == Self.messages.map(\.parts.encoded))
    }
}
