/// The commits of a store that several controllers share.
///
/// The log is the truth, and each controller's SQLite file is a view of it. A commit is appended only if the log has
/// not changed since the revision it was decided on. So optimistic locking, quotas and every ``WriteCondition`` hold
/// for all controllers together, and a record has the same revision on each of them.
public protocol CommitLog: Sendable {
    /// The place of the log, for messages.
    var name: String { get }

    /// Returns what all views of this log have in common; nil while the log is empty.
    func identity() async throws(CommitLogError) -> LogIdentity?

    /// Starts an empty log, with all records at one revision.
    ///
    /// - Returns: the log's identity, which is another one if another controller has started the log first.
    func start(_ identity: LogIdentity) async throws(CommitLogError) -> LogIdentity

    /// Converts the records if an earlier release has stored them.
    ///
    /// - Throws: `.unusable` for the records of a newer release.
    func convert() async throws(CommitLogError)

    /// Returns the revision of the newest commit, which no older answer can replace.
    func head() async throws(CommitLogError) -> Int64

    /// Adds a commit if the newest revision is still `commit.base`.
    ///
    /// - Returns: the position of the commit.
    func append(_ commit: LoggedCommit) async throws(CommitLogError) -> Int64

    /// Reads all records at one position, a page at a time; `former` is the page before, nil for the first one.
    func page(after former: LogPage?) async throws(CommitLogError) -> LogPage

    /// Passes on every commit after a position, in order, until `receive` returns false or an error occurs.
    func follow(
        after position: Int64, _ receive: @Sendable (LoggedCommit) async -> Bool
    ) async throws(CommitLogError)
}

/// What all views of a log have in common.
public struct LogIdentity: Sendable, Equatable {
    /// A random number that distinguishes this log from all others.
    public let number: Int64
    /// The name of a key that every controller needs to decrypt confidential records; empty without such kinds.
    public let keyID: String

    public init(number: Int64, keyID: String) {
        self.number = number
        self.keyID = keyID
    }
}

/// The last change of one record in a commit.
public struct LoggedChange: Sendable, Equatable {
    /// The record's kind, by group and name.
    public let kind: String
    /// The namespace; empty for kinds without one.
    public let namespace: String
    public let name: String
    public let revision: Int64
    /// The document as stored, encrypted if it is confidential; nil for a deletion.
    public let document: [UInt8]?

    public init(kind: String, namespace: String, name: String, revision: Int64, document: [UInt8]?) {
        self.kind = kind
        self.namespace = namespace
        self.name = name
        self.revision = revision
        self.document = document
    }
}

/// Changes that become true together.
public struct LoggedCommit: Sendable, Equatable {
    /// The revision that the commit was decided on.
    public var base: Int64
    /// The newest revision after the commit.
    public var revision: Int64
    /// The changes by revision.
    ///
    /// A record that was deleted and created again has two.
    public var changes: [LoggedChange]
    /// The term in which the controller must still lead; nil for changes that every controller may make.
    public var term: Int64?
    /// The position in the log; before the commit is appended, the one that it was decided on.
    public var position: Int64 = 0

    public init(base: Int64, revision: Int64, changes: [LoggedChange], term: Int64? = nil, position: Int64 = 0) {
        self.base = base
        self.revision = revision
        self.changes = changes
        self.term = term
        self.position = position
    }
}

/// Some of the records of a log at one position.
public struct LogPage: Sendable {
    /// The records, each with its document.
    public let records: [LoggedChange]
    /// The newest revision at this position.
    public let revision: Int64
    /// The position of all pages of this reading.
    public let position: Int64
    /// Where the next page begins, in the log's own form; nil after the last page.
    public let next: [UInt8]?

    public init(records: [LoggedChange], revision: Int64, position: Int64, next: [UInt8]?) {
        self.records = records
        self.revision = revision
        self.position = position
        self.next = next
    }
}

/// Why a log did not do what it was asked for.
public enum CommitLogError: Error, Sendable, Equatable {
    /// Another commit came first; the log has reached this revision.
    case overtaken(revision: Int64)
    /// Another controller leads now.
    case termEnded
    /// The commit exceeds a limit of the log.
    case tooLarge(reason: String)
    /// The log no longer has the commits after this position; read all records again.
    case compacted
    /// The records have a former format; see ``CommitLog/convert()``.
    case unconverted
    /// The log answers, but no controller can use it now.
    case unusable(reason: String)
    /// The log does not answer or refuses; nothing was stored.
    case unreachable(reason: String)
    /// The connection broke, so it is unknown whether the commit is stored.
    case unknown(reason: String)
}

extension CommitLogError: CustomStringConvertible {
    /// The reason as a part of a sentence.
    public var description: String {
        switch self {
        case .overtaken(let revision): "another controller has changed records (revision \(revision))"
        case .termEnded: "another controller leads now"
        case .compacted: "the changes since the last contact are no longer available"
        case .unconverted: "its records are not converted to the format of this version yet"
        case .unusable(let reason), .tooLarge(let reason), .unreachable(let reason), .unknown(let reason): reason
        }
    }
}

extension LoggedCommit {
    /// Reduces the changes to the last one of each record, and all deletions.
    init(_ changes: [Change], vault: RecordVault, base: Int64, revision: Int64, term: Int64?) {
        var last: [RecordID: Int64] = [:]
        for change in changes { last[change.record.id] = change.revision }
        let logged = changes.compactMap { change -> LoggedChange? in
            let (id, isDeletion) = (change.record.id, change.kind == .deleted)
            guard isDeletion || last[id] == change.revision else { return nil }
            return LoggedChange(
                kind: change.kindName, namespace: id.namespace, name: id.name, revision: change.revision,
                document: isDeletion ? nil : vault.stored(change.record.json, of: id, at: change.revision))
        }
        self.init(base: base, revision: revision, changes: logged, term: term)
    }
}

extension LoggedCommit {
    /// The bytes up to which a commit with pages is sent; etcd takes 1.5 MiB by default.
    private static let pagedByteLimit: Int = 1_500_000

    /// Adds pages of the journal, which take no revisions of their own.
    mutating func add(pages: [LoggedChange]) throws(CommitLogError) {
        guard !pages.isEmpty else { return }
        changes += pages
        let size: Int = changes.reduce(0) { $0 + 100 + $1.name.utf8.count + ($1.document?.count ?? 0) }
        guard size <= Self.pagedByteLimit else { throw .tooLarge(reason: "it has \(size) bytes") }
    }
}
