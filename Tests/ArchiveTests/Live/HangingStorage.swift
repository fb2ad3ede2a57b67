import Glibc
import Synchronization
import TestSupport

@testable import Archive

/// A directory whose staging files take no bytes until `release`, as on a mount whose server is away.
final class HangingStorage: BackupStorage {
    private let real: DirectoryStorage
    /// The reading ends of the pipes that stand in for the files.
    private let pipes = Mutex<[Int32]>([])

    init(_ real: DirectoryStorage) { self.real = real }

    /// Lets the waiting writes fail.
    func release() {
        signal(SIGPIPE, SIG_IGN)
        pipes.withLock { pipes in
            for pipe in pipes { close(pipe) }
            pipes = []
        }
    }

    func stage(_ key: ObjectKey) async throws -> StagingFile {
        let file = try await real.stage(key)
        var wanted = stat()
        stat(file.path, &wanted)
        let descriptor = directoryEntries("/proc/self/fd").compactMap { Int32($0) }.first { descriptor in
            var found = stat()
            return fstat(descriptor, &found) == 0 && (found.st_dev, found.st_ino) == (wanted.st_dev, wanted.st_ino)
        }
        var ends: [Int32] = [0, 0]
        guard let descriptor, pipe(&ends) == 0, dup2(ends[1], descriptor) >= 0 else {
            throw TestSupportError("\(file.path) cannot be replaced with a pipe.")
        }
        close(ends[1])
        // A process that another test starts must not keep the pipe open.
        for end in [ends[0], descriptor] { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        pipes.withLock { $0.append(ends[0]) }
        return file
    }

    var location: String { real.location }
    func address(of key: ObjectKey) -> String { real.address(of: key) }
    func read(_ key: ObjectKey) async throws -> ByteStream { try await real.read(key) }
    func list(below prefix: ObjectKey) async throws -> [StoredObject] { try await real.list(below: prefix) }
    func delete(_ key: ObjectKey) async throws { try await real.delete(key) }
    func localPath(of key: ObjectKey) async throws -> String? { nil }
    func removeLeftovers(below prefix: ObjectKey) async throws -> Int { 0 }

    func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
        try await real.publish(file, as: key)
    }
}
