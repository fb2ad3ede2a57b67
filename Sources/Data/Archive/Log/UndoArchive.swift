import Model
import Threads

/// The records with which restores of keys are undone, stored next to the backups and in the same form.
///
/// A record is the object `undo-ID` beside `owner.json`, where no listing takes it for a backup. A finished restore
/// replaces it by `undo-ID.done`.
package struct UndoArchive: Sendable {
    /// How long a record is kept.
    package static let age: Duration = .seconds(30 * 86_400)
    private static let prefix: String = "undo-"
    private static let sizeLimit: Int = 1 << 30

    private let cluster: ClusterIncarnation
    private let storage: any BackupStorage
    private let form: StoredForm
    private let keys: BackupKeyring?

    /// Opens the records of one incarnation of a cluster; new ones are stored in `form`.
    package init(
        of cluster: ClusterIncarnation, in storage: any BackupStorage, form: StoredForm, keys: BackupKeyring?
    ) {
        (self.cluster, self.storage, self.form, self.keys) = (cluster, storage, form, keys)
    }

    /// The IDs of all records, oldest first.
    ///
    /// - Throws: `ArchiveError`.
    package func ids() async throws -> [String] {
        let objects = try await BlockingTask.run { try await storage.list(below: try cluster.key()) }
        return Set(objects.compactMap { Self.id(of: $0.key) }).sorted()
    }

    /// Stores a record; an ID has no dot, and a later one sorts after an earlier one.
    ///
    /// - Throws: `ArchiveError`, with the code `fenced` if the location belongs to another cluster.
    package func store(_ bytes: [UInt8], as id: String, isFinished: Bool, clusterID: String) async throws {
        let first = try cluster.key().appending(Self.prefix + id + form.suffix)
        let key = isFinished ? try cluster.key().appending("\(Self.prefix)\(id).done\(form.suffix)") : first
        try await BlockingTask.run {
            try await BackupClaim.require(clusterID, of: cluster, in: storage)
            try await FormWriter.store(bytes, as: key, in: storage, form: form)
            // A record that stays is not read, and expires.
            if isFinished { try? await storage.delete(first) }
        }
    }

    /// Reads a record; nil if there is none with this ID.
    ///
    /// - Throws: `ArchiveError`.
    package func read(_ id: String) async throws -> [UInt8]? {
        try await BlockingTask.run {
            let objects: [ObjectKey] = try await storage.list(below: try cluster.key()).map(\.key)
            let forms: [ObjectKey] = objects.filter { Self.id(of: $0) == id }
            let encrypted: [ObjectKey] = keys == nil ? [] : forms.filter(ObjectSealer.isSealed)
            let found: [ObjectKey] = encrypted.isEmpty ? forms : encrypted
            let finished = found.first { $0.components.last?.contains(".done") ?? false }
            guard let key = finished ?? found.first else { return nil }
            if keys != nil { try Self.requireExpected(key, among: objects, in: storage) }
            let stored = try await storage.read(key).collect(upTo: Self.sizeLimit, of: key.description)
            return try LogSegment.plain(
                stored, of: key, keys: keys, limit: Self.sizeLimit, subject: "the undo record \(id)")
        }
    }

    /// Rejects an unencrypted record that is later than an encrypted backup; IDs and names of backups begin with times.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction`.
    static func requireExpected(_ key: ObjectKey, among objects: [ObjectKey], in storage: any BackupStorage)
        throws(ArchiveError)
    {
        guard !ObjectSealer.isSealed(key), let id = id(of: key) else { return }
        let isLate: Bool = objects.contains { object in
            guard ObjectSealer.isSealed(object), let backup = BackupID(objectKey: object) else { return false }
            return backup.name.prefix(14) < id.filter(\.isNumber).prefix(14)
                && BackupChoice.time(in: backup.name) != nil
        }
        guard isLate else { return }
        throw ArchiveError(
            .contradiction, storage.address(of: key), "it is not encrypted, although earlier backups are",
            remedy: "if encryption was turned off then, run `lodestone backup seal` with --\(StorageTrust.option)")
    }

    /// Deletes the records among some objects, except those that the storage still locks.
    ///
    /// - Returns: the number of deleted records.
    static func remove(among objects: [StoredObject], in storage: any BackupStorage) async throws -> Int {
        var count = 0
        for object in objects where id(of: object.key) != nil {
            do {
                try await storage.delete(object.key)
                count += 1
            } catch let error as ArchiveError where [.locked, .notFound].contains(error.code) {
                continue
            }
        }
        return count
    }

    static func id(of key: ObjectKey) -> String? {
        guard key.components.count == 4, let name = key.components.last, name.hasPrefix(prefix) else { return nil }
        return String(name.dropFirst(prefix.count).prefix { $0 != "." })
    }
}
