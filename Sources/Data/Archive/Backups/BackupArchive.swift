import Crypto
import Etcd
public import Model
import Threads

/// Lists, verifies, fetches and deletes the backups in a storage.
///
/// Objects are stored under `<namespace>/<cluster>/<incarnation>/<backup>/`. Every call runs on a separate thread, so a
/// slow disk or network mount does not delay other work.
public struct BackupArchive: Sendable {
    package let storage: any BackupStorage
    let scratch: String
    private var keys: BackupKeyring? { trust.keys }

    /// What the objects must prove.
    package var trust: StorageTrust
    /// Spares reads of what has not changed; nil reads everything.
    package var memory: StorageMemory?

    private var manifests: BackupManifestReader { BackupManifestReader(storage: storage, trust: trust, memory: memory) }

    /// Opens the archive for a reader that knows more than its keys.
    package init(storage: any BackupStorage, scratch: String = "/var/tmp", trust: StorageTrust) {
        self.storage = storage
        self.scratch = scratch
        self.trust = trust
    }

    /// The age after which data without a manifest is a leftover of an interrupted backup or deletion.
    ///
    /// S3 dates an object that is uploaded in parts by the start of the upload, which can take hours. The manifest is
    /// written only after its end.
    static let orphanAge: Duration = .seconds(86_400)

    /// Opens the archive in a storage.
    ///
    /// The directory `scratch` holds the outline of a backup while it is verified, unless the backup is a plain file on
    /// this machine. Encrypted backups need `keys` to be verified or fetched, but not to be listed or deleted.
    public init(storage: any BackupStorage, scratch: String = "/var/tmp", keys: BackupKeyring? = nil) {
        self.storage = storage
        self.scratch = scratch
        trust = StorageTrust(keys: keys)
    }

    /// The storage as messages name it.
    public var location: String { storage.location }

    /// The location of one backup as messages name it.
    ///
    /// - Throws: `ArchiveError` if a name in the ID is not valid in a storage.
    public func location(of id: BackupID) throws(ArchiveError) -> String {
        storage.address(of: try id.key())
    }

    /// All backups of one incarnation of a cluster, newest first.
    ///
    /// - Throws: `ArchiveError` if the storage cannot be listed.
    public func backups(of cluster: ClusterIncarnation) async throws -> BackupListing {
        try await list(below: try cluster.key())
    }

    /// All backups of all incarnations of a cluster, newest first.
    ///
    /// - Throws: `ArchiveError` if the storage cannot be listed.
    public func backups(namespace: String, cluster: String) async throws -> BackupListing {
        try await list(below: try ObjectKey([namespace, cluster]))
    }

    /// The backups of one or all incarnations, for a caller that does not need their change log.
    package func backupsAlone(namespace: String, cluster: String, incarnation: String? = nil) async throws
        -> BackupListing
    {
        try await list(below: try ObjectKey([namespace, cluster, incarnation].compactMap(\.self)), .withoutSegments)
    }

    package func backupsAlone(of cluster: ClusterIncarnation) async throws -> BackupListing {
        try await list(below: try cluster.key(), .withoutSegments)
    }

    /// The segments of one incarnation that count; the manifests are read only if the log has something to judge.
    package func segments(of cluster: ClusterIncarnation) async throws -> SegmentIndex {
        let log: LogListing = try await ChangeLog(of: cluster, in: storage).listing()
        let hasUnencrypted: Bool = trust.expectsEncryption && !log.segments.unencrypted.isEmpty
        guard hasUnencrypted || keys != nil && !log.marks.isEmpty else { return log.segments }
        return try await BlockingTask.run {
            var listing: BackupListing = try await BackupListing(
                below: try cluster.key(), .withoutSegments, in: storage)
            listing.logs[cluster] = log
            return try await manifests.completing(listing).log(of: cluster).segments
        }
    }

    /// The listed backups whose stored bytes were read within a day, by name.
    ///
    /// Only those count that can take the place of the newest one: they have its key, and no doubt.
    package func proven(in listing: BackupListing) -> Set<String> {
        let objects: [String: [StoredObject]] = listing.objectsByBackup
        let found: [BackupManifest] = listing.backups.filter { backup in
            guard let memory, let key = try? backup.id.key(), let own = objects[backup.name],
                let written = own.map(\.modified).max()
            else { return false }
            return backup.doubt.isEmpty && backup.stored.encryption == listing.backups.first?.stored.encryption
                && !own.contains(where: \.isArchived) && memory.isProven(key, written: written, in: storage)
        }
        return Set(found.map(\.name))
    }

    /// The newest revisions that the storage has of one incarnation of a cluster, the marks that count, and its writers.
    ///
    /// Read them before a snapshot is taken. If its revision is lower, the data was replaced by an older state.
    /// The log is listed from the revision `hint` on, and whole only if it ends before.
    ///
    /// - Throws: `ArchiveError` if the storage cannot be listed.
    package func precedents(of cluster: ClusterIncarnation, hint: Int64 = 0) async throws -> (
        revisions: BackupManifest.Replaced, marks: [String], folder: FolderContents, segments: SegmentIndex
    ) {
        try await BlockingTask.run {
            var newest = BackupManifest.Replaced()
            // One listing has the backups and the log, which can be long.
            let listing: BackupListing = try await list(
                below: try cluster.key(), ListingScope(starts: hint..<Int64.max))
            var last: SegmentIndex = listing.log(of: cluster).segments
            if last.end == nil, hint > 0 { last = try await segments(of: cluster) }
            newest.log = last.end
            newest.backups = listing.manifests.map(\.reached).max()
            return (newest, listing.proof.marks[cluster] ?? [], FolderContents(of: cluster, in: listing), last)
        }
    }

    /// The manifest of a backup.
    ///
    /// - Throws: `ArchiveError` with the code `notFound` if the backup does not exist.
    public func manifest(of id: BackupID) async throws -> BackupManifest {
        try await BlockingTask.run { try await manifests.read(id) }
    }

    /// Checks that the data of a backup exists, has the size in the manifest, and that its key is available.
    ///
    /// The bytes are not read.
    ///
    /// - Returns: the manifest.
    /// - Throws: `ArchiveError` with the code `notFound` if the backup does not exist, `contradiction` if its data is
    ///   missing or has another size, `keyMissing` if its key is not available, `storageUnavailable` if the storage
    ///   does not answer.
    public func confirm(_ id: BackupID) async throws -> BackupManifest {
        try await BlockingTask.run {
            var manifest: BackupManifest = try await manifests.read(id)
            let objects = try await storage.list(below: try id.key())
            let sizes: [ObjectKey: Int] = Dictionary(objects.map { ($0.key, $0.byteCount) }) { first, _ in first }
            try Self.requireData(of: manifest, id, sizes)
            if sizes[try id.key(of: WithdrawalMarks.ofBackup)] != nil {
                manifest = try await backupsAlone(of: id.cluster).withdrawn.first { $0.id == id } ?? manifest
            }
            if let needed = manifest.stored.encryption?.keyID {
                _ = try BackupKeyring.key(needed, in: keys, of: id.description)
            }
            return manifest
        }
    }

    /// Reads all stored bytes of a backup and verifies them against the manifest.
    ///
    /// The digest of the stored bytes is compared, then the digest, structure and figures of the database file.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if anything differs, `keyMissing` if the key is not
    ///   available.
    @discardableResult
    public func verify(_ id: BackupID) async throws -> BackupManifest {
        try await forgettingFailed(id) {
            let content: StoredContent = try await content(of: id)
            try await BlockingTask.run { try await BackupProof(content: content, scratch: scratch).run() }
            return content.manifest
        }
    }

    /// What a restore would say about a backup that it can read, as clauses.
    package func caveats(about backup: BackupManifest) async throws -> [String] {
        guard keys != nil else { return [] }
        let listing: BackupListing = try await backupsAlone(of: backup.id.cluster)
        let mark: ObjectKey = try backup.id.key(of: WithdrawalMarks.ofBackup)
        return listing.proof.unauthenticated.filter { $0.id == backup.id }.map(ListingProof.caveat)
            + listing.proof.unproven.filter { $0.includes(mark) }.map(\.warning)
            + listing.withdrawn.filter { $0.id == backup.id }.map { "the backup is withdrawn: it was \($0.doubt)" }
    }

    private func forgettingFailed<Answer>(_ id: BackupID, _ read: () async throws -> Answer) async throws -> Answer {
        do {
            return try await read()
        } catch let error as ArchiveError {
            memory?.forget(try id.key(), in: storage)
            throw error
        }
    }

    /// What `confirm` and `protection` find, but for the mark of a withdrawal; an intact backup in a bucket needs no listing.
    package func presence(of id: BackupID) async throws -> (manifest: BackupManifest, protection: ObjectProtection) {
        try await forgettingFailed(id) {
            guard storage.isBucket else {
                return (try await confirm(id), try await protection(of: id))
            }
            let manifest: BackupManifest = try await manifest(of: id)
            // After any surprise, the listing names the cause.
            guard let data = try? await storage.details(of: try id.key(of: manifest.stored.name)),
                data.byteCount == Int(manifest.stored.size), !data.protection.isHidden,
                manifest.stored.encryption.map({ keys?.contains($0.keyID) ?? false }) ?? true
            else { return (try await confirm(id), try await protection(of: id)) }
            guard data.protection.lockedUntil != nil else { return (manifest, data.protection) }
            let others: [String] =
                [BackupID.manifestName] + (manifest.nodeFiles == nil ? [] : [nodeFiles(of: manifest).name])
            return (
                manifest,
                try await ObjectProtection.of(try others.map(id.key(of:)), in: storage, and: [data.protection])
            )
        }
    }

    /// Compares all stored bytes of a backup with the digest in its manifest; this needs neither a key nor disk space.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if they differ.
    package func verifyStoredBytes(of id: BackupID, withNodeFiles: Bool = true) async throws {
        let begun: Timestamp = .now
        try await forgettingFailed(id) {
            let manifest: BackupManifest = try await manifest(of: id)
            let stored: BackupManifest.Stored = manifest.stored
            if withNodeFiles { try await NodeFileObject(of: manifest, in: storage).verify() }
            try await BlockingTask.run {
                var head: [UInt8] = []
                try await ObjectCopier.digest(of: try id.key(of: stored.name), in: storage, expecting: stored.sha256) {
                    head += $0.prefix(SealedHeader.longest - head.count)
                }
                guard let header = try? SealedHeader(head) else { return }
                try ManifestAuthentication.require(
                    of: manifest, announcedBy: header, key: keys?.key(of: manifest), subject: id.description)
            }
        }
        if withNodeFiles { memory?.noteProof(of: try id.key(), begun: begun, in: storage) }
    }

    /// Reads the first bytes of a backup's data, which shows whether the storage delivers it.
    package func probe(_ manifest: BackupManifest) async throws {
        let storage: any BackupStorage = storage
        try await BlockingTask.run {
            for try await _ in try await storage.read(try manifest.id.key(of: manifest.stored.name)) { return }
        }
    }

    /// The last revision that a backup and the change log after it restore.
    package func lastRevision(of id: BackupID) async throws -> Int64 {
        let manifest: BackupManifest = try await manifest(of: id)
        let contents: StorageContents = StorageContents(
            [manifest], segments: try await segments(of: id.cluster).names)
        return RestoreMap(contents).reach(behind: id.name) ?? manifest.content.revision
    }

    /// Writes the plain database file of a backup to a path on this machine and verifies it.
    ///
    /// The file appears only when it is complete and verified, and only this user can read it. The directory must
    /// exist. The file ends with the SHA-256 that the member sent, as `etcdctl snapshot restore` requires. It is not
    /// flushed to disk.
    ///
    /// `progress` receives the number of written bytes and the total number.
    ///
    /// - Throws: `ArchiveError` as `verify` does, and with the code `exists` if the path already exists.
    @discardableResult
    package func fetch(
        _ id: BackupID, to path: String, progress: @escaping @Sendable (Int, Int) -> Void = { _, _ in }
    ) async throws -> StateFile {
        let content: StoredContent = try await content(of: id)
        return try await StateFile.writeOnce(
            { take in
                try await take(.plan(StatePlan(content.manifest, at: content.manifest.content.revision)))
                try await content.send { try await take(.content($0)) }
                try await take(.end)
            }, to: path, false, progress)
    }

    /// The node files of a backup; other functions ignore them, so that their loss never stops a restore of the data.
    package func nodeFiles(of manifest: BackupManifest) -> NodeFileObject { NodeFileObject(of: manifest, in: storage) }

    private func content(of id: BackupID) async throws -> StoredContent {
        StoredContent(manifest: try await manifest(of: id), storage: storage, keys: keys)
    }

    /// The time until which the storage refuses to delete a backup; nil if it can be deleted.
    ///
    /// - Throws: `ArchiveError` with the code `notFound` if the backup does not exist.
    public func keptUntil(_ id: BackupID) async throws -> Timestamp? {
        let storage = storage
        return try await BlockingTask.run { try await storage.keptUntil(try id.key(of: BackupID.manifestName)) }
    }

    /// How the storage protects the manifest and the data of a backup.
    ///
    /// - Throws: `ArchiveError`.
    public func protection(of id: BackupID) async throws -> ObjectProtection {
        let storage: any BackupStorage = storage
        return try await BlockingTask.run {
            try await ObjectProtection.of(try await storage.list(below: try id.key()).map(\.key), in: storage)
        }
    }

    /// Deletes a backup: first its manifest, so that the backup is no longer listed, then its data.
    ///
    /// `clusterID` is the expected etcd cluster ID in hexadecimal. With `endsLog`, the change log is deleted together
    /// with the last backup, because it can be replayed only on one. With `keepsClaim`, the location stays that of the
    /// cluster even if nothing else is left, which saves a listing.
    ///
    /// - Throws: `ArchiveError` with the code `notFound` if the backup does not exist, `fenced` if the location belongs
    ///   to another cluster, `laterFormat` if a newer version has written it.
    public func delete(_ id: BackupID, of clusterID: String? = nil, endsLog: Bool = false, keepsClaim: Bool = false)
        async throws
    {
        let storage = storage
        try await BlockingTask.run {
            if let clusterID { try await BackupClaim.require(clusterID, of: id.cluster, in: storage) }
            var missing: ArchiveError?
            do {
                try await deleteObjects(of: id)
            } catch let error as ArchiveError where error.code == .notFound {
                // An interrupted deletion may have left the rest.
                missing = error
            }
            if endsLog {
                let left = try await storage.list(below: try id.cluster.key(), .withoutSegments)
                if !left.contains(where: { BackupID.isManifest($0.key) }) {
                    try await ChangeLog(of: id.cluster, in: storage).remove(through: .max)
                    _ = try await UndoArchive.remove(among: left, in: storage)
                    try await RightsArchive.remove(among: left.map(\.key), in: storage)
                }
            }
            if !keepsClaim { try await BackupClaim.release(id.cluster, in: storage) }
            if let missing { throw missing }
        }
    }

    /// Deletes the backups of one incarnation that a policy does not keep.
    ///
    /// `clusterID` is the etcd cluster ID in hexadecimal. Only complete backups with a valid manifest are counted and
    /// deleted. A dry run deletes nothing.
    ///
    /// - Returns: the retention plan.
    /// - Throws: `ArchiveError`, with the code `fenced` if the location belongs to another cluster. Backups that were
    ///   already deleted stay deleted.
    public func prune(
        _ cluster: ClusterIncarnation, of clusterID: String, keeping policy: RetentionPolicy, isDryRun: Bool = false
    ) async throws -> RetentionPlan<BackupManifest> {
        try await requireOwnership(of: cluster, by: clusterID)
        let plan = RetentionPlan(of: try await backups(of: cluster).backups, policy: policy)
        guard !isDryRun else { return plan }
        for backup in plan.removed { try await delete(backup.id, of: clusterID) }
        return plan
    }

    /// Checks that the location of one incarnation does not belong to another etcd cluster.
    ///
    /// Call this before writing or deleting there. A location without an owner passes the check.
    ///
    /// - Throws: `ArchiveError` with the code `fenced`.
    public func requireOwnership(of cluster: ClusterIncarnation, by clusterID: String) async throws {
        let storage = storage
        try await BlockingTask.run { _ = try await BackupClaim.require(clusterID, of: cluster, in: storage) }
    }

    /// Deletes the leftovers of interrupted backups and deletions of one incarnation.
    ///
    /// - Returns: the number of deleted objects.
    /// - Throws: `ArchiveError`.
    public func removeLeftovers(of cluster: ClusterIncarnation) async throws -> Int {
        let storage = storage
        return try await BlockingTask.run {
            let prefix = try cluster.key()
            var count = try await storage.removeLeftovers(below: prefix)
            let objects = try await storage.list(below: prefix, .withoutSegments)
            let whole = Set(BackupID.manifests(among: objects).map { $0.key.directory })
            let expired = objects.filter { $0.modified < Timestamp.now - UndoArchive.age }
            count += try await UndoArchive.remove(among: expired, in: storage)
            let oldest = Timestamp.now - Self.orphanAge
            for object in objects
            where BackupID(objectKey: object.key) != nil && !whole.contains(object.key.directory)
                && object.modified < oldest
            {
                // The change log has no manifests: the names of its segments list its content.
                guard object.key.directory.last != ChangeLog.place else { continue }
                do {
                    try await storage.delete(object.key)
                    count += 1
                } catch let error as ArchiveError where error.code == .locked {
                    // The storage does not permit the deletion yet.
                    continue
                }
            }
            return count
        }
    }

    private func list(below prefix: ObjectKey, _ scope: ListingScope = .all) async throws -> BackupListing {
        try await BlockingTask.run {
            try await manifests.completing(try await BackupListing(below: prefix, scope, in: storage))
        }
    }

    static func requireData(
        of manifest: BackupManifest, _ id: BackupID, _ sizes: [ObjectKey: Int]
    ) throws(ArchiveError) {
        let size = sizes[try id.key(of: manifest.stored.name)]
        guard let size else { throw ArchiveError(.contradiction, id.description, "its data object is missing") }
        guard size == manifest.stored.size else {
            throw ArchiveError(
                .contradiction, id.description,
                "its data has \(size) bytes, but the manifest lists \(manifest.stored.size)")
        }
    }

    private func deleteObjects(of id: BackupID) async throws {
        let objects = try await storage.list(below: try id.key())
        guard !objects.isEmpty else {
            throw ArchiveError(.notFound, id.description, "it does not exist in \(storage.location)")
        }
        let manifest = objects.filter { BackupID.isManifest($0.key) }
        do throws(ArchiveError) {
            if let listed = manifest.first { _ = try await manifests.reading(of: id, listedAs: listed) }
        } catch {
            // A damaged backup can be deleted, but not one that only a newer version can judge.
            if error.code == .laterFormat { throw error }
        }
        for object in manifest + objects.filter({ !BackupID.isManifest($0.key) }) {
            try await storage.delete(object.key)
        }
    }
}
