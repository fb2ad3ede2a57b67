import Crypto
package import Etcd
import Model
import System
import Threads

extension BackupArchive {
    /// The last stored writes up to a revision: of the change log if it has that revision, or else of a backup.
    ///
    /// A backup needs its whole file in the scratch directory.
    ///
    /// - Throws: `ArchiveError`, `DatabaseError`.
    package func lastWrites(upTo revision: Int64, of backup: BackupManifest, _ index: SegmentIndex) async throws
        -> [WritePrint]
    {
        if let name = index.holder(of: revision), let object = index.object(of: name) {
            let log: ChangeLog = ChangeLog(of: backup.id.cluster, in: storage, keys: trust.keys)
            return WritePrint.last(in: try await log.read(name, at: object.key).entries.map(\.change), upTo: revision)
        }
        return try await withFile(of: backup) { try WritePrint.last(in: $0, upTo: revision) }
    }

    /// Reads the database of a backup in the scratch directory, on a thread that may block.
    func withFile<Answer: Sendable>(
        of backup: BackupManifest, _ body: @escaping @Sendable (DatabaseFile) throws -> Answer
    ) async throws -> Answer {
        try FileTree.makeDirectories(scratch)
        // The next start removes a file with this name that a killed process has left.
        let path: String = "\(scratch)/\(StagingFile.prefix)tail-\(Hex.encode(RandomBytes.make(count: 8)))"
        try await fetch(backup.id, to: path)
        defer { LinkGuard.unlink(path) }
        return try await BlockingTask.run { try body(try DatabaseFile(path: path)) }
    }
}
