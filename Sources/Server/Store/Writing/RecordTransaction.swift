internal import Model

/// The rows of the store as one write sees them, and the changes it makes.
///
/// Every change of a record goes through ``insert(_:)``, ``replace(_:with:)`` or ``remove(_:)``. They assign the next
/// revision and also write the log entry, so that records and log always match.
final class RecordTransaction {
    /// A record in the table, decoded.
    struct Row {
        let rowID: Int64
        let revision: Int64
        var draft: RecordDraft
        /// The document that readers see.
        let document: Value
        /// Whether its status is newer than that in the file.
        let isFresh: Bool
    }

    let path: String
    let now: Timestamp
    let vault: RecordVault
    private let connection: SQLiteConnection
    let kinds: KindTable
    private let cache: RecordCache
    /// The revision of the newest change.
    private(set) var revision: Int64
    /// The changes so far, in order.
    private(set) var changes: [Change] = []
    /// Whether changes are logged and published; false while a view reads all records again.
    var keepsHistory = true
    /// The pages of the journal that were written or deleted so far, in order.
    private(set) var pages: [LoggedChange] = []
    /// The subjects whose journal has outgrown its limit.
    var oversized: [JournalSubject] = []

    init(
        connection: SQLiteConnection, path: String, kinds: KindTable, vault: RecordVault, cache: RecordCache,
        revision: Int64, now: Timestamp
    ) {
        self.connection = connection
        self.path = path
        self.kinds = kinds
        self.vault = vault
        self.cache = cache
        self.revision = revision
        self.now = now
    }

    var journalPages: JournalPages { JournalPages(connection: connection) }

    /// The kind of namespaces, if this store has any.
    var namespaceKind: Kind? { kinds.namespaces }

    /// A point to which the transaction can return.
    struct Mark {
        fileprivate let revision: Int64
        fileprivate let changes: Int
        fileprivate let pages: Int
    }

    /// Runs `body`, and rolls back its changes when it throws or when `keep` is false.
    func attempt<Result>(
        keep: Bool = true, _ body: (RecordTransaction) throws(StoreError) -> Result
    ) throws(StoreError) -> Result {
        try attempt(keeping: { _ in keep }, body)
    }

    /// Runs `body`, and rolls back its changes when it throws or when its result is not one to keep.
    func attempt<Result>(
        keeping isKept: (Result) -> Bool, _ body: (RecordTransaction) throws(StoreError) -> Result
    ) throws(StoreError) -> Result {
        let mark = Mark(revision: revision, changes: changes.count, pages: pages.count)
        try run("SAVEPOINT attempt")
        do {
            let result = try body(self)
            if !isKept(result) { try rollBack(to: mark) }
            try run("RELEASE attempt")
            return result
        } catch {
            // After a full disk, SQLite has already rolled back the whole transaction with its savepoints.
            if !connection.isInAutocommit {
                do throws(StoreError) {
                    try rollBack(to: mark)
                    try run("RELEASE attempt")
                } catch {
                    // The savepoint could not be rolled back, so the whole batch is: a rejected write must never be
                    // committed.
                    try run("ROLLBACK")
                    throw error
                }
            }
            throw error
        }
    }

    private func rollBack(to mark: Mark) throws(StoreError) {
        try run("ROLLBACK TO attempt")
        revision = mark.revision
        changes.removeLast(changes.count - mark.changes)
        pages.removeLast(pages.count - mark.pages)
    }

    // MARK: Reading

    /// Returns the record; nil if it does not exist.
    func row(_ id: RecordID) throws(StoreError) -> Row? {
        try rows("kind = ?1 AND namespace = ?2 AND name = ?3", Self.key(of: id), limit: 1).first
    }

    /// Returns the record.
    ///
    /// - Throws: `.notFound`.
    func existing(_ id: RecordID) throws(StoreError) -> Row {
        guard let row = try row(id) else { throw .notFound(id) }
        return row
    }

    func dependents(of uid: String) throws(StoreError) -> [Row] {
        try rows("id IN (SELECT record FROM owners WHERE owner = ?1)", [.text(uid)])
    }

    /// Returns at most `limit` records of a namespace.
    func rows(inNamespace namespace: String, limit: Int = Int.max) throws(StoreError) -> [Row] {
        try rows("namespace = ?1", [.text(namespace)], limit: limit)
    }

    func rows(of kind: Kind, in namespace: String) throws(StoreError) -> [Row] {
        try rows("kind = ?1 AND namespace = ?2", [.text(kind.tableName), .text(namespace)])
    }

    func count(_ kind: Kind, in namespace: String) throws(StoreError) -> Int {
        let count = try first(
            "SELECT count(*) FROM records WHERE kind = ?1 AND namespace = ?2",
            [.text(kind.tableName), .text(namespace)])
        return Int(count ?? 0)
    }

    /// Returns kind, namespace and name of all records.
    func identities() throws(StoreError) -> Set<[String]> {
        var found: Set<[String]> = []
        try translating { () throws(SQLiteError) in
            try connection.query("SELECT kind, namespace, name FROM records", []) { columns in
                found.insert([columns.text(0), columns.text(1), columns.text(2)])
                return true
            }
        }
        return found
    }

    func exists(uid: String) throws(StoreError) -> Bool {
        try first("SELECT 1 FROM records WHERE uid = ?1", [.text(uid)]) != nil
    }

    private func rows(
        _ condition: String, _ values: [SQLiteValue], limit: Int = Int.max
    ) throws(StoreError) -> [Row] {
        var found: [(id: Int64, row: StoredRow)] = []
        try translating { () throws(SQLiteError) in
            try connection.query(
                "SELECT id, kind, namespace, name, revision, document FROM records WHERE \(condition) ORDER BY id",
                values
            ) { columns in
                // An unknown kind was written by a newer version of lodestone; such records are left unchanged.
                guard let kind = kinds[columns.text(1)] else { return true }
                let id = RecordID(kind, namespace: columns.text(2), name: columns.text(3))
                let row = StoredRow(id: id, revision: columns.integer(4), bytes: columns.bytes(5), vault: vault)
                found.append((columns.integer(0), row))
                return found.count < limit
            }
        }
        var rows: [Row] = []
        for (rowID, stored) in found {
            let record: Record = try stored.record(from: cache, path: path)
            let document: Value = record.document
            rows.append(
                Row(
                    rowID: rowID, revision: stored.revision, draft: try RecordDraft(document, kind: stored.id.kind),
                    document: document, isFresh: !record.isCommitted))
        }
        return rows
    }

    // MARK: Changing

    /// A state of a record, and its document in the stored form.
    struct State {
        let record: Record
        let bytes: [UInt8]
    }

    func insert(_ draft: RecordDraft) throws(StoreError) -> Record {
        var draft = draft
        let next = nextState(of: &draft)
        try insert(draft, as: next)
        return next.record
    }

    /// Adds a record with a state that has its revision already.
    func insert(_ draft: RecordDraft, as next: State) throws(StoreError) {
        revision = next.record.revision
        try run(
            "INSERT INTO records (kind, namespace, name, uid, revision, document) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
            Self.key(of: next.record.id) + [.text(draft.metadata.uid), .integer(revision), .bytes(next.bytes)])
        if !draft.owners.isEmpty || !draft.metadata.labels.isEmpty {
            let rowID = try first("SELECT id FROM records WHERE uid = ?1", [.text(draft.metadata.uid)]) ?? 0
            try addOwners(draft.owners, to: rowID)
            try addLabels(draft.metadata.labels, to: rowID)
        }
        try log(.added, next, previous: nil)
    }

    func replace(_ row: Row, with draft: RecordDraft) throws(StoreError) -> Record {
        var draft = draft
        let next = nextState(of: &draft)
        try replace(row, with: draft, as: next)
        return next.record
    }

    /// Replaces the content of a record with a state that has its revision already.
    func replace(_ row: Row, with draft: RecordDraft, as next: State) throws(StoreError) {
        revision = next.record.revision
        try keepInLog(row)
        try run(
            "UPDATE records SET revision = ?2, document = ?3 WHERE id = ?1",
            [.integer(row.rowID), .integer(revision), .bytes(next.bytes)])
        if row.draft.owners != draft.owners {
            try run("DELETE FROM owners WHERE record = ?1", [.integer(row.rowID)])
            try addOwners(draft.owners, to: row.rowID)
        }
        if row.draft.metadata.labels != draft.metadata.labels {
            try run("DELETE FROM labels WHERE record = ?1", [.integer(row.rowID)])
            try addLabels(draft.metadata.labels, to: row.rowID)
        }
        try log(.modified, next, previous: row)
    }

    /// Removes a record; the result has the revision of the deletion, as watches report it.
    ///
    /// `revision` is that of the deletion; nil for the next one.
    func remove(_ row: Row, at revision: Int64? = nil) throws(StoreError) -> Record {
        if let revision { self.revision = revision - 1 }
        var draft = row.draft
        let next = nextState(of: &draft)
        try keepInLog(row)
        try run("DELETE FROM records WHERE id = ?1", [.integer(row.rowID)])
        try run("DELETE FROM owners WHERE record = ?1", [.integer(row.rowID)])
        try run("DELETE FROM labels WHERE record = ?1", [.integer(row.rowID)])
        try log(.deleted, next, previous: row)
        return next.record
    }

    /// Returns the record's next state, and its document in the stored form.
    private func nextState(of draft: inout RecordDraft) -> State {
        revision += 1
        draft.metadata.resourceVersion = String(revision)
        let document = draft.document
        let json = document.jsonBytes
        let record = Record(id: draft.id, revision: revision, document: document, json: json)
        return State(record: record, bytes: vault.stored(json, of: record.id, at: revision))
    }

    private func addOwners(_ owners: Set<String>, to rowID: Int64) throws(StoreError) {
        for owner in owners {
            try run("INSERT INTO owners (owner, record) VALUES (?1, ?2)", [.text(owner), .integer(rowID)])
        }
    }

    private func addLabels(_ labels: [String: String], to rowID: Int64) throws(StoreError) {
        for (key, value) in labels {
            try run("INSERT INTO labels (label, record) VALUES (?1, ?2)", [.text("\(key)=\(value)"), .integer(rowID)])
        }
    }

    /// Writes or deletes a page of the journal; it takes no revision of its own, and no watch sees it.
    func write(_ bytes: [UInt8]?, to name: PageName) throws(SQLiteError) {
        let page: LoggedChange = LoggedChange(
            kind: JournalPages.kind, namespace: "", name: name.text, revision: revision, document: bytes)
        try journalPages.apply(page)
        pages.append(page)
    }

    // MARK: Log

    /// Makes sure that the log holds the state that is about to be replaced, also if it was compacted away.
    ///
    /// Lists at older revisions and watches with selectors need it.
    private func keepInLog(_ row: Row) throws(StoreError) {
        guard keepsHistory else { return }
        try run(
            "INSERT OR IGNORE INTO changes (revision, type, kind, namespace, name, previous, time, document) "
                + "SELECT revision, \(Change.Kind.base.rawValue), kind, namespace, name, NULL, ?2, document "
                + "FROM records WHERE id = ?1",
            [.integer(row.rowID), .integer(now.nanosecondsSinceEpoch)])
    }

    private func log(_ type: Change.Kind, _ next: State, previous: Row?) throws(StoreError) {
        guard keepsHistory else { return }
        let record = next.record
        try run(
            "INSERT INTO changes (revision, type, kind, namespace, name, previous, time, document) "
                + "VALUES (?4, ?5, ?1, ?2, ?3, ?6, ?7, ?8)",
            Self.key(of: record.id) + [
                .integer(record.revision), .integer(type.rawValue), previous.map { .integer($0.revision) } ?? .null,
                .integer(now.nanosecondsSinceEpoch), .bytes(next.bytes),
            ])
        changes.append(
            Change(
                kind: type, record: record,
                previous: previous.map { Record(id: record.id, revision: $0.revision, document: $0.document) },
                byteCount: next.bytes.count))
    }

    // MARK: SQL

    private func run(_ sql: String, _ values: [SQLiteValue] = []) throws(StoreError) {
        try translating { () throws(SQLiteError) in try connection.run(sql, values) }
    }

    private func first(_ sql: String, _ values: [SQLiteValue]) throws(StoreError) -> Int64? {
        try translating { () throws(SQLiteError) in try connection.first(sql, values) { $0.integer(0) } }
    }

    func translating<Result>(_ body: () throws(SQLiteError) -> Result) throws(StoreError) -> Result {
        do {
            return try body()
        } catch {
            throw StoreError(error, path: path)
        }
    }

    private static func key(of id: RecordID) -> [SQLiteValue] {
        [.text(id.kind.tableName), .text(id.namespace), .text(id.name)]
    }
}
