import Hosts
import Model
import Testing

struct QuarantineExpiryTests {
    /// A host is asked every hour from its start; all figures are hours.
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let arrival: Int
        let deletion: Int
        let limit: @Sendable (Int) -> Int
        let clockError: @Sendable (Int) -> Int

        init(
            _ text: String, arrival: Int = 1, deletion: Int, limit: @escaping @Sendable (Int) -> Int = { _ in 24 },
            clockError: @escaping @Sendable (Int) -> Int = { _ in 0 }
        ) {
            testDescription = text
            self.arrival = arrival
            self.deletion = deletion
            self.limit = limit
            self.clockError = clockError
        }
    }

    static let cases: [Case] = [
        Case("a right clock", deletion: 32),
        Case("no quarantine", deletion: 2, limit: { _ in 0 }),
        Case("a short quarantine", deletion: 6, limit: { _ in 2 }),
        Case("overdue at the start", arrival: -100, deletion: 6),
        Case("spared for a moment", deletion: 37, limit: { $0 == 30 ? 99 : 24 }),
        Case("ahead after the start", arrival: -1, deletion: 30, clockError: { (0...5).contains($0) ? 999 : 0 }),
        Case("behind after the start", arrival: -100, deletion: 7, clockError: { $0 == 0 ? -999 : 0 }),
        Case("set ahead for ever", deletion: 32, clockError: { $0 > 2 ? 999 : 0 }),
        Case("behind when the note was written", deletion: 32, clockError: { $0 < 2 ? -999 : 0 }),
        Case("set back", deletion: 42, clockError: { $0 > 2 ? -10 : 0 }),
    ]

    private static func hours(_ count: Int) -> Duration { .seconds(count * 3600) }

    @Test("A wrong clock does not shorten the quarantine", arguments: cases)
    func deletion(_ story: Case) {
        func clock(_ hour: Int) -> Timestamp {
            Timestamp(secondsSinceEpoch: 1_800_000_000) + Self.hours(hour + story.clockError(hour))
        }
        var expiry = QuarantineExpiry()
        let deletion = (0...100).first { hour in
            let homes = hour < story.arrival ? [:] : ["a": clock(story.arrival)]
            let limit = Self.hours(story.limit(hour))
            return expiry.due(among: homes, olderThan: limit, now: clock(hour), uptime: Self.hours(hour)) == ["a"]
        }
        #expect(deletion == story.deletion)
    }
}
