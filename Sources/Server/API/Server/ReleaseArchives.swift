public import Model
import Transport

/// Receives the release archives of etcd from administrators, and gives them to other controllers.
///
/// | request | result |
/// |---|---|
/// | `GET /etcd-archives` | the checksums of the archives that this controller has |
/// | `PUT /etcd-archives/SHA256?offset=BYTES` | stores a piece; `received` says where the next one begins |
/// | `POST /etcd-archives/SHA256` | checks the archive and creates its `EtcdRelease` |
/// | `GET /etcd-archives/SHA256?offset=BYTES` | a piece; empty at the end |
public struct ReleaseArchives: Sendable {
    public var checksums: @Sendable () throws -> [String] = { [] }
    /// Returns a piece of an archive; nil if there is no such archive.
    public var piece: @Sendable (_ sha256: String, _ offset: Int64) async throws -> [UInt8]? = { _, _ in nil }
    /// Stores a piece, and returns the number of bytes that have arrived.
    public var receive: @Sendable ([UInt8], _ offset: Int64, _ sha256: String) async throws -> Int64 = { _, _, _ in 0 }
    /// Checks and keeps an archive; it throws `ReleaseProblem` to refuse it.
    public var add: @Sendable (_ sha256: String) async throws -> (release: EtcdRelease, isNew: Bool) = { _ in
        throw ReleaseProblem("this server keeps no archives")
    }

    /// Creates the routes of a server that keeps no archives.
    public init() {}

    func respond(_ request: HTTPServerRequest, _ sha256: String?) async throws(APIStatus) -> HTTPServerResponse {
        guard let offset = Int64(request.query("offset") ?? "0"), offset >= 0 else {
            throw APIStatus(.badRequest, "offset must be the number of bytes before this part")
        }
        do {
            switch (request.method, sha256) {
            case ("GET", nil), ("HEAD", nil): return .json(["archives": .array(try checksums().map { .string($0) })])
            case ("GET", let sha256?):
                guard let bytes = try await piece(sha256, offset) else {
                    throw APIStatus(.notFound, "this controller has no such archive")
                }
                return HTTPServerResponse(
                    status: 200, headers: [HTTPServerField("Content-Type", "application/octet-stream")],
                    body: .bytes(bytes))
            case ("PUT", let sha256?):
                return .json(["received": .integer(try await receive(request.body, offset, sha256))])
            case ("POST", let sha256?):
                let (release, isNew) = try await add(sha256)
                return .json(["release": release.document, "new": .bool(isNew)], status: isNew ? 201 : 200)
            default: throw APIStatus.methodNotAllowed
            }
        } catch let status as APIStatus {
            throw status
        } catch let problem as ReleaseProblem {
            throw APIStatus(.badRequest, "the archive is refused: \(problem)")
        } catch {
            throw APIStatus(.serviceUnavailable, "the controller cannot store or read the archive: \(error)")
        }
    }
}
