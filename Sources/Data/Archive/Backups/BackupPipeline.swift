import Crypto
public import Etcd
public import Model
import Threads

/// Copies a snapshot from a member to a storage: receives, hashes and verifies it, reads its figures, publishes it and
/// writes the manifest.
///
/// One thread hashes the snapshot as it arrives, and writes the `DatabaseOutline` from which it is verified. A second
/// thread compresses and encrypts it. A storage on another file system is written through a `StagingQueue`, so it never
/// keeps the member's snapshot open. Memory use does not grow with the database, except for a few tens of bytes for each
/// live key and 8 for each page. A backup that fails or is cancelled is never listed. A killed process leaves a hidden
/// file, which the next backup of the cluster deletes.
///
/// The outline has about 70 bytes and the key for each version. A snapshot is read only as fast as it is compressed,
/// and the member reuses no free pages meanwhile.
public struct BackupPipeline: Sendable {
    /// The source of a snapshot, for the manifest.
    public struct Origin: Sendable {
        public var clusterID: ClusterID
        public var memberName: String
        public var memberID: MemberID
        /// The client URL of the member.
        public var endpoint: String
        public var etcdVersion: String
        /// Why the member's data is in doubt, as a sentence; empty if it is not.
        public var doubt: String
        /// Whether the backup only keeps the data of a doubted member, outside the history of the cluster.
        package var isWithdrawn: Bool = false
        /// The newest revisions that the storage had before the snapshot was taken.
        ///
        /// See `BackupArchive.precedents(of:)`. Without them, a backup does not show that the data was replaced.
        public var stored = BackupManifest.Replaced()
        /// The marks of withdrawn objects that the storage had then, which an authenticated manifest lists.
        package var marks: [String] = []
        /// What the cluster passes on to a restore.
        public var settings: Value?
        /// The record that makes the backup; nil for a Local cluster.
        package var stamp: WriterStamp?
        /// Whether the folder was empty, so that a claim of another record has come first and ends this backup.
        package var isFirst: Bool = false
        /// Whether the folder had no backup, so that no data was compared; a backup of another record then ends this one.
        package var foundNoBackup: Bool = false
        /// The files of the control-plane nodes; nil if the cluster does not ask for them.
        package var nodeFiles: NodeFileSupply?
        /// Asks the cluster for its members; the result is nil if it does not answer.
        package var members: (@Sendable () async -> [EtcdMember]?)?
        /// Reads the verified snapshot, and returns how it differs from that of another member; nil if it does not.
        package var witness: (@Sendable (DatabaseOutline, DatabaseSummary) -> String?)?

        /// Creates the description of a source.
        public init(
            clusterID: ClusterID, memberName: String, memberID: MemberID, endpoint: String, etcdVersion: String,
            doubt: String = ""
        ) {
            self.clusterID = clusterID
            self.memberName = memberName
            self.memberID = memberID
            self.endpoint = endpoint
            self.etcdVersion = etcdVersion
            self.doubt = doubt
        }
    }

    /// How long the member may send nothing before the backup fails.
    ///
    /// etcd ignores errors of its own disk here: it can keep a stream open, and even send empty pieces, forever.
    public var patience: Duration
    /// The program that writes the manifest, with its version.
    public var writer: String
    /// The compression and encryption of the stored bytes.
    public var form: StoredForm

    private let storage: any BackupStorage
    private let scratch: String

    /// Creates a pipeline into a storage.
    ///
    /// The directory `scratch` holds the outline of the database, and the bytes for which the storage is too slow.
    public init(
        storage: any BackupStorage, writer: String, form: StoredForm = StoredForm(), scratch: String = "/var/tmp",
        patience: Duration = .seconds(30)
    ) {
        self.storage = storage
        self.writer = writer
        self.form = form
        self.scratch = scratch
        self.patience = patience
    }

    /// Deletes the leftovers of a killed process in a scratch directory that no other process uses.
    ///
    /// - Throws: `ArchiveError`.
    public static func clearScratch(_ directory: String) async throws {
        try await BlockingTask.run { try ScratchFile.removeLeftovers(in: directory) }
    }

    /// Makes one backup and returns its manifest after the manifest is stored.
    ///
    /// `pieces` is read on a separate thread, after the storage has answered; see `DeferredSnapshot`. `liveHash` requests the HashKV of the member at the revision of the
    /// snapshot, and the pipeline compares both. Pass nil to avoid the load: the member takes no writes while it
    /// computes the hash. A hash with another compact revision cannot be compared and is ignored.
    ///
    /// - Throws: `ArchiveError`; the errors of `pieces` and `liveHash`; `CancellationError`.
    public func run<Pieces: AsyncSequence & Sendable>(
        _ id: BackupID, from origin: Origin, _ pieces: Pieces,
        liveHash: (@Sendable (Int64) async throws -> KeyspaceHash?)? = nil,
        progress: @escaping @Sendable (BackupProgress) -> Void = { _ in }
    ) async throws -> BackupManifest where Pieces.Element: SnapshotPiece {
        try await BlockingTask.run {
            do {
                return try await make(id, origin, pieces, liveHash, progress)
            } catch {
                // A cancelled stream or file reader may report another error.
                throw Task.isCancelled ? CancellationError() : error
            }
        }
    }

    private func make<Pieces: AsyncSequence & Sendable>(
        _ id: BackupID, _ origin: Origin, _ pieces: Pieces,
        _ liveHash: (@Sendable (Int64) async throws -> KeyspaceHash?)?,
        _ progress: @escaping @Sendable (BackupProgress) -> Void
    ) async throws -> BackupManifest where Pieces.Element: SnapshotPiece {
        var manifest = BackupManifest()
        manifest.started = .nowAsStored
        try await BackupClaim.require(origin.clusterID.text, of: id.cluster, in: storage)
        try await makeRoom(for: id)
        let object = try id.key(of: form.objectName)
        let staged = try await storage.stage(object)
        defer { staged.discard() }
        let file: OutlineFile = try OutlineFile(in: scratch, keeping: origin.nodeFiles?.keptBytes)
        let queue: StagingQueue? =
            file.scratch.sharesFileSystem(with: staged.path) ? nil : try StagingQueue(scratch: scratch)
        _ = try await (pieces as? DeferredSnapshot)?.admitted()
        let batches: BoundedChannel<[Pieces.Element]> = BoundedChannel(capacity: Self.waitingBatches)
        async let stored: [UInt8]? = store(batches, as: object, staged, through: queue)
        let digest: SnapshotDigest = try await receive(pieces, into: file, batches, id, progress)

        // The figures are read while the last bytes are encrypted and written to disk.
        let size: Int = digest.byteCount
        progress(BackupProgress(phase: .verifying, received: size, expected: size))
        try digest.prove(id.description)
        let (outline, summary): (DatabaseOutline, DatabaseSummary) = try verify(file, id, origin)
        manifest.content = BackupManifest.Content(summary)
        if let live = try await liveHash?(summary.revision) {
            manifest.content.hashConfirmed = try confirm(summary.hash, by: live, id, origin)
        }
        manifest.file.size = Int64(size)
        manifest.file.sha256 = Hex.encode(digest.whole)
        manifest.file.trailer = Hex.encode(digest.trailer)
        manifest.stored.name = form.objectName
        manifest.stored.sha256 = try await stored.map { Hex.encode($0) } ?? manifest.file.sha256
        manifest.stored.size = Int64(staged.byteCount)
        manifest.stored.compression = form.compression
        manifest.stored.encryption = form.key.map { BackupManifest.Encryption(keyID: $0.id) }
        describe(&manifest, id, origin)
        // A list from before the transfer could be older than the database.
        manifest.members = await origin.members?()
        if let witness = origin.witness, manifest.doubt.isEmpty,
            let difference = witness(outline, summary),
            manifest.replaced == nil
        {
            manifest.doubt = "taken from \(origin.memberName) while the members held different data: \(difference)"
        }

        progress(BackupProgress(phase: .publishing, received: size, expected: size))
        try await claim(id.cluster, for: origin)
        try await origin.nodeFiles?.store(for: &manifest, database: outline, in: storage, key: form.key)
        try await publish(staged, &manifest, id, from: origin)
        return manifest
    }

    /// Deletes the leftovers of an earlier attempt with the same name and of interrupted attempts of the same cluster.
    private func makeRoom(for id: BackupID) async throws {
        // A storage that refuses the clean-up may still take the backup.
        _ = try? await storage.removeLeftovers(below: try id.cluster.key())
        let objects = try await storage.list(below: try id.key())
        guard !objects.contains(where: { $0.key.components.last == BackupID.manifestName }) else {
            throw ArchiveError(.exists, id.description, "a backup with this name already exists")
        }
        // Objects without a manifest are no backup. Only an attempt with this name can have written them.
        for object in objects { try await storage.clear(object.key) }
    }

    /// Verifies the structure of the received database, and reads its figures.
    private func verify(
        _ file: OutlineFile, _ id: BackupID, _ origin: Origin
    ) throws -> (DatabaseOutline, DatabaseSummary) {
        do {
            let outline: DatabaseOutline = try file.finish(named: id.description)
            return (outline, try outline.summary(tombstones: TombstoneRule(etcdVersion: origin.etcdVersion)))
        } catch let error as DatabaseError {
            throw ArchiveError(error, id.description)
        }
    }

    /// Whether the member's hash can be compared and is equal.
    private func confirm(
        _ hash: KeyspaceHash, by live: KeyspaceHash, _ id: BackupID, _ origin: Origin
    ) throws(ArchiveError) -> Bool {
        guard live.revision == hash.revision, live.compactRevision == hash.compactRevision else { return false }
        guard live.hash == hash.hash else {
            throw ArchiveError(
                .hashMismatch, id.description,
                "at revision \(hash.revision) the snapshot has HashKV \(hash.hash), but member \(origin.memberName) "
                    + "reports \(live.hash)")
        }
        return true
    }

    private func describe(_ manifest: inout BackupManifest, _ id: BackupID, _ origin: Origin) {
        manifest.name = id.name
        manifest.cluster.namespace = id.cluster.namespace
        manifest.cluster.name = id.cluster.name
        manifest.cluster.incarnation = id.cluster.incarnation
        manifest.cluster.id = origin.clusterID.text
        manifest.member.name = origin.memberName
        manifest.member.id = origin.memberID.text
        manifest.member.endpoint = origin.endpoint
        manifest.etcdVersion = origin.etcdVersion
        (manifest.doubt, manifest.isWithdrawn) = (origin.doubt, origin.isWithdrawn)
        // A member that differs from the others can have a lower revision although no data was replaced.
        manifest.replaced = origin.doubt.isEmpty ? origin.stored.newer(than: manifest.content.revision) : nil
        manifest.writer = writer
        manifest.settings = origin.settings
        manifest.stamp = origin.stamp
    }

    /// Claims the folder; of two clusters that have found it empty, only one gets it.
    private func claim(_ cluster: ClusterIncarnation, for origin: Origin) async throws {
        let claim: BackupClaim? = try await BackupClaim.take(
            origin.clusterID.text, of: cluster, in: storage, writer: writer, stamp: origin.stamp)
        if origin.isFirst, claim?.record != origin.stamp?.writer { throw BackupClaim.contested(cluster, storage) }
    }

    /// Fails if another record has stored a backup since this one has found none.
    ///
    /// The claim cannot decide that, because a slow upload looks like the rest of a failed one.
    private func requireNoRival(of id: BackupID, _ origin: Origin) async throws {
        guard origin.foundNoBackup else { return }
        let listing: BackupListing = try await BackupArchive(storage: storage).backupsAlone(of: id.cluster)
        let folder: FolderContents = FolderContents(of: id.cluster, in: listing)
        let own: [String] = folder.manifests.filter { $0.stamp?.writer == origin.stamp?.writer }.map(\.name)
        guard folder.names.isSubset(of: own + [id.name]) else { throw BackupClaim.contested(id.cluster, storage) }
    }

    /// Publishes the snapshot, then the manifest.
    ///
    /// Deletes the snapshot again if the manifest cannot be written, but never while a manifest may name it.
    private func publish(_ staged: StagingFile, _ manifest: inout BackupManifest, _ id: BackupID, from origin: Origin)
        async throws
    {
        let snapshot = try id.key(of: manifest.stored.name)
        if manifest.isWithdrawn {
            try await Withdrawal.mark(
                try id.key(of: WithdrawalMarks.ofBackup), in: storage, manifest.doubt, key: form.key)
        }
        _ = try await storage.publish(staged, as: snapshot)
        do {
            try await requireNoRival(of: id, origin)
            manifest.finished = .nowAsStored
            if let key = form.key {
                var authentication: ManifestAuthentication = ManifestAuthentication()
                authentication.marks = origin.marks
                try authentication.sign(&manifest, with: key)
            }
            let key = try id.key(of: BackupID.manifestName)
            let bytes: [UInt8] = manifest.bytes
            guard bytes.count <= BackupManifest.sizeLimit else {
                throw ArchiveError(
                    .invalidManifest, id.description, "its manifest has \(bytes.count) bytes, which no restore reads",
                    remedy: "remove labels or flags from the cluster")
            }
            let file = try await storage.stage(key)
            defer { file.discard() }
            try file.append(bytes)
            _ = try await storage.publish(file, as: key)
            // Of two manifests that appear together, at least one writer sees the other.
            try await requireNoRival(of: id, origin)
        } catch {
            // Without a manifest the snapshot is ignored. If it cannot be deleted now, the next attempt deletes it.
            if await withdrawManifest(of: id, after: error) { try? await storage.delete(snapshot) }
            throw error
        }
    }

    /// Deletes a manifest that the storage may have stored although it reported an error.
    ///
    /// - Returns: whether no manifest of this pipeline is left.
    private func withdrawManifest(of id: BackupID, after failure: any Error) async -> Bool {
        // The existing manifest belongs to another writer.
        if let failure = failure as? ArchiveError, failure.code == .exists { return true }
        do {
            try await storage.delete(try id.key(of: BackupID.manifestName))
            return true
        } catch {
            return (error as? ArchiveError)?.code == .notFound
        }
    }
}

extension Timestamp {
    /// The current time in whole milliseconds, the precision of a manifest, so that the returned and the stored time
    /// are equal.
    fileprivate static var nowAsStored: Timestamp {
        let now = Timestamp.now.nanosecondsSinceEpoch
        return Timestamp(nanosecondsSinceEpoch: now - now % 1_000_000)
    }
}
