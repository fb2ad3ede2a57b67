import Synchronization

/// Makes readers see a commit in the file and in memory at the same moment.
///
/// SQLite shows a commit to other connections before `COMMIT` returns, and may run a whole checkpoint in between. The
/// cache and the watches get the commit only afterwards. Without the gate, a caller that has read a new state from the
/// file could then get the old one from the cache.
///
/// Both methods block, so only the threads of the writer and of the reader call them.
final class CommitGate: Sendable {
    private let hub: ChangeHub
    private let lock: Mutex<Void> = Mutex(())

    init(hub: ChangeHub) {
        self.hub = hub
    }

    /// Runs `body`, which commits, updates the cache, and then publishes the changes at the hub.
    func committing(_ body: () throws(SQLiteError) -> Void) throws(SQLiteError) {
        try lock.withLock { (_) throws(SQLiteError) in try body() }
    }

    /// Returns when the memory has a revision that was read from the file; at once unless that commit is still running.
    func pass(at revision: Int64) {
        if revision != hub.head { lock.withLock { _ in } }
    }
}
