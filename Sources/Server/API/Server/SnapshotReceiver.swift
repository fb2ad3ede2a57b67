public import Model
import Transport

/// Receives the snapshots that clients send for new clusters.
public struct SnapshotReceiver: Sendable {
    public struct Piece: Sendable {
        public var namespace: String
        public var name: String
        /// The position of the first byte in the snapshot.
        public var offset: Int64
        public var bytes: [UInt8]
    }

    private let take: @Sendable (Piece) async -> SnapshotReceipt

    /// Creates a receiver from a function that stores a piece.
    public init(_ take: @escaping @Sendable (Piece) async -> SnapshotReceipt) {
        self.take = take
    }

    /// A receiver for a server without clusters.
    public static let nothing = SnapshotReceiver { _ in .unknownCluster }

    /// Responds to a request that sends a piece: `PUT .../etcdclusters/NAME/snapshot?offset=BYTES`.
    func respond(
        _ request: HTTPServerRequest, _ name: String, in namespace: String
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "PUT" else { throw .methodNotAllowed }
        guard AcceptHeader.mediaType(request.header("content-type") ?? "").type == "application/octet-stream" else {
            throw APIStatus(
                .unsupportedMediaType, "a part of a snapshot needs the Content-Type application/octet-stream")
        }
        guard let offset = Int64(request.query("offset") ?? "0"), offset >= 0 else {
            throw APIStatus(.badRequest, "offset must be the number of bytes before this part")
        }
        guard !request.body.isEmpty else { throw APIStatus(.badRequest, "the request has no body") }
        switch await take(Piece(namespace: namespace, name: name, offset: offset, bytes: request.body)) {
        case .received(let count): return .json(["received": .integer(count)])
        case .unknownCluster:
            let kind = EtcdCluster.kind
            throw APIStatus(
                .notFound, "\(kind.qualifiedPlural) \"\(name)\" not found", details: APIStatus.Details(kind, name: name)
            )
        case .refused(let reason): throw APIStatus(.conflict, reason)
        case .failed(let reason): throw APIStatus(.serviceUnavailable, reason)
        }
    }
}
