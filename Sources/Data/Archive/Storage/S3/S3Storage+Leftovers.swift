import Synchronization
import Glibc
import Model
import System

extension S3Storage {
    /// When a place last had no upload, or refused to list them.
    private static let withoutUploads: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])

    /// Aborts the uploads of interrupted writers and deletes their staging files.
    ///
    /// The journal next to a staging file identifies an upload of this machine. Its writer is active while it holds the
    /// lock on that file. An upload without a local journal may belong to another machine, so it is aborted only if no
    /// part arrived for a day.
    ///
    /// - Returns: the number of removed leftovers.
    /// - Throws: `ArchiveError`.
    public func removeLeftovers(below prefix: ObjectKey) async throws -> Int {
        try await translatingFailures(of: location) {
            let local = try await removeOwnLeftovers(below: prefix)
            return try await local + endForgottenUploads(below: prefix)
        }
    }

    private func removeOwnLeftovers(below prefix: ObjectKey) async throws -> Int {
        let root = ([staging] + prefix.components).joined(separator: "/")
        var removed = 0
        for file in try FileTree.files(below: root, hidden: true) {
            guard let name = file.components.last, name.hasPrefix(StagingFile.prefix) else { continue }
            let path = ([root] + file.components).joined(separator: "/")
            // A journal is handled together with its staging file. A journal without a file belongs to a writer that
            // failed.
            let isNote = name.hasSuffix(UploadJournal.suffix)
            let journal = isNote ? UploadJournal(path: path) : UploadJournal(besides: path)
            if isNote, access(journal.stagingPath, F_OK) == 0 { continue }
            guard let lock = try? FileLock(path, flags: O_RDWR | O_NOFOLLOW) else { continue }
            defer { withExtendedLifetime(lock) {} }
            if let entry = journal.read() {
                if entry.name.hasPrefix(place.beginning(below: prefix)) { try await end(entry.uploadID, entry.name) }
                removed += 1
            }
            journal.remove()
            if !isNote, unlink(path) == 0 { removed += 1 }
            FileTree.removeEmptyDirectories(from: File.parent(path), upTo: staging)
        }
        return removed
    }

    private func endForgottenUploads(below prefix: ObjectKey) async throws -> Int {
        let listing = S3Listing(client: client)
        let (entry, pause): (String, Duration) = ("\(staging)/\(prefix)", options.foreignUploadAge / 2)
        if let last = Self.withoutUploads.withLock({ $0[entry] }), .now - last < pause { return 0 }
        var uploads: [S3Listing.Upload] = []
        do {
            uploads = try await listing.uploads(below: place.beginning(below: prefix))
        } catch let failure as S3Failure where !failure.isTransient {
            // A lifecycle rule of the bucket can end them.
        }
        Self.withoutUploads.withLock { [isEmpty = uploads.isEmpty] in $0[entry] = isEmpty ? .now : nil }
        var removed = 0
        let oldest = Timestamp.now - options.foreignUploadAge
        for upload in uploads where upload.begun < oldest {
            do {
                let parts = try await listing.parts(of: upload.id, upload.name)
                guard parts.allSatisfy({ $0.modified < oldest }) else { continue }
            } catch let failure as S3Failure where failure.isNotFound {
                continue
            }
            try await end(upload.id, upload.name)
            removed += 1
        }
        return removed
    }

    private func end(_ id: String, _ name: String) async throws {
        do {
            _ = try await client.send(S3Request("DELETE", name, query: ["uploadId": id]))
        } catch let failure as S3Failure where failure.isNotFound {
            // The upload was already completed or aborted.
        } catch let failure as S3Failure where !failure.isTransient {
            // Credentials that cannot delete leave this to a lifecycle rule of the bucket.
        }
    }
}
