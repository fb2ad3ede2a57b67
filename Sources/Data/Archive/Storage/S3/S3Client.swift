import Model
package import Transport

/// Signs and sends requests, and retries them while this can help.
///
/// A request is tried up to six times within about a minute. A retry follows a broken connection, 20 seconds of
/// silence, a damaged body, and the answers 429, 500, 502, 503, 504 and `SlowDown`. An upload has no time limit while
/// it makes progress. No retry comes before the time in `Retry-After`; if that is beyond the minute, the request fails.
package struct S3Client: Sendable {
    let place: S3Place
    let options: S3Options
    private let http: HTTPClient

    /// The maximum length of an error document in bytes.
    private static let refusalLimit = 64 << 10
    /// The longest pause between two attempts.
    private static let longestWait: Duration = .seconds(10)

    package init(_ place: S3Place, engine: HTTPEngine, options: S3Options) {
        self.place = place
        self.options = options
        http = HTTPClient(engine: engine, endpoint: place.endpoint)
    }

    /// Sends a request and reads the whole answer.
    ///
    /// - Throws: `S3Failure` for every answer that is not successful; `CancellationError`.
    @discardableResult
    package func send(_ request: S3Request) async throws -> HTTPClientResponse {
        try await repeating { try await attempt(request, $0) }
    }

    private func attempt(_ request: S3Request, _ credentials: S3Credentials) async throws -> HTTPClientResponse {
        defer {
            if let name = request.name, !["GET", "HEAD"].contains(request.method) {
                LogRecall.noteChange(of: name, in: place)
            }
        }
        let answer = try await Self.answered { () async throws(HTTPClientError) in
            try await http.send(request.signed(for: place, with: credentials, at: .now, options))
        }
        guard (200..<300).contains(answer.status) else {
            throw S3Failure(answer.head, answer.body, accessKeyID: credentials.accessKeyID)
        }
        return answer
    }

    /// Sends a request whose answer is XML.
    ///
    /// The completion of an upload can return an error document with status 200, because the server sends the status
    /// before it joins the parts. Such an error is retried like any other.
    ///
    /// - Throws: the errors of `send`.
    func document(_ request: S3Request) async throws -> XMLNode {
        try await repeating { credentials in
            let answer = try await attempt(request, credentials)
            let root: XMLNode
            do throws(XMLReader.Malformed) {
                root = try XMLReader.read(answer.body)
            } catch {
                throw S3Failure(.malformed(error.description))
            }
            guard root.name != "Error" else {
                throw S3Failure(answer.head, answer.body, accessKeyID: credentials.accessKeyID)
            }
            return root
        }
    }

    /// Sends a request and returns the body of its answer in pieces.
    func stream(_ request: S3Request) async throws -> HTTPClientStream {
        try await repeating { credentials in
            let answer = try await Self.answered { () async throws(HTTPClientError) in
                try await http.stream(request.signed(for: place, with: credentials, at: .now, options))
            }
            guard (200..<300).contains(answer.status) else {
                var body: [UInt8] = []
                do {
                    for try await chunk in answer where body.count < Self.refusalLimit { body += chunk }
                } catch {
                    // The status is sufficient for an error.
                    body = []
                }
                throw S3Failure(answer.head, body, accessKeyID: credentials.accessKeyID)
            }
            return answer
        }
    }

    /// The header fields of an object; nil if the object does not exist.
    func head(_ name: String, version: VersionID? = nil) async throws -> HTTPClientHead? {
        do {
            return try await send(S3Request("HEAD", name, query: version?.query ?? [:])).head
        } catch let failure as S3Failure {
            if failure.isNotFound { return nil }
            // The answer to HEAD has no body with a reason, but the answer to a listing has one.
            if [301, 307, 400, 401, 403].contains(failure.status) {
                _ = try await send(
                    S3Request(
                        "GET", query: ["list-type": "2", "prefix": name, "max-keys": "1", "encoding-type": "url"]))
            }
            throw failure
        }
    }

    private func repeating<Answer>(_ body: (S3Credentials) async throws -> Answer) async throws -> Answer {
        let clock = ContinuousClock()
        let last = clock.now.advanced(by: options.patience)
        let backoff = Backoff(first: options.firstWait, cap: Self.longestWait)
        var attempt = 1
        var hasRenewed: Bool = false
        while true {
            let advised: Duration
            var credentials: S3Credentials = await place.storedCredentials?() ?? place.credentials
            do {
                credentials = try await place.renewal?.current() ?? credentials
                return try await body(credentials)
            } catch let error as ArchiveError {
                // The origin of the credentials has failed.
                guard error.isRetryable, attempt < options.attempts, clock.now < last else { throw error }
                advised = .zero
            } catch let failure as S3Failure {
                if failure.isCancelled { throw CancellationError() }
                if !hasRenewed, failure.mayBeOfExpiry, let renewal = place.renewal {
                    hasRenewed = true
                    if try await renewal.replace(credentials) != credentials { continue }
                }
                advised = failure.retryAfter ?? .zero
                guard failure.isTransient, attempt < options.attempts, clock.now + advised < last else { throw failure }
            }
            // Random pauses keep requests that failed together from retrying together.
            try await clock.sleep(for: advised + backoff.delay(afterFailures: attempt) * Double.random(in: 0.5...1))
            attempt += 1
        }
    }

    private static func answered<Answer>(_ body: () async throws(HTTPClientError) -> Answer) async throws -> Answer {
        do {
            return try await body()
        } catch {
            throw S3Failure(.none(error))
        }
    }
}
