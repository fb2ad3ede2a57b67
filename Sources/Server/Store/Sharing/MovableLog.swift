/// A commit log into which the records of one controller can be moved, and out of it again.
public protocol MovableLog: CommitLog {
    /// Prepares an empty log for records from elsewhere.
    ///
    /// No controller can join until ``complete(_:)``. Records with the same number are replaced if they were moved out
    /// of this log, or if their move into it was interrupted. With other records in the log, this call fails.
    ///
    /// - Returns: the newest revision that the log has; nil if the move is complete.
    func receive(_ number: Int64) async throws(CommitLogError) -> Int64?

    /// Lets controllers join, after all records have arrived.
    func complete(_ identity: LogIdentity) async throws(CommitLogError)

    /// Ends the log at its newest revision: no controller can write or join any more. The records stay.
    func retire(_ number: Int64, at revision: Int64) async throws(CommitLogError)

    /// Returns the number and the last revision of a log that has ended; nil for any other.
    func retirement() async throws(CommitLogError) -> (number: Int64, revision: Int64)?
}

/// A proof that two stores have the same records.
public struct StoreDigest: Sendable, Equatable {
    /// The newest revision.
    public internal(set) var revision: Int64 = 0
    public internal(set) var records = 0
    /// Combines the SHA-256 of all records, with their names and revisions, whatever their order.
    public internal(set) var bytes = [UInt8](repeating: 0, count: 32)
}
