/// The writes since the store was opened.
public struct WriteFigures: Sendable, Equatable {
    /// Writes that took part in a commit, including rejected ones and those without a change.
    public internal(set) var writes = 0
    /// Commits that are on disk.
    public internal(set) var commits = 0
    public internal(set) var failedCommits = 0
    /// Records that were created, modified or deleted.
    public internal(set) var changes = 0
    public internal(set) var commitTime = Duration.zero

    mutating func add(_ writes: Int, changes: Int, took: Duration) {
        self.writes += writes
        self.changes += changes
        commits += 1
        commitTime += took
    }
}
