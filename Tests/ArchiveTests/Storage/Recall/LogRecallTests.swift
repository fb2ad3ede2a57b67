import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Archive

/// A log of six pages of 100 entries, in a bucket with object lock that counts its listings.
@Suite(.timeLimit(.minutes(5)))
struct LogRecallTests {
    private static let cluster = ClusterIncarnation(namespace: "default", name: "prod", incarnation: "a")
    private static let count: Int64 = 550

    private static func key(_ start: Int64) throws -> ObjectKey {
        try cluster.key().appending(ChangeLog.place).appending(
            LogSegmentName(after: start, through: start + 1).description)
    }

    private final class Bucket: Sendable {
        let names = Mutex<Set<String>>([])
        let listings = Atomic(0)

        func answer(_ request: HTTPServerRequest) -> HTTPServerResponse {
            let name = request.path.dropFirst().joined(separator: "/")
            if request.query("object-lock") != nil {
                return .text("<Configuration><ObjectLockEnabled>Enabled</ObjectLockEnabled></Configuration>")
            }
            if name.isEmpty {
                return page(below: request.query("prefix") ?? "", after: request.query("key-marker") ?? "")
            }
            let exists = names.withLock { request.method == "DELETE" ? $0.remove(name) != nil : $0.contains(name) }
            guard exists else { return .text("<Error><Code>NoSuchKey</Code></Error>", status: 404) }
            return HTTPServerResponse(status: 200, headers: [HTTPServerField("ETag", "\"1\"")])
        }

        private func page(below prefix: String, after marker: String) -> HTTPServerResponse {
            listings.add(1, ordering: .relaxed)
            let rest = names.withLock(\.self).filter { $0.hasPrefix(prefix) && $0 > marker }.sorted()
            let rows = rest.prefix(100).map {
                "<Version><Key>\($0)</Key><VersionId>1</VersionId><IsLatest>true</IsLatest><ETag>\"1\"</ETag>"
                    + "<LastModified>2026-01-01T00:00:00Z</LastModified><Size>1</Size></Version>"
            }
            let next =
                rest.count > 100 ? "<IsTruncated>true</IsTruncated><NextKeyMarker>\(rest[99])</NextKeyMarker>" : ""
            return .text("<ListVersionsResult>\(next)\(rows.joined())</ListVersionsResult>")
        }
    }

    @Test("A check lists the newest pages and those with a sign of a change, and a restore lists all")
    func listings() async throws {
        let bucket = Bucket()
        let all = try (0..<Self.count).map { try Self.key($0).description }
        bucket.names.withLock { $0 = Set(all) }
        let server = try HTTPServer(options: HTTPServerOptions()) { bucket.answer($0) }
        let serving = Task { await server.run() }
        defer { serving.cancel() }
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        func open(_ recall: LogRecall?) throws -> S3Storage {
            var place = try S3Place(
                url: "http://127.0.0.1:\(server.port)", bucket: "etcd",
                credentials: S3Credentials(accessKeyID: "a", secretAccessKey: "s"))
            place.recall = recall
            var options = S3Options()
            options.pageSize = 100
            return S3Storage(place, stagingDirectory: "/nonexistent", engine: engine, options: options)
        }
        func expect(
            _ storage: S3Storage, lacks expected: [Int64], listings: Int, at place: SourceLocation = #_sourceLocation
        ) async throws {
            bucket.listings.store(0, ordering: .relaxed)
            let starts = try await ChangeLog(of: Self.cluster, in: storage).index().map(\.name.after)
            let isRight = starts == (0..<Self.count).filter { !expected.contains($0) }
            let counted = bucket.listings.exchange(0, ordering: .relaxed)
            #expect(
                isRight && counted == listings, "\(starts.count) segments, \(counted) listings", sourceLocation: place)
        }

        try await expect(open(LogRecall()), lacks: [], listings: 6)
        bucket.names.withLock { $0.subtract([all[200], all[300], all[540]]) }
        let check = try open(LogRecall())
        try await expect(check, lacks: [540], listings: 2)
        _ = try await check.read(Self.key(201))
        #expect(bucket.listings.load(ordering: .relaxed) == 0)
        try await expect(open(nil), lacks: [200, 300, 540], listings: 6)

        await #expect(throws: ArchiveError.self) { _ = try await check.read(Self.key(200)) }
        try await expect(open(LogRecall()), lacks: [200, 540], listings: 3)
        try await expect(open(LogRecall(doubting: [300..<301])), lacks: [200, 300, 540], listings: 3)
        try await open(nil).delete(Self.key(250))
        try await expect(open(LogRecall()), lacks: [200, 250, 300, 540], listings: 3)
        try await expect(open(LogRecall()), lacks: [200, 250, 300, 540], listings: 2)

        // The first lost segment is searched in a listing, which also serves for the next one.
        let log = ChangeLog(of: Self.cluster, in: try open(nil))
        for (start, listings) in [(Int64(200), 1 + 6), (300, 1)] {
            let name = LogSegmentName(after: start, through: start + 1)
            await #expect(throws: ArchiveError.self) {
                _ = try await log.plainBytes(of: name, listedAt: Self.key(start))
            }
            #expect(bucket.listings.exchange(0, ordering: .relaxed) == listings)
        }
    }
}
