/// The size and the activity of a store.
public struct StoreFigures: Sendable, Equatable {
    /// The newest revision.
    public let revision: Int64
    /// The revision up to which the history was removed.
    public let compactedRevision: Int64
    /// The number of records, by group and kind.
    public let records: [String: Int]
    /// The size of the file in bytes.
    public let fileBytes: Int64
    /// The size of SQLite's write-ahead log in bytes.
    public let logBytes: Int64
    /// The number of watches that wait for a change.
    public let watchers: Int
    /// The writes since the store was opened.
    public let writes: WriteFigures
}
