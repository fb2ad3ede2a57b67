import Crypto
import Model
import Threads

/// The notes about the users and roles of one incarnation, which lie beside its backups in the same form.
package struct RightsArchive: Sendable {
    /// The object `rights-TIME-REVISION` of a note; the name alone says to which states it belongs.
    struct Entry: Sendable {
        let key: ObjectKey
        /// The time of the reading in milliseconds since 1970, or a later one if the clock was set back.
        let milliseconds: Int64
        let revision: Int64

        var time: Timestamp { Timestamp(nanosecondsSinceEpoch: milliseconds * 1_000_000) }
        var incarnation: String { key.components[2] }

        init?(_ key: ObjectKey) {
            guard key.components.count == 4, key.components[3].hasPrefix(RightsArchive.prefix) else { return nil }
            let parts: [Substring] = key.components[3].prefix { $0 != "." }.split(separator: "-")
            guard parts.count == 3, let time = Int64(parts[1]), time < Int64.max / 2_000_000,
                let revision = Int64(parts[2])
            else { return nil }
            self.key = key
            self.revision = revision
            milliseconds = time
        }

        /// The notes among some objects, oldest first; an encrypted one follows its original.
        static func all(among objects: [ObjectKey]) -> [Entry] {
            objects.compactMap(Entry.init).sorted {
                ($0.milliseconds, ObjectSealer.isSealed($0.key) ? 1 : 0)
                    < ($1.milliseconds, ObjectSealer.isSealed($1.key) ? 1 : 0)
            }
        }
    }

    /// How many notes are kept; an earlier state has the rights of its backup.
    static let kept: Int = 100
    private static let prefix: String = "rights-"
    private static let sizeLimit: Int = 128 << 20

    private let cluster: ClusterIncarnation
    private let storage: any BackupStorage
    private let form: StoredForm
    private let trust: StorageTrust

    /// Opens the notes of one incarnation; new ones are stored in `form`.
    package init(of cluster: ClusterIncarnation, in storage: any BackupStorage, form: StoredForm, trust: StorageTrust) {
        self.cluster = cluster
        self.storage = storage
        self.form = form
        self.trust = trust
    }

    /// The newest note; nil if there is none, or if it is damaged or not trusted.
    ///
    /// - Throws: `ArchiveError` if the storage does not answer.
    package func newest() async throws -> RightsNote? {
        try await BlockingTask.run { try await newest(among: try await objects())?.note }
    }

    /// Stores a note unless the newest one says the same with the present key, and removes the oldest ones.
    ///
    /// - Throws: `ArchiveError`, with the code `fenced` if the location belongs to another cluster.
    package func keep(_ note: RightsNote, clusterID: String) async throws {
        try await BlockingTask.run {
            let objects: [ObjectKey] = try await objects()
            if let last = try await newest(among: objects), last.key == form.key, last.note.isRepeated(by: note) {
                return
            }
            try await BackupClaim.require(clusterID, of: cluster, in: storage)
            let entries: [Entry] = Entry.all(among: objects)
            // After the clock was set back, the note must still follow all that is stored.
            let ahead: [Timestamp] = objects.compactMap(Self.backupTime).filter { $0 > .now }
            let time: Int64 = max(
                ahead.reduce(note.time, max).nanosecondsSinceEpoch / 1_000_000, (entries.last?.milliseconds ?? 0) + 1)
            let key: ObjectKey = try cluster.key().appending("\(Self.prefix)\(time)-\(note.revision)\(form.suffix)")
            try await FormWriter.store(note.encoded.jsonBytes, as: key, in: storage, form: form)
            // A storage that refuses the oldest one also protects the later ones.
            for entry in entries.dropLast(Self.kept - 1) {
                guard (try? await storage.delete(entry.key)) != nil else { return }
            }
        }
    }

    private func objects() async throws -> [ObjectKey] {
        try await storage.list(below: try cluster.key(), .withoutSegments).map(\.key)
    }

    private func newest(among objects: [ObjectKey]) async throws -> (note: RightsNote, key: SealingKey?)? {
        guard let last = Entry.all(among: objects).last else { return nil }
        // The recorder builds on this note, and must not encrypt what someone else has stored.
        guard form.key == nil || ObjectSealer.isSealed(last.key) else { return nil }
        do {
            return try await Self.read(last, in: storage, keys: trust.keys)
        } catch let error as ArchiveError where !error.isRetryable {
            return nil
        }
    }

    /// - Throws: `ArchiveError`.
    static func read(_ entry: Entry, in storage: any BackupStorage, keys: BackupKeyring?) async throws -> (
        note: RightsNote, key: SealingKey?
    ) {
        let subject: String = storage.address(of: entry.key)
        let stored: [UInt8] = try await storage.read(entry.key).collect(upTo: sizeLimit, of: subject)
        let plain: (bytes: [UInt8], form: StoredForm) = try LogSegment.unpack(
            stored, of: entry.key, keys: keys, limit: sizeLimit, subject: subject)
        return (try RightsNote.read(plain.bytes, subject: subject), plain.form.key)
    }

    /// The time in the name of the backup to which an object belongs.
    static func backupTime(_ key: ObjectKey) -> Timestamp? {
        BackupID(objectKey: key).flatMap { BackupChoice.time(in: $0.name) }
    }

    /// Rejects an unencrypted note that is not earlier than all encrypted backups; anyone may have stored it.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction`.
    static func requireExpected(
        _ entry: Entry, among objects: [ObjectKey], in storage: any BackupStorage, _ trust: StorageTrust
    ) throws(ArchiveError) {
        guard trust.expectsEncryption, !ObjectSealer.isSealed(entry.key) else { return }
        let encrypted: [Timestamp] = objects.filter(ObjectSealer.isSealed).compactMap(backupTime)
        guard encrypted.contains(where: { $0 <= entry.time && $0 >= trust.unencryptedUntil ?? $0 }) else { return }
        throw ArchiveError(
            .contradiction, storage.address(of: entry.key), "it is not encrypted, although earlier backups are",
            remedy: "if encryption was turned off then, add --\(StorageTrust.option)")
    }

    /// Deletes the notes among some objects, except those that the storage still locks.
    static func remove(among objects: [ObjectKey], in storage: any BackupStorage) async throws {
        for entry in Entry.all(among: objects) {
            do {
                try await storage.delete(entry.key)
            } catch let error as ArchiveError where [.locked, .notFound].contains(error.code) {
                continue
            }
        }
    }
}
