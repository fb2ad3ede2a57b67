import Etcd
import Glibc
import Model
import System
import Threads

/// Verifies that the stored bytes of a backup match its manifest.
struct BackupProof {
    let content: StoredContent
    let scratch: String

    private var manifest: BackupManifest { content.manifest }
    private var id: BackupID { manifest.id }
    private var comparison: ManifestComparison { ManifestComparison(manifest, subject: id.description) }

    /// Verifies all stored bytes and the database file in them.
    func run() async throws {
        if let path = try await content.plainPath() {
            try comparison.require("size", String(manifest.file.size), String(try size(of: path)))
            _ = try prove { DatabaseOutline(try content.open(at: path)) }
        } else {
            let (file, size): (OutlineFile, Int) = (try OutlineFile(in: scratch), Int(manifest.file.size))
            let receiver: ContentReceiver = try ContentReceiver(manifest) { try file.append($0, of: size) }
            try await BoundedChannel<[UInt8]>.connect(content.send) { try receiver.write($0) }
            try receiver.finish()
            _ = try prove { try file.finish(named: id.description) }
        }
    }

    /// Writes the verified database file to a path, and returns its figures.
    func fetch(to path: String, progress: @escaping @Sendable (Int, Int) -> Void) async throws -> DatabaseSummary {
        let copy = try StagingFile(in: File.parent(path), owner: "fetch")
        defer { copy.discard() }
        let size = Int(manifest.file.size)
        try copy.reserve(size)
        let summary: DatabaseSummary = try await unpack(to: copy.path) { bytes in
            try copy.append(bytes)
            progress(copy.byteCount, size)
        }
        try FileTree.adopt(copy.path, as: path)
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
            throw error.converted(forBackup: id)
        }
    }

    private func size(of path: String) throws(ArchiveError) -> Int {
        var status = stat()
        guard stat(path, &status) == 0 else { throw .system("reading the size of a file", path, errno: errno) }
        return Int(status.st_size)
    }
}
