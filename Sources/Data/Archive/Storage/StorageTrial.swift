import Crypto
import Model
import Threads

/// Proves that a storage takes backups: it stores a few random bytes, lists them and reads them back.
package enum StorageTrial {
    static let place: String = "_trial"

    /// Uses the folder of a cluster, because the credentials may be limited to it.
    ///
    /// - Throws: `ArchiveError`.
    package static func run(in storage: any BackupStorage, below folder: [String], mayDelete: Bool) async throws {
        let text: String = Hex.encode(RandomBytes.make(count: 8))
        let prefix: ObjectKey = try ObjectKey(folder + [place])
        let key: ObjectKey = try prefix.appending(text)
        try await BlockingTask.run {
            try await FormWriter.store(Array(text.utf8), as: key, in: storage, form: StoredForm())
            var found: [UInt8] = []
            for try await piece in try await storage.read(key) { found += piece }
            let isListed: Bool = try await storage.list(below: prefix).contains { $0.key == key }
            // Backups work with locks, and with credentials that cannot delete.
            if mayDelete { try? await storage.delete(key) }
            guard isListed, found == Array(text.utf8) else {
                throw ArchiveError(
                    .misconfigured, storage.location, "it does not return an object that it has accepted")
            }
        }
    }
}
