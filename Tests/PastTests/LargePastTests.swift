import Etcd
import Model
import Past
import TestSupport
import Testing

/// The past of data that is, or once was, larger than a page or a limit.
@Suite(.timeLimit(.minutes(10)))
struct LargePastTests {
    @Test("Only the keys that exist count for the limit, however large their prefix once was")
    func onceLarge() async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            try await cluster.put("/app/a", "1")
            let first = try await cluster.backUp(as: "first")
            for number in 0..<20 { try await cluster.put("/app/tmp/\(number)", String(repeating: "v", count: 1000)) }
            try await cluster.client.delete(.prefix("/app/tmp/"))
            let last = try await cluster.put("/app/z", "2")
            try await cluster.record(after: first, through: last)
            func read(at revision: Int64) async throws -> [String] {
                try await cluster.reader(window: 3000).content(
                    of: [.prefix("/app/")], at: PastPoint(revision: revision), in: cluster.place, limit: 1000
                ) { _ in true }.keys.map(\.keyText)
            }
            #expect(try await read(at: last) == ["/app/a", "/app/z"])
            await expectRefusal("select fewer keys") { try await read(at: last - 2) }
        }
    }

    @Test("Pages of differences end at their size, and later ones do not read the log again")
    func differences() async throws {
        try await RecordedCluster.run(isSealed: false) { cluster in
            let first = try await cluster.backUp(as: "first")
            let values = (0..<9).map { String(repeating: "\($0)", count: 600_000) }
            for (number, value) in values.enumerated() { try await cluster.put("/\(number)", value) }
            try await cluster.record(after: first, through: first + 9)
            let segment = try #require(directoryEntries("\(cluster.stored)/log").first)
            var query = ChangeQuery()
            (query.since.revision, query.until.revision, query.readsValues) = (first, first + 9, true)
            let reader = cluster.reader()
            var pages = [try await reader.changes(query, in: cluster.place)]
            try flipBit(inTheMiddleOf: "\(cluster.stored)/log/\(segment)")
            while let page = pages.last?.page, page.hasMore {
                (query.since, query.until) = (page.since.point, page.until.point)
                query.keys.after = page.changes.last?.key.bytes
                pages.append(try await reader.changes(query, in: cluster.place))
            }
            #expect(pages.map(\.page.changes.count) == [4, 4, 1])
            let isEqual =
                pages.flatMap { page in page.page.changes.map { page.after[$0.key] } } == values.map { Array($0.utf8) }
            #expect(isEqual)
        }
    }
}
