import TestSupport
import Testing

@testable import Etcd

struct KeyspacePlanTests {
    /// A keyspace in memory that answers like a member, and counts the cost of its answers.
    private struct Simulation {
        let keys: [[UInt8]]
        /// The size of the key at an index with its value.
        let size: (Int) -> Int
        var requests = 0
        /// The bytes of the refused answers, which a member has built in vain.
        var refused = 0
        /// The most bytes of answers that the reader held at a time.
        var held = 0
        /// The number of keys that a member would have visited: every key of every requested range.
        var visited = 0
        /// The most keys in the range of one request.
        var widest = 0

        mutating func answer(_ fetch: KeyspacePlan.Fetch) -> (page: KeyspacePlan.Page, keys: [[UInt8]]) {
            let lower = KeyPagePlanTests.position(of: fetch.range.start, in: keys)
            let upper = fetch.range.upperBound.map { KeyPagePlanTests.position(of: $0, in: keys) } ?? keys.count
            let count = max(upper - lower, 0)
            let taken = Array(keys[lower..<lower + min(count, fetch.limit)])
            requests += 1
            visited += count
            widest = max(widest, count)
            let stride = max(taken.count / 40, 1)
            let sample = taken.enumerated().filter { ($0.offset + 1) % stride == 0 || $0.offset == taken.count - 1 }
            let page = KeyspacePlan.Page(
                keyCount: taken.count, count: Int64(count),
                byteCount: taken.indices.reduce(0) { $0 + size(lower + $1) },
                sample: sample.map(\.element))
            return (page, taken)
        }
    }

    /// Runs a plan to its end, with answers in random order.
    private func read(
        _ keys: [[UInt8]], _ range: KeyRange, _ options: KeyspaceReader.Options,
        size: @escaping (Int) -> Int = { _ in 1000 }
    ) -> (keys: [[UInt8]], simulation: Simulation) {
        var simulation = Simulation(keys: keys, size: size)
        var plan = KeyspacePlan(range: range, options: options)
        var underWay: [KeyspacePlan.Fetch] = []
        var arrived: [Int: [[UInt8]]] = [:]
        var sizes: [Int: Int] = [:]
        var delivered: [[UInt8]] = []
        while !plan.isFinished {
            while let fetch = plan.nextFetch() { underWay.append(fetch) }
            if let id = plan.nextDelivery() {
                delivered.append(contentsOf: arrived.removeValue(forKey: id) ?? [])
                sizes[id] = nil
                continue
            }
            guard let index = TestSeed.shuffle(Array(underWay.indices)).first else {
                Issue.record("The plan waits, but no request is open.")
                break
            }
            let fetch = underWay.remove(at: index)
            let (page, pageKeys) = simulation.answer(fetch)
            guard page.byteCount <= fetch.byteLimit ?? .max else {
                simulation.refused += page.byteCount
                plan.refuse(fetch.id)
                continue
            }
            arrived[fetch.id] = pageKeys
            sizes[fetch.id] = page.byteCount
            simulation.held = max(simulation.held, sizes.values.reduce(0, +))
            plan.complete(fetch.id, page)
        }
        #expect(underWay.isEmpty)
        return (delivered, simulation)
    }

    @Test("No request reaches across a given cut", arguments: SampleKeys.allCases)
    func givenCuts(_ shape: SampleKeys) {
        let keys = shape.keys(dividedBy: Soak.rounds(10, long: 1))
        var options = KeyspaceReader.Options()
        options.firstPageKeys = 20
        options.cuts = stride(from: 0, to: keys.count, by: 300).map { keys[$0] }
        let (delivered, simulation) = read(keys, .all, options)
        #expect(delivered == keys && simulation.widest <= 300)
    }

    @Test(
        "Every key is read once and in order, with few requests that visit few other keys",
        arguments: SampleKeys.allCases)
    func exactness(_ shape: SampleKeys) {
        let keys = shape.keys(dividedBy: Soak.rounds(3, long: 1))
        var options = KeyspaceReader.Options()
        options.maximumPageKeys = 500
        options.firstPageKeys = 100
        let (delivered, simulation) = read(keys, .all, options)
        #expect(delivered == keys)
        // Pages of a range with an open end would visit half the keyspace each, here 20 times all keys.
        #expect(simulation.visited <= keys.count * 9, "\(shape): \(simulation.visited) visited keys")
        #expect(simulation.requests <= keys.count / 500 * 5 + 120, "\(shape): \(simulation.requests) requests")
    }

    @Test(
        "A range of the keyspace is read without its neighbours",
        arguments: [
            KeyRange.prefix("/registry/pods/ns-01"), .prefix("/registry/pods/ns-029/"), .prefix("nothing"),
            .from([UInt8]("/registry/pods/ns-05".utf8)), .key("/registry/pods/ns-000/pod-0000007"),
            .range([UInt8]("/registry/pods/ns-003".utf8), before: [UInt8]("/registry/pods/ns-03".utf8)),
            .range([UInt8]("b".utf8), before: [UInt8]("a".utf8)),
        ])
    func parts(_ range: KeyRange) {
        let keys = SampleKeys.decimal.keys
        #expect(read(keys, range, KeyspaceReader.Options()).keys == keys.filter(range.contains))
    }

    @Test("Pages shrink when values grow, and grow by a factor of two at most")
    func pageSize() throws {
        var options = KeyspaceReader.Options()
        options.pageBytes = 100_000
        options.firstPageKeys = 10
        var plan = KeyspacePlan(range: .all, options: options)
        let start = plan.nextFetch()
        let first = try #require(start)
        #expect(first.limit == 15)
        let sample = [bytes("a0"), bytes("a5"), bytes("a9")]
        plan.complete(first.id, .init(keyCount: 15, count: 100_000, byteCount: 150, sample: sample))
        let following = plan.nextFetch()
        let second = try #require(following)
        #expect(second.limit == 30)
        plan.complete(second.id, .init(keyCount: 30, count: 5_000, byteCount: 30 * 50_000, sample: sample))
        let third = plan.nextFetch()
        #expect(third?.limit == 3)
    }

    @Test(
        "Large values among small ones are read in bounded memory, and few are sent in vain",
        arguments: [1_500_000, 30_000_000], [0..<120, 5000..<5120, 9880..<10_000])
    func largeValues(size: Int, at large: Range<Int>) {
        let keys = (0..<10_000).map { bytes("/k/\(100_000 + $0)") }
        let options = KeyspaceReader.Options()
        let (delivered, simulation) = read(keys, .all, options) { large.contains($0) ? size : 30 }
        #expect(delivered == keys)
        #expect(simulation.held <= options.pagesInFlight * options.largestPage + size)
        #expect(simulation.refused <= 8 * large.count * size, "\(simulation.refused / size) values")
        #expect(simulation.requests <= 1000, "\(simulation.requests) requests")
    }

    @Test("The end of a group of long keys is found with few requests", arguments: [2000, 100_000])
    func longKeys(length: Int) {
        let long = (0..<100).map { bytes("/a/" + String(repeating: "x", count: length) + "\(1000 + $0)") }
        let keys = long + (0..<2000).map { bytes("/b/\(10_000 + $0)") }
        var options = KeyspaceReader.Options()
        options.maximumPageKeys = 20
        let (delivered, simulation) = read(keys, .all, options)
        #expect(delivered == keys)
        #expect(simulation.requests <= 1000, "\(simulation.requests) requests")
    }
}
