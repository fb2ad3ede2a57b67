import Model
import Testing

@testable import Hosts

struct ExpirySightingsTests {
    private static func entry(_ name: String) -> Quarantine.Entry {
        Quarantine.Entry(path: name, origin: "", reason: "", actor: "", at: Timestamp(secondsSinceEpoch: 0))
    }

    @Test("A home is deleted only if it was old enough in all calls for some time, whatever the clock showed at first")
    func patience() {
        let sightings = ExpirySightings()
        let start = ContinuousClock.now
        let (a, b) = (Self.entry("a"), Self.entry("b"))
        func lasting(_ expired: [Quarantine.Entry], after hours: Int64) -> [String] {
            sightings.lasting(expired, for: .seconds(6 * 3600), at: start + .seconds(hours * 3600)).map(\.path)
        }
        #expect(lasting([a, b], after: 0) == [])
        // The clock was corrected for a moment, by which only one of them is old enough.
        #expect(lasting([a], after: 5) == [])
        #expect(lasting([a, b], after: 6) == ["a"])
        #expect(lasting([b], after: 12) == ["b"])
        #expect(sightings.lasting([a], for: .zero, at: start) == [a])
    }
}
