import Etcd
import TestSupport
import Testing

@testable import Replication

struct RevisionShorteningTests {
    private static func key(_ random: inout some RandomNumberGenerator) -> [UInt8] {
        (0..<Int.random(in: 1...4, using: &random)).map { _ in [1, 97, 98, 255].randomElement(using: &random) ?? 1 }
    }

    private static func shorten(_ events: [WatchEvent], in etcd: ModelEtcd) async throws -> RevisionShortening {
        try await RevisionShortening(joining: RevisionChanges(revision: etcd.revision + 1, events: events)) { range in
            Int64(etcd.keys.keys.count(where: range.contains))
        }
    }

    @Test("A shortened revision makes the same changes, with no more operations, and writes no key inside a range")
    func sameChanges() async throws {
        var random = TestSeed.generator()
        for _ in 0..<Soak.rounds(200, long: 20_000) {
            var etcd = ModelEtcd()
            let keys = Set((0..<60).map { _ in Self.key(&random) })
            _ = etcd.apply(Transaction(then: keys.map { .put(PutRequest($0, [1])) }))
            let ranges: [KeyRange] = (0..<Int.random(in: 1...5, using: &random)).map { _ in
                let bounds = [Self.key(&random), Self.key(&random)].sorted { $0.lexicographicallyPrecedes($1) }
                return Bool.random(using: &random) ? .key(bounds[0]) : .range(bounds[0], before: bounds[1])
            }
            let written = Set((0..<3).map { _ in Self.key(&random) })
                .filter { key in !ranges.contains { $0.contains(key) } }
                .sorted { $0.lexicographicallyPrecedes($1) }
            var original: [Transaction.Operation] = ranges.map { .deleteRange(DeleteRangeRequest($0)) }
            original += written.map { .put(PutRequest($0, [2])) }
            original.shuffle(using: &random)
            let events = etcd.events(of: Transaction(then: original))
            var short = try await Self.shorten(events, in: etcd)
            let joined = short.operations
            try await short.shortenBounds()
            for operations in [joined, short.operations] {
                #expect(etcd.events(of: Transaction(then: operations)) == events, "\(original)")
                #expect(operations.count <= original.count, "\(original)")
                for case .deleteRange(let request) in operations {
                    #expect(!written.contains(where: request.range.contains), "\(original)")
                }
            }
        }
    }

    @Test("A key that is written and then deleted stays outside of all ranges")
    func writtenAndDeleted() async throws {
        var etcd = ModelEtcd()
        _ = etcd.apply(Transaction(then: ["a", "b", "d", "e"].map { .put(PutRequest($0, "x")) }))
        let put = Transaction.Operation.put(PutRequest("c", "x"))
        let events = etcd.events(of: Transaction(then: [put, .deleteRange(DeleteRangeRequest(.all))]))
        let ranges: [KeyRange] = [.range([97], before: [98, 0]), .key("c"), .range([100], before: [101, 0])]
        let short = try await Self.shorten(events, in: etcd)
        #expect(short.operations == [put] + ranges.map { .deleteRange(DeleteRangeRequest($0)) })
    }

    @Test("The bounds of a range are as short as its neighbours permit")
    func bounds() async throws {
        var etcd = ModelEtcd()
        _ = etcd.apply(Transaction(then: ["/a/one", "/b/one", "/b/two", "/c/one"].map { .put(PutRequest($0, "x")) }))
        let original: [Transaction.Operation] = [.deleteRange(DeleteRangeRequest(.prefix("/b")))]
        var short = try await Self.shorten(etcd.events(of: Transaction(then: original)), in: etcd)
        try await short.shortenBounds()
        #expect(short.operations == original)
    }
}
