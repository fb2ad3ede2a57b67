import Crypto
import Model

@testable import Archive

/// A storage with lost, foreign and half-copied objects, and the true history that was written to it.
///
/// The cluster has a change every ten seconds. Each object knows the reason for which a restore must name it.
struct HarmedStorage {
    struct Backup {
        var manifest: BackupManifest
        /// Nil for a sound one.
        let harm: Omission.Reason?

        var revision: Int64 { manifest.content.revision }
        /// Whether a restore may start from it.
        var isUsable: Bool { [nil, .missingKey, .inDoubt].contains(harm) }
    }

    struct Segment {
        let name: LogSegmentName
        /// Nil for a sound one.
        let harm: Omission.Reason?
    }

    static let cluster = ClusterIncarnation(namespace: "default", name: "orders", incarnation: "a")
    private static let secret = [UInt8](repeating: 7, count: 32)

    private(set) var backups: [Backup] = []
    private(set) var segments: [Segment] = []
    /// What is left of the later incarnation "b".
    private(set) var successor: Omission.Reason?
    /// Whether the newest backup says that the log is of a former history.
    private(set) var isReplaced = false
    private(set) var isIntact: Bool

    static func time(of revision: Int64) -> Timestamp { Life.start + .seconds(revision * 10) }

    init(_ life: Life) {
        isIntact = life.chance(15)
        let risk = isIntact ? 0 : life.either(10, 25, 50)
        func happens(_ fault: String) -> Bool {
            guard life.chance(risk) else { return false }
            life.count(fault)
            return true
        }
        var revision: Int64 = 5
        add(backupAt: revision, nil)
        let count = life.draw(2...9)
        let copied = happens("a copy of the log stops half-way") ? life.draw(0...count) : count
        let trusted = happens("the last segments are withdrawn") ? life.draw(0...count) : count
        for index in 0..<count {
            let name = LogSegmentName(after: revision, through: revision + Int64(life.draw(1...3)))
            revision = name.through
            if index < copied, !(life.chance(40) && happens("a segment is lost")) {
                segments.append(Segment(name: name, harm: index < trusted ? nil : .withdrawn))
            }
            guard life.chance(35), !(life.chance(20) && happens("a backup is lost")) else { continue }
            let harms: [Omission.Reason] = [
                .unusableData, .noManifest, .unreadableManifest, .withdrawn, .missingKey, .inDoubt,
            ]
            add(backupAt: revision, life.chance(risk * 3 / 2) ? life.pick(harms) : nil)
        }
        let sound = segments.filter { $0.harm == nil }
        if sound.count > 1, happens("a merged segment is truncated") {
            let name = LogSegmentName(
                after: sound[0].name.after, through: sound[life.draw(1...sound.count - 1)].name.through)
            segments.append(Segment(name: name, harm: .damagedSegment))
        } else if backups.count > 1, backups[backups.count - 1].harm == nil, happens("the data was replaced") {
            isReplaced = true
            backups[backups.count - 1].manifest.replaced = BackupManifest.Replaced()
            backups[backups.count - 1].manifest.replaced?.log = revision + 1
        }
        if happens("another cluster stores a backup") { add(backupAt: 500, .foreignOwner) }
        if happens("an unencrypted backup is added") { add(backupAt: 1000, .setAside) }
        if happens("an unencrypted segment is added") {
            segments.append(Segment(name: LogSegmentName(after: revision, through: 2000), harm: .setAside))
        }
        if happens("a later incarnation exists") { successor = life.either(.newerIncarnation, .abandoned, .onlyLog) }
    }

    private mutating func add(backupAt revision: Int64, _ harm: Omission.Reason?) {
        backups.append(Backup(manifest: Self.manifest(at: revision, harm), harm: harm))
    }

    private static func manifest(at revision: Int64, _ harm: Omission.Reason?, of incarnation: String = "a")
        -> BackupManifest
    {
        var manifest = BackupManifest()
        manifest.finished = time(of: revision) + .seconds(1)
        manifest.started = manifest.finished
        manifest.name = "\("\(manifest.finished)".filter(\.isNumber))-b\(revision)"
        manifest.cluster.namespace = cluster.namespace
        manifest.cluster.name = cluster.name
        manifest.cluster.incarnation = incarnation
        manifest.cluster.id = incarnation
        manifest.content.revision = revision
        manifest.doubt = harm == .inDoubt ? "taken from an accused member" : ""
        manifest.stamp = WriterStamp(record: harm == .foreignOwner ? "other" : "own")
        manifest.stored.encryption = harm == .setAside ? nil : BackupManifest.Encryption()
        manifest.stored.encryption?.keyID = harm == .missingKey ? "lost" : "held"
        return manifest
    }

    // MARK: The truth

    /// Whether sound segments lead from one revision to another.
    func leads(from start: Int64, to end: Int64) -> Bool {
        start <= end
            && (start..<end).allSatisfy { revision in
                segments.contains { $0.harm == nil && $0.name.after <= revision && revision < $0.name.through }
            }
    }

    func restores(_ revision: Int64) -> Bool {
        backups.contains { $0.isUsable && leads(from: $0.revision, to: revision) }
    }

    /// The highest revision that the names and manifests of the cluster's own objects show.
    var end: Int64 {
        (backups.filter { $0.isUsable || $0.harm == .unusableData }.map(\.revision)
            + segments.filter { [nil, .damagedSegment].contains($0.harm) }.map(\.name.through)).max() ?? 0
    }

    // MARK: The listing

    /// What a reader knows after it has listed the storage.
    func catalog() throws -> StateCatalog {
        guard let key = SealingKey(id: "held", bytes: Self.secret) else { throw ModelError("the key is not valid") }
        let trust = StorageTrust(keys: BackupKeyring(key, source: "the model"))
        var listing = BackupListing()
        func object(_ key: ObjectKey) -> StoredObject { StoredObject(key: key, byteCount: 1, modified: Life.start) }
        func marked(_ mark: ObjectKey) -> [StoredObject] {
            [mark, WithdrawalMarks.proof(of: mark, is: .withdrawn, with: key)].map(object)
        }
        func log(_ name: String, of cluster: ClusterIncarnation) throws -> ObjectKey {
            try cluster.key().appending(ChangeLog.place).appending(name)
        }
        let later = Self.manifest(at: 700, nil, of: "b")
        let all =
            backups + ([.newerIncarnation, .abandoned].contains(successor) ? [Backup(manifest: later, harm: nil)] : [])
        for backup in all {
            let id = backup.manifest.id
            if backup.harm != .unusableData { listing.objects.append(object(try id.key(of: BackupID.snapshotName))) }
            if backup.harm != .noManifest { listing.objects.append(object(try id.key(of: BackupID.manifestName))) }
            if backup.harm == .withdrawn { listing.objects += marked(try id.key(of: WithdrawalMarks.ofBackup)) }
        }
        var own = LogListing()
        for segment in segments {
            let merged = segment.harm == .damagedSegment ? StoredSegment.mergedMark : ""
            let key = try log("\(segment.name)\(merged)\(segment.harm == .setAside ? "" : ".sealed")", of: Self.cluster)
            own.add(object(key))
            guard segment.harm == .withdrawn else { continue }
            for mark in marked(try log(LogListing.mark(of: key), of: Self.cluster)) { own.add(mark) }
        }
        own.finish()
        listing.logs[Self.cluster] = own
        if successor == .onlyLog {
            let key = try log("\(LogSegmentName(after: 1, through: 2)).sealed", of: later.id.cluster)
            listing.logs[later.id.cluster, default: LogListing()].add(object(key))
        }

        let readable = all.filter { ![.noManifest, .unreadableManifest].contains($0.harm) }
        var manifests = readable.map(\.manifest)
        let proven = readable.filter { ![.missingKey, .setAside].contains($0.harm) }.map(\.manifest.id)
        var logs = listing.logs
        listing.proof = ListingProof(
            judging: &manifests, &logs, authenticated: Set(proven), objects: listing.objects.map(\.key), by: trust)
        listing.logs = logs
        let harmed = all.filter { [.unusableData, .unreadableManifest].contains($0.harm) }
        listing.withdrawn = manifests.filter(\.isWithdrawn)
        listing.backups = manifests.filter { found in
            !found.isWithdrawn && !harmed.contains { $0.manifest.id == found.id }
        }
        listing.unusable = harmed.map {
            BackupListing.Unusable(
                id: $0.manifest.id, error: ArchiveError(.contradiction, $0.manifest.name, "it is half-copied"),
                manifest: $0.harm == .unusableData ? $0.manifest : nil, modified: Life.start)
        }

        var catalog = StateCatalog(subject: "the storage", trust: trust)
        catalog.listing = listing
        catalog.present = Self.cluster.incarnation
        catalog.abandoned = successor == .abandoned ? [0xb] : []
        catalog.writers[Self.cluster] = FolderWriters(
            listing.manifests.filter { $0.id.cluster == Self.cluster }, isShared: false, owners: [])
        let progress = ChangeLogRecorder.Progress(revision: end, time: Self.time(of: end) + .seconds(2))
        catalog.recorded = { (_: String) -> RecordedHistory in
            var recorded = RecordedHistory()
            recorded.progress = progress
            return recorded
        }
        return catalog
    }
}
