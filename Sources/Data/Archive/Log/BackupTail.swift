import Synchronization

/// The last changes of the backup that a log continues; a cluster that has been idle since shows its history only there.
final class BackupTail: Sendable {
    private let known: Mutex<StoredTail> = Mutex(StoredTail())

    /// Reads the whole backup, unless an earlier call has found its changes.
    func read(upTo revision: Int64, beside log: ChangeLog, _ care: MemberCare) async -> StoredTail {
        let former: StoredTail = known.withLock { $0 }
        guard former.isEmpty else { return former }
        let tail: StoredTail = await StoredTail.ofBackup(
            upTo: revision, of: log.cluster,
            in: BackupArchive(storage: log.storage, scratch: care.scratch, keys: log.keys))
        known.withLock { $0 = tail }
        return tail
    }
}
