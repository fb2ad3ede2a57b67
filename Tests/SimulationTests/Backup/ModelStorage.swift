import Model
import Plans

/// A storage of backups that can fail, fill, lock and lose files.
final class ModelStorage {
    enum Trouble { case unavailable, full }

    /// A backup with its manifest.
    struct File {
        let figures: StoredBackup
        let lockedUntil: Timestamp
        /// Whether it is missing for now, as in a directory that is not mounted.
        var isAway = false
        /// Whether its bytes are wrong, which only a complete verification shows.
        var isDamaged = false
    }

    let spec: BackupStorageSpec
    var files: [File] = []
    var trouble: Trouble?
    /// Up to when the change log has all changes; nil if nothing was recorded here.
    var loggedUntil: Timestamp?
    /// How long a new backup cannot be deleted.
    private let lock: Duration
    private let life: Life

    init(_ path: String, lock: Duration, in life: Life) {
        var spec = BackupStorageSpec()
        spec.path = path
        (self.spec, self.lock, self.life) = (spec, lock, life)
    }

    /// The backup of this name, whether the storage answers or not.
    func file(_ name: String) -> File? { files.first { $0.figures.name == name && !$0.isAway } }

    func requireAnswer() throws {
        if trouble == .unavailable { throw BackupFailure(.other, "the storage does not answer", isRetryable: true) }
    }

    func read(_ name: String) throws -> File? {
        try requireAnswer()
        return file(name)
    }

    func write(_ backup: StoredBackup) throws {
        try requireAnswer()
        if trouble == .full { throw BackupFailure(.other, "the storage is full", isRetryable: true) }
        files.append(File(figures: backup, lockedUntil: life.now + lock))
    }

    func remove(_ name: String) throws {
        guard let file = try read(name) else { throw BackupFailure(.notFound, "\(name) does not exist") }
        guard file.lockedUntil <= life.now else { throw BackupFailure(.locked, "\(name) is locked") }
        files.removeAll { $0.figures.name == name }
    }
}
