import FoundationEssentials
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

    private var isURL: Bool { place.contains("://") }

    /// The path, or the URL without what can be a credential.
    var shown: String {
        guard isURL else { return place.inert }
        guard var url = URLComponents(string: place) else { return "the URL" }
        url.user = nil
        url.password = nil
        url.query = nil
        url.fragment = nil
        return url.string ?? "the URL"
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
            return try Files.read(path, limit: limit)
        }
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        var next: URL? = URL(string: place, encodingInvalidCharacters: false)
        for _ in 0...Self.redirectLimit {
            guard let url = next else { throw failure("the URL has characters that are not allowed") }
            guard url.user() == nil else {
                throw failure("a URL with a user is not supported; download the file first")
            }
            let (server, target): (String, Substring) = Endpoint.split(String(url.absoluteString.prefix { $0 != "#" }))
            let path: String = target.hasPrefix("/") ? String(target) : "/\(target)"
            do {
                var endpoint = try Endpoint(url: server)
                let isLoopback = ["localhost", "127.0.0.1", "::1"].contains(endpoint.host)
                guard endpoint.scheme == .https || isLoopback || !needsEncryption else {
                    throw failure("checksums need https; or download the file first")
                }
                if !isLoopback { endpoint.proxy = .ofEnvironment }
                let answer = try await HTTPClient(engine: engine, endpoint: endpoint).stream(
                    HTTPClientRequest(path: path, timeout: .seconds(60), idleTimeout: .seconds(60)))
                defer { answer.cancel() }
                guard (300..<400).contains(answer.status), let location = answer.head.header("Location") else {
                    return try await body(of: answer, limit: limit)
                }
                next = URL(string: location, relativeTo: url)
            } catch let error as HTTPClientError {
                guard error.kind != .cancelled else { throw CancellationError() }
                throw failure("\(error)")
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
