import Model
import Plans

/// A storage of backups that can fail, fill, lock and lose files.
final class ModelStorage {
    enum Trouble { case unavailable, full }

    /// A backup with its manifest; one that is lost stays in the list, for the invariants.
    final class File {
        /// What a listing shows to be wrong with a backup.
        enum Loss {
            /// It is missing for now, as in a directory that is not mounted.
            case away
            case gone
            /// Its data has another size than its manifest says.
            case truncated
        }

        let figures: StoredBackup
        let keys: Keyspace
        let owner: BackedUpCluster
        let lockedUntil: Timestamp
        let writeTime: Timestamp
        var loss: (kind: Loss, time: Timestamp)?
        /// Whether its bytes are wrong, which only a complete verification shows.
        var isDamaged: Bool {
            get { damageTime != nil }
            set { damageTime = newValue ? life.now : nil }
        }
        private var damageTime: Timestamp?
        private let life: Life

        init(
            _ figures: StoredBackup, _ keys: Keyspace, of owner: BackedUpCluster, lockedUntil: Timestamp, in life: Life
        ) {
            (self.life, writeTime) = (life, life.now)
            (self.figures, self.keys, self.owner, self.lockedUntil) = (figures, keys, owner, lockedUntil)
        }

        var name: String { figures.name }
        var hasManifest: Bool { loss == nil || loss?.kind == .truncated }
        var isRestorable: Bool { loss == nil && !isDamaged }

        func wasWhole(at time: Timestamp) -> Bool { min(loss?.time ?? time, damageTime ?? time) >= time }
    }

    /// A segment of a change log, whose changes were all received at one time unless it is a merged one.
    struct Segment: Hashable {
        let incarnation: String
        let revisions: StorageContents.Segment
        let time: Timestamp
        /// The time after which its changes happened, if they were caught up.
        var notBefore: Timestamp?
        /// Why it cannot be read.
        var harm: GapCause?
        /// The parts of a merged segment, and when it was stored.
        var parts: [Segment] = []
        var mergeTime: Timestamp?

        /// Its changes as they were recorded.
        var recorded: [Segment] { parts.isEmpty ? [self] : parts }

        func overlaps(_ other: StorageContents.Segment) -> Bool {
            revisions.after < other.through && other.after < revisions.through
        }
    }

    /// The path of backups whose settings name none.
    static let defaultDirectory = "/default"

    let spec: BackupStorageSpec
    private(set) var files: [File] = []
    var segments: [Segment] = []
    var trouble: Trouble?
    /// How long a new backup cannot be deleted.
    var lock = Duration.zero
    /// Up to when the change log has all changes, by the name of the cluster.
    var loggedUntil: [String: Timestamp] = [:]
    private let life: Life

    init(_ path: String, in life: Life) {
        var spec = BackupStorageSpec()
        spec.path = path
        (self.spec, self.life) = (spec, life)
    }

    /// The backup of this name if it has a manifest, whether the storage answers or not.
    func file(_ name: String) -> File? { files.first { $0.name == name && $0.hasManifest } }

    func log(of incarnation: String) -> [Segment] { segments.filter { $0.incarnation == incarnation } }

    /// The recorded segments that can be read, merged or not.
    func intactParts(of incarnation: String) -> [Segment] {
        log(of: incarnation).filter { $0.harm == nil }.flatMap(\.recorded)
    }

    /// The last revision that intact segments give from a revision.
    func reach(of incarnation: String, from start: Int64, using isWanted: (Segment) -> Bool = { _ in true }) -> Int64 {
        intactParts(of: incarnation).filter(isWanted).map(\.revisions).sorted { $0.after < $1.after }
            .reduce(start) { $1.after <= $0 ? max($0, $1.through) : $0 }
    }

    /// Takes the intact segments of another storage in place of missing or damaged ones.
    func copyLog(of incarnation: String, from other: ModelStorage, where isWanted: (StorageContents.Segment) -> Bool) {
        segments.removeAll {
            $0.harm == .damaged && isWanted($0.revisions)
                && other.reach(of: incarnation, from: $0.revisions.after) >= $0.revisions.through
        }
        let held = Set(log(of: incarnation).flatMap(\.recorded).map(\.revisions))
        segments += other.log(of: incarnation).filter {
            $0.harm == nil && isWanted($0.revisions) && !held.isSuperset(of: $0.recorded.map(\.revisions))
        }
    }

    func requireAnswer() throws {
        if trouble == .unavailable { throw BackupFailure(.other, "the storage does not answer", isRetryable: true) }
    }

    /// The backups whose manifest and size are right.
    func list() throws -> [File] {
        try requireAnswer()
        return files.filter { $0.loss == nil }
    }

    /// Reads the manifest and the size of a backup, or with `isWhole` all its bytes.
    func read(_ name: String, isWhole: Bool = false) throws -> File {
        try requireAnswer()
        guard let file = file(name) else { throw BackupFailure(.notFound, "\(name) does not exist") }
        guard file.loss == nil else { throw BackupFailure(.damaged, "the size is wrong") }
        if isWhole, file.isDamaged { throw BackupFailure(.damaged, "the checksum is wrong") }
        return file
    }

    func write(_ figures: StoredBackup, _ keys: Keyspace, of owner: BackedUpCluster) throws -> File {
        try requireAnswer()
        if trouble == .full { throw BackupFailure(.other, "the storage is full", isRetryable: true) }
        // A name has one object, so an earlier attempt that is away cannot return beside this one.
        for former in files where former.name == figures.name && former.loss?.kind == .away {
            former.loss?.kind = .gone
        }
        let file = File(figures, keys, of: owner, lockedUntil: life.now + lock, in: life)
        files.append(file)
        return file
    }

    func remove(_ name: String) throws -> File {
        try requireAnswer()
        guard let file = file(name) else { throw BackupFailure(.notFound, "\(name) does not exist") }
        guard file.lockedUntil <= life.now else { throw BackupFailure(.locked, "\(name) is locked") }
        files.removeAll { $0 === file }
        return file
    }
}

extension World {
    func storage(_ spec: BackupStorageSpec?) -> ModelStorage { storages.first { $0.spec == spec } ?? storages[0] }

    /// The files of a backup, whether their storage answers or not.
    func file(of backup: EtcdBackup) -> ModelStorage.File? { storage(backup.status.storage).file(backup.storedName) }
}
