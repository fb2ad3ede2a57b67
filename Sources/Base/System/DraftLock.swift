import Synchronization

/// Lets the threads of this process use a draft file one at a time.
///
/// Otherwise they mix their bytes in it, and one renames it while the other still needs it. Each path has its own
/// lock, so a slow disk does not delay writes to another one.
final class DraftLock: Sendable {
    private static let used: Mutex<[String: (lock: DraftLock, users: Int)]> = Mutex([:])

    private let mutex: Mutex<Void> = Mutex(())

    /// Runs `work` when no other thread uses the draft; the thread blocks meanwhile.
    static func holding<Failure: Error>(_ draft: String, _ work: () throws(Failure) -> Void) throws(Failure) {
        let lock = used.withLock { used in
            let (lock, users) = used[draft] ?? (DraftLock(), 0)
            used[draft] = (lock, users + 1)
            return lock
        }
        defer { used.withLock { $0[draft] = $0[draft].flatMap { $0.users > 1 ? ($0.lock, $0.users - 1) : nil } } }
        try lock.mutex.withLock { (_) throws(Failure) in try work() }
    }
}
