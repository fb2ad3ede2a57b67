import Archive
import Model
import System
internal import Threads

/// Backups that only the controller can read: in its directories, in its rclone remotes, or with its role.
///
/// The stored objects are sent as they are, also if they are encrypted. The machine then uses them like a storage of its
/// own.
extension RemoteHost {
    /// The size of a piece in bytes.
    private static let pieceSize = 2 << 20

    /// The place at which the machine finds the objects below a key.
    ///
    /// - Parameters:
    ///   - place: the storage; a bucket with keys stays as it is.
    ///   - key: the names that begin the keys of the objects.
    ///   - cluster: the uid of the new cluster; the objects are removed with its staged snapshot.
    ///   - listed: the objects that the machine needs; nil for all below the key.
    ///   - progress: receives the number of sent bytes and the number of all.
    /// - Returns: the place for the machine.
    /// - Throws: `ArchiveError` if the objects cannot be read, `HostError`, `NodeError`.
    func reachable(
        _ place: StoragePlace, below key: [String], for cluster: String,
        only listed: [StoredObject]? = nil, progress: (Int, Int) -> Void = { _, _ in }
    ) async throws -> StoragePlace {
        guard let storage = try place.openIfPrivate() else { return place }
        try await requireSupportedAgent()
        let prefix = try ObjectKey(key)
        let objects: [StoredObject] =
            if let listed { listed } else { try await BlockingTask.run { try await storage.list(below: prefix) } }
        let total = objects.reduce(0) { $0 + $1.byteCount }
        var (sent, directory) = (0, "")
        for object in objects {
            let file = storage.address(of: object.key)
            // Without bytes, the answer is the number of bytes that the machine has from an interrupted attempt.
            var answer = try await send([], of: object, at: 0, for: cluster)
            var pieces: ObjectPieces = ObjectPieces(of: object.key, in: storage)
            while answer.position < object.byteCount {
                let position = answer.position
                let piece: [UInt8] = try await pieces.piece(at: position, upTo: Self.pieceSize)
                guard !piece.isEmpty else {
                    throw ArchiveError(.notFound, file, "the object was deleted while it was sent to another machine")
                }
                answer = try await send(piece, of: object, at: position, for: cluster)
                progress(sent + answer.position, total)
            }
            sent += object.byteCount
            directory = answer.directory
        }
        // Without objects, the machine reports in its own words that there is no backup.
        if directory.isEmpty, case .directory = place { return place }
        return .directory(directory.isEmpty ? "/nonexistent" : directory)
    }

    private func send(
        _ bytes: [UInt8], of object: StoredObject, at position: Int, for cluster: String
    ) async throws -> SentObject {
        let message = order([
            "staging": .string(cluster), "key": object.key.components.written, "size": object.byteCount.written,
            "position": position.written, "bytes": WireBytes(bytes: bytes).written,
        ])
        return try read(try await send("/v1/objects", message))
    }
}

/// What a machine has of a stored object.
struct SentObject: WireRecord {
    static let blank = SentObject(position: 0, directory: "")

    /// The number of received bytes.
    var position: Int
    /// The directory that stands for the storage.
    var directory: String
    static let fields: [WireField<Self>] = [.init("position", \.position), .init("directory", \.directory)]
}
