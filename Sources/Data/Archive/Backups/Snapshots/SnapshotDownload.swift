import Crypto
import Etcd
import Glibc
import Model
import System
import Threads

/// Downloads the snapshot of a member to a temporary file and verifies it, for example to create another cluster from
/// it.
public struct SnapshotDownload: Sendable {
    /// The path of the file.
    ///
    /// An existing file is replaced when the new one is complete, unless the new one is a backup.
    private let path: String
    /// The name of the member in messages.
    private let subject: String
    /// How long the member may send nothing.
    private let patience: Duration
    /// Whether the file is a backup: it must survive a power failure, and never replaces another file.
    private let isBackup: Bool

    /// Creates a download to a file, which fails if the member sends nothing for `patience`.
    ///
    /// With `isBackup`, the file survives a power failure after the download, and never replaces another file.
    public init(to path: String, from subject: String, patience: Duration = .seconds(30), isBackup: Bool = false) {
        self.path = path
        self.subject = subject
        self.patience = patience
        self.isBackup = isBackup
    }

    /// Receives the snapshot, checks its SHA-256, reads its figures and renames the file to its final path.
    ///
    /// It runs on a separate thread.
    ///
    /// - Throws: `ArchiveError`; the errors of `pieces`; `CancellationError`. No new file is left at the path then.
    public func receive<Pieces: AsyncSequence & Sendable>(
        _ pieces: Pieces, etcdVersion: String, progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> SnapshotFigures where Pieces.Element: SnapshotPiece {
        try await BlockingTask.run {
            let draft = isBackup ? "\(path).\(getpid()).part" : "\(path).part"
            defer { LinkGuard.unlink(draft) }
            // Another user may have created the draft, and could read it.
            LinkGuard.unlink(draft)
            let descriptor = LinkGuard.open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
            guard descriptor >= 0 else { throw ArchiveError.system("creating a file", draft, errno: errno) }
            defer { close(descriptor) }
            try await SnapshotDigest.receive(pieces, from: subject, patience: patience) { bytes, received, expected in
                let code = PacedWriting.write(bytes, to: descriptor, at: received - bytes.count)
                guard code == 0 else { throw ArchiveError.system("writing \(bytes.count) bytes", draft, errno: code) }
                progress(received, expected)
            }
            try Task.checkCancellation()
            let figures = try figures(of: draft, etcdVersion)
            if isBackup {
                try FileTree.perform("writing", path, try File.sync(descriptor, path))
                try FileTree.publish(draft, as: path)
                return figures
            }
            try FileTree.perform("renaming the snapshot", path, try File.move(draft, to: path))
            return figures
        }
    }

    private func figures(of draft: String, _ etcdVersion: String) throws -> SnapshotFigures {
        do throws(DatabaseError) {
            return try SnapshotFigures(of: draft, etcdVersion: etcdVersion)
        } catch {
            throw error.converted(for: subject)
        }
    }
}
