import Synchronization

@testable import Archive

/// A storage whose writer is killed: after some writes and deletions, no further one has an effect.
///
/// Like a remote of rclone, it cannot replace an object.
final class InterruptedStorage: BackupStorage {
    private let inner: any BackupStorage
    private let remaining: Mutex<Int>

    init(_ inner: any BackupStorage, after steps: Int) {
        self.inner = inner
        remaining = Mutex(steps)
    }

    var wasKilled: Bool { remaining.withLock { $0 < 0 } }

    private func step() throws {
        remaining.withLock { $0 -= 1 }
        if wasKilled { throw ArchiveError(.storageUnavailable, location, "the writer is killed") }
    }

    func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
        try step()
        return try await inner.publish(file, as: key)
    }

    func delete(_ key: ObjectKey) async throws {
        try step()
        try await inner.delete(key)
    }

    var location: String { inner.location }
    func address(of key: ObjectKey) -> String { inner.address(of: key) }
    func stage(_ key: ObjectKey) async throws -> StagingFile { try await inner.stage(key) }
    func read(_ key: ObjectKey) async throws -> ByteStream { try await inner.read(key) }
    func list(below prefix: ObjectKey) async throws -> [StoredObject] { try await inner.list(below: prefix) }
    func localPath(of key: ObjectKey) async throws -> String? { nil }
    func removeLeftovers(below prefix: ObjectKey) async throws -> Int { 0 }
}
