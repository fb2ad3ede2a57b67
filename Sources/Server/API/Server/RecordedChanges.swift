public import Model
import Transport

/// Gives the leading controller the changes that this one has recorded for a migration while it led.
public struct RecordedChanges: Sendable {
    private let read: @Sendable (RecordedChangesQuery) async throws -> [UInt8]

    /// Creates the route from a function that reads a piece of the changes.
    public init(_ read: @escaping @Sendable (RecordedChangesQuery) async throws -> [UInt8]) {
        self.read = read
    }

    /// The route of a server that has none.
    public static let nothing: RecordedChanges = RecordedChanges { _ in [] }

    /// Responds to `POST /recorded-changes`.
    func respond(_ request: HTTPServerRequest) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "POST" else { throw .methodNotAllowed }
        var decoding = Decoding()
        guard let query = RecordedChangesQuery.decode(try RequestBody.question(request), &decoding) else {
            throw APIStatus(.badRequest, "the request needs the fields migration, seeding and after")
        }
        do {
            return HTTPServerResponse(
                status: 200, headers: [HTTPServerField("Content-Type", "application/octet-stream")],
                body: .bytes(try await read(query)))
        } catch {
            throw APIStatus(.serviceUnavailable, "the recorded changes cannot be read: \(error)")
        }
    }
}
