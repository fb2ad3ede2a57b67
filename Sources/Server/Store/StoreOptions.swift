public import Model

/// The place of the store, its kinds, and the limits of its history.
public struct StoreOptions: Sendable {
    /// The data directory; created with mode 0700 if it does not exist, and locked while the store is open.
    public var directory: String
    /// The kinds of records that the store accepts.
    public var kinds: [Kind]
    /// The file with the encryption keys of confidential records; nil for `keys/records.key` in the directory.
    public var keyFile: String?
    /// How many changes are kept for watches that are behind or reconnect.
    ///
    /// The default holds 20 seconds at 1000 changes a second.
    public var historyCount: Int64 = 20_000
    /// How many bytes of documents those changes may have; the states that they replaced can double that.
    public var historyByteCount: Int64 = 48 << 20
    /// How long changes are kept, within these limits.
    public var historyAge: Duration = .seconds(3600)
    /// The bytes of incidents and changes.
    var journalLimits: JournalLimits = JournalLimits()

    /// The log that several controllers share; nil if the store's file holds the records itself.
    public var log: (any CommitLog)?

    /// Creates options for a store in `directory`, by default for all kinds.
    public init(directory: String, kinds: [Kind] = RegisteredKind.all.map(\.kind)) {
        self.directory = directory
        self.kinds = kinds
    }

    var keys: RecordKeyFile { RecordKeyFile(path: keyFile ?? "\(directory)/keys/records.key") }

    /// The database file: the records themselves, or a view of the shared ones.
    var path: String { log == nil ? ownPath : viewPath }
    /// The place of the records, for messages.
    var place: String { log?.name ?? path }
    /// A number that changes with the known kinds.
    var kindsNumber: Int64 {
        (kinds.map(\.tableName) + [JournalPages.kind]).sorted().reduce(into: Int64(17)) { sum, name in
            for byte in name.utf8 { sum = sum &* 31 &+ Int64(byte) }
        }
    }
    var ownPath: String { "\(directory)/store.db" }
    var viewPath: String { "\(directory)/view.db" }
}
