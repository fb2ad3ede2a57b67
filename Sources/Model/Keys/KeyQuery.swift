/// The keys that a client reads.
public struct KeyQuery: Sendable, Equatable {
    /// The largest number of keys in a page.
    package static let mostKeys: Int = 10_000
    /// The size of its keys, values or differences from which a page ends early, in bytes.
    package static let pageBytes: Int = 2 << 20

    public var namespace = ""
    public var cluster = ""
    /// The beginning of the keys; a whole key if one value is read.
    public var prefix: [UInt8] = []
    /// The last key of the previous page.
    public var after: [UInt8]?
    /// The revision to read; nil for the latest.
    public var revision: Int64?
    /// The largest number of keys, or of earlier versions.
    public var limit = 100
    /// Whether a key that does not exist is looked for at earlier revisions.
    public var findsDeleted: Bool = false
    /// The state to read from backups and the change log; nil to ask the cluster.
    public var past: PastPoint?
    /// The byte that ends the name of a directory; nil to list all keys.
    public var delimiter: UInt8?
    /// Whether the history continues in backups and the change log.
    public var readsLog: Bool = false
    /// Whether a whole state comes with the files of the control-plane nodes.
    public var includesNodeFiles: Bool = false
    /// Whether a whole state is verified before it is sent, so that a damaged backup can be passed by.
    public var verifiesFirst: Bool = false

    /// Selects all keys of no cluster.
    public init() {}

    /// A query that only names its cluster.
    package init(of cluster: String, in namespace: String) {
        self.cluster = cluster
        self.namespace = namespace
    }
}

/// A key with its value, as etcd returned it.
public struct StoredKey: Sendable, Equatable {
    public var entry = KeyEntry()
    public var value: [UInt8] = []
    /// The revision at which it was read.
    public var revision: Int64 = 0
    /// The versions of the key, newest first, if they were requested.
    public var history: [KeyVersion] = []
    /// Why the history ends; empty at the creation of the key.
    public var historyEnd = ""
    /// The revision that deleted the key; nil if the key exists.
    public var deleteRevision: Int64?
    /// The state that was read; nil if the cluster was asked.
    public var source: PastSource?

    public init() {}
}

/// The reason why keys could not be read or restored.
public struct KeyReadingError: Error, Equatable {
    /// The kinds of reasons, by which clients decide what to do.
    public enum Reason: Sendable {
        /// The cluster or the key does not exist.
        case notFound
        case compacted
        /// The request is not valid.
        case invalid
        /// The state of the cluster does not allow a restore of keys, or is not that of its plan.
        case conflict
        /// Too many requests wait for the cluster.
        case busy
        /// The cluster does not answer, or rejects the request.
        case unavailable
    }

    public var reason: Reason
    public var message: String
    /// Whether the wanted state was read, and does not have the key.
    package let isKeyAbsent: Bool

    public init(_ reason: Reason, _ message: String, isKeyAbsent: Bool = false) {
        self.isKeyAbsent = isKeyAbsent
        self.reason = reason
        self.message = message
    }
}
