import Threads

/// Reads an object in pieces of a given size, from positions that usually follow each other.
package struct ObjectPieces: Sendable {
    private let key: ObjectKey
    private let storage: any BackupStorage
    private var stream: ByteStream?
    /// The bytes that were read from `start` on.
    private var buffer: [UInt8] = []
    private var start: Int = 0

    package init(of key: ObjectKey, in storage: any BackupStorage) { (self.key, self.storage) = (key, storage) }

    /// The bytes at a position; fewer than `count` only at the end of the object.
    ///
    /// - Throws: `ArchiveError`.
    package mutating func piece(at position: Int, upTo count: Int) async throws -> [UInt8] {
        let before: ObjectPieces = self
        self = try await BlockingTask.run {
            var pieces: ObjectPieces = before
            try await pieces.fill(from: position, count)
            return pieces
        }
        return Array(buffer.prefix(count))
    }

    private mutating func fill(from position: Int, _ count: Int) async throws {
        if stream == nil || position < start { (stream, buffer, start) = (try await storage.read(key), [], 0) }
        while true {
            let skipped: Int = min(buffer.count, position - start)
            buffer.removeFirst(skipped)
            start += skipped
            guard buffer.count < count, let more = try await stream?.next() else { return }
            buffer += more
        }
    }
}
