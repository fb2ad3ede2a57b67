import TestSupport
import Testing

@testable import Etcd

struct KeyPagePlanTests {
    /// Reads all pages of a keyspace in memory, and counts like a member: every key of every range.
    private func read(
        _ keys: [[UInt8]], _ range: KeyRange = .all, fences: [[UInt8]] = [], walls: [[UInt8]] = [], limit: Int = 100
    ) -> (keys: [[UInt8]], requests: Int, largest: Int) {
        var found: [[UInt8]] = []
        var requests = 0
        var largest = 0
        var trail = KeyTrail()
        while true {
            let after = found.last
            var plan = KeyPagePlan(range, limit: limit, after: after, trail: trail, fences: fences, walls: walls)
            var page: [[UInt8]] = []
            while page.count < limit, let part = plan.next {
                let start = Self.position(of: part.start, in: keys)
                let end = part.upperBound.map { Self.position(of: $0, in: keys) } ?? keys.count
                let inside = keys[start..<max(start, end)]
                requests += 1
                // Without a known key, only fences can keep the first range short.
                if after != nil || !fences.isEmpty || !walls.isEmpty { largest = max(largest, inside.count) }
                page += inside.prefix(limit - page.count)
                plan.complete(Array(inside))
            }
            guard !page.isEmpty else { return (found, requests, largest) }
            found += page
            trail = KeyTrail()
            trail.append(page)
        }
    }

    static func position(of key: [UInt8], in keys: [[UInt8]]) -> Int {
        var (low, high) = (0, keys.count)
        while low < high {
            let middle = (low + high) / 2
            if keys[middle].precedes(key) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    @Test("Pages have every key once and in order", arguments: SampleKeys.allCases)
    func exactness(_ shape: SampleKeys) {
        let divisor = Soak.rounds(5, long: 1)
        let keys = shape.keys(dividedBy: divisor)
        #expect(read(keys).keys == keys)
        let fences = stride(from: 0, to: keys.count, by: 700 / divisor).map { keys[$0] }
        #expect(read(keys, fences: fences).keys == keys)
    }

    @Test("No range passes a wall, whatever the keys and the fences are", arguments: SampleKeys.allCases)
    func walls(_ shape: SampleKeys) {
        let keys = shape.keys(dividedBy: 5)
        let walls = stride(from: 150, to: keys.count, by: 150).map { keys[$0] }
        let result = read(keys, fences: [bytes("/"), bytes("z")], walls: walls)
        #expect(result.keys == keys && result.largest <= 150, "\(result.largest) keys in one range")
    }

    @Test("A page of a large keyspace needs few requests, and no range with a far end")
    func cost() {
        let pages = Soak.rounds(200, long: 500)
        let keys = (0..<pages * 100).map { bytes("user-\(String(1_000_000 + $0).dropFirst())") }
        let (found, requests, largest) = read(keys)
        #expect(found == keys)
        #expect(largest <= 10_000, "\(largest) keys in one range")
        #expect(requests <= pages * 6, "\(requests) requests for \(pages) pages")
    }

    @Test("A long page leaves a subtree of long keys in a few requests, and passes no wall")
    func longPages() {
        let keys = (100..<200).flatMap { part in
            (100..<150).map { bytes("/registry/kind-\(part / 10)/a-namespace-with-a-long-name-\(part % 10)/web-\($0)") }
        }
        let (found, requests, _) = read(keys, limit: 1000)
        #expect(found == keys && requests <= 40, "\(requests) requests for 5 pages")
        #expect(read(keys, walls: stride(from: 700, to: 5000, by: 700).map { keys[$0] }, limit: 1000).largest <= 700)
    }

    @Test("Fences keep the ranges of a first page short, and only the keys of the range are read")
    func fences() {
        let keys = SampleKeys.kubernetes.keys
        let fences = (0..<37).map { bytes("/registry/events/ns-\($0)/") }
        let range = KeyRange.prefix("/registry/services/")
        #expect(read(keys, range).keys == keys.filter(range.contains))
        let events = KeyRange.prefix("/registry/events/")
        let (found, _, largest) = read(keys, events, fences: fences)
        #expect(found == keys.filter(events.contains))
        #expect(largest <= max(found.count / 4, 100), "\(largest) of \(found.count) keys in one range")
    }
}
