import Crypto
package import Model
import Threads

/// The backups of a controller in a storage.
///
/// All functions throw `ArchiveError`.
///
/// A backup is one compressed and encrypted object, so it is whole or missing: a ``SelfBackupHeader`` on one line, and
/// then the database with the records. See docs/developers/stored-formats.md.
package struct SelfBackupArchive: Sendable {
    /// The first name of all keys; no namespace can have it.
    static let root: String = "_controller"
    private static let folder: [String] = [root, "backups"]
    static let suffix: String = ".zst.sealed"

    private let storage: any BackupStorage

    package init(in storage: any BackupStorage) { self.storage = storage }

    /// All backups, newest first.
    package func names() async throws -> [SelfBackupName] {
        try await BlockingTask.run { try await storage.list(below: try ObjectKey(Self.folder)) }.compactMap { object in
            let names: [String] = object.key.components
            guard names.count == 3, names[2].hasSuffix(Self.suffix) else { return nil }
            return SelfBackupName(String(names[2].dropLast(Self.suffix.count)))
        }.sorted(by: >)
    }

    /// All backups, if a controller may add its own.
    ///
    /// - Throws: with the code `fenced` if the storage has backups of another installation. An empty controller that
    ///   starts with the settings of a lost one must not make the newest backup.
    package func names(claimedBy installation: String) async throws -> [SelfBackupName] {
        let present: [SelfBackupName] = try await names()
        if let other = present.first, !present.contains(where: { $0.installation == installation }) {
            throw ArchiveError(
                .fenced, storage.location, "it has the backups of another controller, last from \(other.finishTime)",
                remedy: "restore that one with `lodestone controller restore`, or use another location")
        }
        return present
    }

    /// Stores a backup, reads it back, and returns the names of all backups.
    @discardableResult
    package func store(_ header: SelfBackupHeader, records path: String, as name: SelfBackupName, keys: BackupKeyring)
        async throws -> [SelfBackupName]
    {
        let present: [SelfBackupName] = try await names(claimedBy: name.installation)
        // After a restart within the same second, these records are stored already.
        if !present.contains(name) {
            let form: StoredForm = StoredForm(compression: .zstd, key: try keys.current())
            try await BlockingTask.run {
                let key: ObjectKey = try Self.key(of: name)
                let file: StagingFile = try await storage.stage(key)
                defer { file.discard() }
                let writer: FormWriter = FormWriter(form, identity: key.description, into: file)
                try (header.encoded.jsonBytes + [UInt8(ascii: "\n")]).withUnsafeBytes { try writer.write($0) }
                for try await piece in try FileReader.stream(of: path, subject: path) {
                    try piece.withUnsafeBytes { try writer.write($0) }
                }
                _ = try writer.finish()
                _ = try await storage.publish(file, as: key)
            }
        }
        _ = try await read(name, keys: keys) { _ in }
        return [name] + present.filter { $0 != name }
    }

    /// Reads a backup, and passes the pieces of its database to `take`; they count only if the function returns.
    package func read(
        _ name: SelfBackupName, keys: BackupKeyring, take: @escaping @Sendable ([UInt8]) throws -> Void
    ) async throws -> SelfBackupHeader {
        try await BlockingTask.run {
            let key: ObjectKey = try Self.key(of: name)
            let subject: String = storage.address(of: key)
            var expected: FormReader.Expectation = FormReader.Expectation(head: SealedHeader.magic, nil)
            (expected.compression, expected.identity) = (.zstd, key.description)
            var (line, isInHeader): ([UInt8], Bool) = ([], true)
            let reader: FormReader = try FormReader(expected, keys: keys, subject: subject) { bytes in
                guard isInHeader else { return try take(Array(bytes)) }
                let end: Int? = bytes.firstIndex(of: UInt8(ascii: "\n"))
                line += bytes.prefix(end ?? bytes.count)
                guard let end else { return }
                isInHeader = false
                try take(Array(bytes.dropFirst(end + 1)))
            }
            for try await piece in try await storage.read(key) { try piece.withUnsafeBytes { try reader.write($0) } }
            try reader.finish()
            return try SelfBackupHeader(line: line, subject: subject)
        }
    }

    /// Removes the backups beyond retention, as far as locks and credentials allow it.
    ///
    /// Only those of the controller that made `newest` count: it may have been restored from an older backup than the
    /// last ones of its predecessor.
    package func prune(after newest: SelfBackupName, among names: [SelfBackupName], by policy: RetentionPolicy)
        async throws
    {
        let own: [SelfBackupName] = names.filter {
            $0.installation == newest.installation && $0.generation == newest.generation
        }
        try await BlockingTask.run {
            do {
                for name in RetentionPlan(of: own, policy: policy, at: newest.finishTime).removed {
                    try await storage.delete(try Self.key(of: name))
                }
                _ = try await storage.removeLeftovers(below: try ObjectKey(Self.folder))
            } catch let error as ArchiveError where [.locked, .accessDenied].contains(error.code) {
                // The oldest backup comes first, so the later ones are protected too.
            }
        }
    }

    private static func key(of name: SelfBackupName) throws(ArchiveError) -> ObjectKey {
        try ObjectKey(folder + [name.name + suffix])
    }
}
