import Crypto
import Etcd
import Glibc
import Model
import System
import Threads

/// Verifies that the stored bytes of a backup match its manifest.
struct BackupProof {
    let id: BackupID
    let manifest: BackupManifest
    let storage: any BackupStorage
    let scratch: String
    let keys: BackupKeyring?

    private var comparison: ManifestComparison { ManifestComparison(manifest, subject: id.description) }

    /// Verifies all stored bytes and the database file in them.
    func run() async throws {
        let key = try id.key(of: manifest.stored.name)
        if manifest.stored.isPlain, let path = try await storage.localPath(of: key) {
            try comparison.require("size", String(manifest.file.size), String(try size(of: path)))
            _ = try prove {
                let file: DatabaseFile = try DatabaseFile(path: path, isLockIgnored: true)
                let sha256: String = Hex.encode(try file.verifyTrailer())
                try comparison.compareFile(size: file.byteCount, sha256: sha256, trailer: file.trailer)
                return DatabaseOutline(file)
            }
        } else {
            let (file, size): (OutlineFile, Int) = (try OutlineFile(in: scratch), Int(manifest.file.size))
            let content: StoredContent = StoredContent(manifest, in: storage, keys: keys)
            let receiver: ContentReceiver = try ContentReceiver(manifest) { try file.append($0, of: size) }
            try await BoundedChannel<[UInt8]>.connect(content.send) { try receiver.write($0) }
            try receiver.finish()
            _ = try prove { try file.finish(named: id.description) }
        }
    }

    /// Writes the verified database file to a path, and returns its figures.
    func fetch(to path: String, progress: @escaping @Sendable (Int, Int) -> Void) async throws -> DatabaseSummary {
        guard let slash = path.lastIndex(of: "/") else {
            throw ArchiveError(
                .invalidName, "\"\(path)\"", "the path to write the backup to is not absolute",
                remedy: "use a path that starts with /")
        }
        let directory = slash == path.startIndex ? "/" : String(path[..<slash])
        let copy = try StagingFile(in: directory, owner: "fetch")
        defer { copy.discard() }
        let size = Int(manifest.file.size)
        try copy.reserve(size)
        let summary: DatabaseSummary = try await unpack(to: copy.path) { bytes in
            try copy.append(bytes)
            progress(copy.byteCount, size)
        }
        guard LinkGuard.link(copy.path, path) != 0 else { return summary }
        guard errno != EEXIST else { throw ArchiveError(.exists, path, "this path already exists") }
        // Some file systems have no hard links.
        guard access(path, F_OK) != 0, LinkGuard.rename(copy.path, path) == 0 else {
            throw ArchiveError.system("renaming the fetched file", path, errno: errno)
        }
        return summary
    }

    /// Reads the stored bytes, lets `append` write the plain bytes to the file at `path`, and verifies that file.
    ///
    /// Its SHA-256 takes longest, so another thread computes it from the file while it grows and while its figures are
    /// read.
    private func unpack(
        to path: String, _ append: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) async throws -> DatabaseSummary {
        let file: FileReader = try FileReader(path: path, subject: id.description)
        let (sizes, written): (AsyncStream<Int>, AsyncStream<Int>.Continuation) = AsyncStream.makeStream(
            bufferingPolicy: .bufferingNewest(1))
        async let digest: SnapshotDigest = BlockingTask.run {
            var digest: SnapshotDigest = SnapshotDigest()
            for await size in sizes { try digest.update(from: file, upTo: size) }
            try Task.checkCancellation()
            return digest
        }
        let content: StoredContent = StoredContent(manifest, in: storage, keys: keys)
        let receiver: ContentReceiver = try ContentReceiver(manifest, hashes: false, output: append)
        try await BoundedChannel<[UInt8]>.connect(content.send) { bytes in
            try receiver.write(bytes)
            written.yield(receiver.byteCount)
        }
        try receiver.finish()
        written.yield(receiver.byteCount)
        written.finish()
        let summary: Result<DatabaseSummary, any Error> = Result {
            try prove { DatabaseOutline(try DatabaseFile(path: path, isLockIgnored: true)) }
        }
        // A wrong digest explains wrong figures.
        try comparison.compare(try await digest)
        return try summary.get()
    }

    /// Verifies the structure of a database, and compares its figures with the manifest.
    private func prove(_ open: () throws -> DatabaseOutline) throws -> DatabaseSummary {
        do {
            let summary = try open().summary(tombstones: TombstoneRule(etcdVersion: manifest.etcdVersion))
            try comparison.compare(BackupManifest.Content(summary))
            return summary
        } catch let error as DatabaseError {
            if error.code == .cancelled { throw CancellationError() }
            let failure = ArchiveError(error, id.description)
            // The backup was valid when it was stored, so a damaged file no longer matches the manifest.
            throw failure.code == .damaged
                ? ArchiveError(.contradiction, failure.subject, failure.detail) : failure
        }
    }

    private func size(of path: String) throws(ArchiveError) -> Int {
        var status = stat()
        guard stat(path, &status) == 0 else { throw .system("reading the size of a file", path, errno: errno) }
        return Int(status.st_size)
    }
}
