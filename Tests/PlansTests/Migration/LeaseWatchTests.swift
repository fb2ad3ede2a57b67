import Model
import Testing

@testable import Plans

struct LeaseWatchTests {
    /// The counts of the watch, second by second, for a lease that a client renews at this interval.
    private func counts(life: Int64, renewal: Int64?, throughGateway: Bool = false, seconds: Int64) -> [Int64?] {
        var watch = LeaseWatch()
        return (0..<seconds).map { second in
            let now = Timestamp(secondsSinceEpoch: 1000 + second)
            let age = renewal.map { second % $0 } ?? second
            watch.takeList(age < life ? [7] : [], at: now)
            if throughGateway, let renewal, second >= renewal { watch.noteGateway(renewing: [7]) }
            let reading = LeaseReading(granted: .seconds(life), remaining: .seconds(life - age - 1), term: 2)
            watch.takeLooks(at: watch.dueLooks(at: now), [7: reading], during: now...now)
            return watch.renewed(at: now)
        }
    }

    @Test("A holder is found, and never taken for absent before", arguments: [(10, 3), (30, 10), (60, 20), (60, 30)])
    func holder(life: Int64, renewal: Int64) {
        let seen = counts(life: life, renewal: renewal, seconds: life * 3)
        #expect(seen.last == 1 && !seen.contains(0))
    }

    @Test("A lease without a holder is decided before it ends, and a long one at once")
    func abandoned() {
        let short = counts(life: 15, renewal: nil, seconds: 14)
        #expect(short[5] == nil && short[13] == 0)
        #expect(counts(life: 3600, renewal: nil, seconds: 1) == [0])
    }

    @Test("A holder behind a gateway is no risk")
    func gateway() {
        let seen = counts(life: 30, renewal: 10, throughGateway: true, seconds: 60)
        #expect(seen[11] == 0 && !seen.contains(1))
    }
}
