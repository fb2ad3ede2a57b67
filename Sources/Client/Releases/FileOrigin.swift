import Model
import System
import Transport

/// A file on this machine, or one at an http or https URL.
struct FileOrigin {
    /// GitHub needs one or two.
    private static let redirectLimit: Int = 10

    /// The path or the URL.
    let place: String
    /// Whether the file itself is the proof, so that no unencrypted connection to another machine may carry it.
    var needsEncryption: Bool = false

    private var isURL: Bool { place.firstRange(of: "://") != nil }

    /// The path, or the URL without what can be a credential.
    var shown: String {
        guard isURL, let url = WebAddress(place) else { return place.inert }
        return "\(url.scheme)://\(url.server)\(url.target.prefix { $0 != "?" })".inert
    }

    /// The last part of the path.
    var name: String { String(shown.split(separator: "/").last ?? "") }

    /// Reads the whole file.
    ///
    /// - Throws: `FileError` or `CommandFailure`, also if the file has more than `limit` bytes.
    func read(limit: Int, in session: Session) async throws -> [UInt8] {
        guard isURL else {
            let path = session.path(place)
            guard File.size(path) ?? 0 <= limit else { throw FileError(path, "is larger than \(limit >> 20) MiB") }
            return try InputFile.read(path, limit: limit)
        }
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        var next = WebAddress(place)
        for _ in 0...Self.redirectLimit {
            guard let url = next, ["http", "https"].contains(url.scheme) else {
                throw failure("only http and https URLs are supported")
            }
            guard !url.hasUser else { throw failure("a URL with a user is not supported; download the file first") }
            do {
                var endpoint = try Endpoint(url: "\(url.scheme)://\(url.server)")
                let isLoopback = ["localhost", "127.0.0.1", "::1"].contains(endpoint.host)
                guard url.scheme == "https" || isLoopback || !needsEncryption else {
                    throw failure("checksums need https; or download the file first")
                }
                if !isLoopback { endpoint.proxy = .ofEnvironment }
                let answer = try await HTTPClient(engine: engine, endpoint: endpoint).stream(
                    HTTPClientRequest(path: url.target, timeout: .seconds(60), idleTimeout: .seconds(60)))
                defer { answer.cancel() }
                guard (300..<400).contains(answer.status), let location = answer.head.header("Location") else {
                    return try await body(of: answer, limit: limit)
                }
                next = url.resolving(location)
            } catch let error as HTTPClientError {
                guard error.kind != .cancelled else { throw CancellationError() }
                throw failure(
                    error.kind == .invalidRequest ? "the URL has characters that are not allowed" : "\(error)")
            } catch let error as EndpointError {
                throw failure("\(error)")
            }
        }
        throw failure("it redirects more than \(Self.redirectLimit) times")
    }

    private func body(of answer: HTTPClientStream, limit: Int) async throws -> [UInt8] {
        guard answer.status == 200 else { throw failure("the server answers with status \(answer.status)") }
        let tooLarge = failure("it is larger than \(limit >> 20) MiB")
        guard answer.head.header("Content-Length").flatMap({ Int($0) }) ?? 0 <= limit else { throw tooLarge }
        var bytes: [UInt8] = []
        for try await part in answer {
            guard bytes.count + part.count <= limit else { throw tooLarge }
            bytes += part
        }
        return bytes
    }

    private func failure(_ reason: String) -> CommandFailure { CommandFailure("cannot download \(shown): \(reason)") }
}

/// The parts of a URL that a download needs.
private struct WebAddress {
    let scheme: String
    /// The host and the port.
    let server: String
    let hasUser: Bool
    /// The path and the query.
    let target: String

    init?(_ url: String) {
        guard let separator = url.firstRange(of: "://") else { return nil }
        let rest = url[separator.upperBound...].prefix { $0 != "#" }
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        let path = rest[authority.endIndex...]
        (scheme, hasUser) = (url[..<separator.lowerBound].lowercased(), authority.contains("@"))
        server = String(authority.split(separator: "@", omittingEmptySubsequences: false).last ?? "")
        target = path.hasPrefix("/") ? String(path) : "/\(path)"
    }

    /// The URL in the header `Location` (RFC 3986, 5.2).
    func resolving(_ location: String) -> WebAddress? {
        if location.hasPrefix("//") { return WebAddress("\(scheme):\(location)") }
        if location.prefix(while: { $0 != "/" && $0 != "?" }).hasSuffix(":") { return WebAddress(location) }
        let directory = target.prefix { $0 != "?" }.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        let path = location.hasPrefix("/") ? location : "\(directory.joined(separator: "/"))/\(location)"
        return WebAddress("\(scheme)://\(server)\(path)")
    }
}
