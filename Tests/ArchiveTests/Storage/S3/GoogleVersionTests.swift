import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// Listings of versions in the form that the documentation of Google's XML API gives.
@Suite(.timeLimit(.minutes(5)))
struct GoogleVersionTests {
    /// A generation that was written in the second of its number, and has ended in the second `end`.
    private static func row(_ key: String, _ generation: Int64, end: Int64? = nil) -> String {
        "<Version><Key>\(key)</Key><Generation>\(generation)</Generation><MetaGeneration>1</MetaGeneration>"
            + "<IsLatest>\(end == nil)</IsLatest><LastModified>\(Timestamp(secondsSinceEpoch: generation))</LastModified>"
            + "<DeletedTime>\(end.map { "\(Timestamp(secondsSinceEpoch: $0))" } ?? "")</DeletedTime><Size>1</Size></Version>"
    }

    private static func page(_ rows: String..., next: String = "") -> HTTPServerResponse {
        .text(
            "<ListBucketResult xmlns='http://doc.s3.amazonaws.com/2006-03-01'>\(next)"
                + "<IsTruncated>\(!next.isEmpty)</IsTruncated>\(rows.joined())</ListBucketResult>")
    }

    private static func next(_ key: String, _ generation: Int) -> String {
        "<NextMarker>\(key)</NextMarker><NextGenerationMarker>\(generation)</NextGenerationMarker>"
    }

    private func storage(_ url: String) throws -> S3Storage {
        let credentials = S3Credentials(accessKeyID: "GOOG", secretAccessKey: "s")
        return S3Storage(
            try S3Place(url: url, bucket: "etcd", credentials: credentials), stagingDirectory: "/nonexistent",
            engine: HTTPEngine())
    }

    @Test("Former generations are found on all pages, and are read and deleted by their generation")
    func formerVersions() async throws {
        let answers = [
            Self.page(Self.row("a%2Fx", 9, end: 10), next: Self.next("a%2Fx", 9)),
            Self.page(Self.row("a%2Fx", 10), Self.row("a%2Fy", 3, end: 4)), .text(""),
        ]
        let requests = try await received(answers) { url in
            let storage = try self.storage(url)
            var found: [FormerVersion] = []
            try await storage.scanFormerVersions(below: ObjectKey(["a"])) { found.append($0) }
            #expect(found.map(\.id) == [.generation(9), .generation(3)])
            let first = try #require(found.first)
            _ = try await storage.beginning(of: first)
            #expect(try await storage.keptUntil(first) == nil)
            try await storage.remove(first)
        }
        try #require(requests.count == 5)
        #expect(requests[1].query("marker") == "a/x" && requests[1].query("generation-marker") == "9")
        #expect(requests[1].query("key-marker") == nil)
        for request in requests[2...] {
            #expect(request.query("generation") == "9" && request.query("versionId") == nil)
        }
    }

    @Test("A time finds the generation that was live then")
    func pastTimes() async throws {
        let page = Self.page(Self.row("x", 8, end: 9), Self.row("x", 9, end: 11), Self.row("x", 12))
        _ = try await received([page]) { url in
            let history = try #require(try await S3Listing(client: storage(url).client).histories(below: "")["x"])
            let seen = (Int64(7)...12).map { history.visible(at: Timestamp(secondsSinceEpoch: $0))?.id }
            #expect(seen == [nil, .generation(8), .generation(9), .generation(9), nil, .generation(12)])
        }
    }

    @Test("A server that answers with a listing of objects is not taken for a bucket without objects")
    func ignoredRequest() async throws {
        _ = try await received([Self.page("<Contents><Key>x</Key></Contents>")]) { url in
            let listing = S3Listing(client: try storage(url).client)
            await #expect(throws: S3Failure.self) { _ = try await listing.histories(below: "") }
        }
    }
}
