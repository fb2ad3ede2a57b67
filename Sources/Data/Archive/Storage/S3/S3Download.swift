import Model
import Transport

/// Reads an object and resumes after a broken connection.
///
/// One task at a time may read it, as for `ByteStream`.
actor S3Download {
    private let client: S3Client
    private let name: String
    /// The ID of the wanted version; nil for the current one.
    private let version: VersionID?
    /// How many bytes are wanted; nil for all.
    private let limit: Int?
    private let subject: String
    private var chunks: HTTPClientStream.Iterator?
    /// The ETag from the first answer, which ensures that all pieces belong to the same object.
    private(set) var tag: String?
    private var offset = 0
    private var expected: Int?
    private var failuresInARow = 0

    init(client: S3Client, name: String, version: VersionID? = nil, limit: Int? = nil, subject: String) {
        (self.version, self.limit) = (version, limit)
        self.client = client
        self.name = name
        self.subject = subject
    }

    /// Waits for the first answer, which shows whether the object exists.
    func begin() async throws {
        do {
            try await connect()
        } catch let failure as S3Failure {
            throw failure.archiveError(subject, in: client.place)
        }
    }

    /// The next piece; nil at the end.
    func next() async throws -> [UInt8]? {
        do {
            return try await piece()
        } catch let failure as S3Failure {
            throw failure.archiveError(subject, in: client.place)
        }
    }

    private func piece() async throws -> [UInt8]? {
        while true {
            do throws(HTTPClientError) {
                guard let chunk = try await chunks?.next() else { break }
                offset += chunk.count
                failuresInARow = 0
                return chunk
            } catch {
                guard error.kind != .cancelled else { throw CancellationError() }
                failuresInARow += 1
                guard failuresInARow < client.options.attempts else { throw S3Failure(.none(error)) }
            }
            try await Task.sleep(for: client.options.firstWait)
            try await connect()
        }
        guard offset >= expected ?? offset else {
            throw S3Failure(.malformed("the object ended after \(offset) of \(expected ?? 0) bytes"))
        }
        return nil
    }

    private func connect() async throws {
        var request = S3Request("GET", name, query: version?.query ?? [:])
        let last: String = limit.map { "\($0 - 1)" } ?? ""
        if offset > 0 || limit != nil { request.headers.append(("Range", "bytes=\(offset)-\(last)")) }
        if let tag { request.headers.append(("If-Match", tag)) }
        let answer = try await client.stream(request)
        if offset == 0 {
            tag = answer.head.header("etag")
            expected = answer.head.header("content-length").flatMap { Int($0) }
        } else if answer.status != 206 {
            throw S3Failure(.malformed("the storage cannot resume an interrupted download"))
        }
        chunks = answer.makeAsyncIterator()
    }
}
