internal import Model
internal import Threads

/// The reading side of the store: it has its own connection and thread, so that reads run beside writes.
///
/// A read waits for the end of a commit that it can already see; see ``CommitGate``.
actor RecordReader {
    private let executor: BlockingExecutor
    private let path: String
    private let kinds: KindTable
    private let gate: CommitGate
    private var connection: SQLiteConnection?
    private var vault: RecordVault

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(executor: BlockingExecutor, options: StoreOptions, gate: CommitGate) {
        self.executor = executor
        self.gate = gate
        path = options.path
        kinds = KindTable(options.kinds)
        vault = RecordVault(kinds: options.kinds, keys: [], keyFile: options.keys.path)
    }

    /// Opens the file; reads fail until then.
    func open(_ vault: RecordVault) throws(StoreError) {
        self.vault = vault
        connection = try StoreFile(path: path).openForReading()
    }

    /// Closes the file; later reads fail.
    func close() {
        connection = nil
    }

    /// Returns the last committed row of a record.
    func row(_ id: RecordID) throws(StoreError) -> StoredRow {
        let row = try reading { (connection, _) throws(SQLiteError) in
            try connection.first(
                "SELECT revision, document FROM records WHERE kind = ?1 AND namespace = ?2 AND name = ?3",
                [.text(id.kind.tableName), .text(id.namespace), .text(id.name)]
            ) { StoredRow(id: id, revision: $0.integer(0), bytes: $0.bytes(1), vault: vault) }
        }
        guard let row else { throw .notFound(id) }
        return row
    }

    /// A page of a list: rows at one revision, ordered by namespace and name.
    struct Page: Sendable {
        var rows: [StoredRow] = []
        /// The revision of the whole list.
        let revision: Int64
        /// Whether more rows follow the last one.
        var isCut = false
        /// The number of rows that follow; nil when this depends on the content of rows.
        var remaining: Int?
    }

    /// Reads a page of a list.
    ///
    /// The state at an older revision consists of the records that have not changed since, and of the replaced states,
    /// which are in the change log.
    ///
    /// - Parameters:
    ///   - query: the kind, namespace and name to select.
    ///   - start: the end of the previous page, and its revision; nil for the first page.
    ///   - limit: the largest number of rows.
    ///   - isWanted: selects rows by their content; called on this actor.
    /// - Returns: the rows.
    /// - Throws: `.expired` when the change log no longer holds the list's revision.
    func page(
        _ query: StoreQuery, after start: ContinueToken?, limit: Int,
        where isWanted: (@Sendable (StoredRow) throws(StoreError) -> Bool)?
    ) throws(StoreError) -> Page {
        var refusal: StoreError?
        let page = try reading { (connection, limits) throws(SQLiteError) -> Page? in
            let (head, compacted): Limits = limits
            let revision = (start == nil ? query.revision : start?.revision) ?? head
            guard revision >= compacted, revision <= head else {
                refusal = .expired(revision: revision, oldest: compacted)
                return nil
            }
            var page = Page(revision: revision)
            let label = revision == head ? query.labels.indexed : nil
            try connection.query(
                label != nil
                    ? Self.labelledPageStatement : revision == head ? Self.newestPageStatement : Self.pageStatement,
                [
                    .text(query.kind.tableName), .integer(revision),
                    query.namespace.map { .text($0) } ?? .null, query.name.map { .text($0) } ?? .null,
                    .text(start?.namespace ?? ""), .text(start?.name ?? ""),
                ] + (label.map { [.text($0)] } ?? [])
            ) { columns in
                let row = StoredRow(
                    id: RecordID(query.kind, namespace: columns.text(0), name: columns.text(1)),
                    revision: columns.integer(2), bytes: columns.bytes(3), vault: vault)
                do throws(StoreError) {
                    guard try isWanted?(row) ?? true else { return true }
                } catch {
                    refusal = error
                    return false
                }
                guard page.rows.count < limit else {
                    page.isCut = true
                    return false
                }
                page.rows.append(row)
                return true
            }
            if page.isCut, isWanted == nil, let last = page.rows.last?.id {
                page.remaining = try connection.first(
                    revision == head ? Self.newestCountStatement : Self.countStatement,
                    [
                        .text(query.kind.tableName), .integer(revision),
                        query.namespace.map { .text($0) } ?? .null, query.name.map { .text($0) } ?? .null,
                        .text(last.namespace), .text(last.name),
                    ]
                ) { Int($0.integer(0)) }
            }
            return page
        }
        if let refusal { throw refusal }
        guard let page else { throw .unavailable(path: path, reason: "the list could not be read") }
        return page
    }

    /// For the newest revision: nothing changed since, so the change log is not needed.
    private static let newestPageStatement = """
        SELECT namespace, name, revision, document FROM records
        WHERE kind = ?1 AND revision <= ?2 AND (?3 IS NULL OR namespace = ?3) AND (?4 IS NULL OR name = ?4)
            AND (namespace, name) > (?5, ?6)
        ORDER BY namespace, name
        """

    /// SQLite answers this from the index alone.
    private static let newestCountStatement = """
        SELECT count(*) FROM records
        WHERE kind = ?1 AND ?2 >= 0 AND (?3 IS NULL OR namespace = ?3) AND (?4 IS NULL OR name = ?4)
            AND (namespace, name) > (?5, ?6)
        """

    private static let countStatement = "SELECT count(*) FROM (\(pageStatement))"

    /// The same for records with a label, found through the table of labels.
    private static let labelledPageStatement = """
        SELECT namespace, name, revision, document FROM records
        WHERE id IN (SELECT record FROM labels WHERE label = ?7)
            AND +kind = ?1 AND revision <= ?2 AND (?3 IS NULL OR namespace = ?3) AND (?4 IS NULL OR name = ?4)
            AND (+namespace, name) > (?5, ?6)
        ORDER BY namespace, name
        """

    /// The plus sign keeps SQLite from using the index on `previous`, which would read the whole log instead of the
    /// changes since the revision.
    private static let pageStatement = """
        SELECT namespace, name, revision, document FROM records
        WHERE kind = ?1 AND revision <= ?2 AND (?3 IS NULL OR namespace = ?3) AND (?4 IS NULL OR name = ?4)
            AND (namespace, name) > (?5, ?6)
        UNION ALL
        SELECT replaced.namespace, replaced.name, replaced.revision, replaced.document
        FROM changes JOIN changes AS replaced ON replaced.revision = changes.previous
        WHERE changes.revision > ?2 AND +changes.previous <= ?2 AND changes.kind = ?1
            AND (?3 IS NULL OR changes.namespace = ?3) AND (?4 IS NULL OR changes.name = ?4)
            AND (changes.namespace, changes.name) > (?5, ?6)
        ORDER BY 1, 2
        """

    /// Returns the records that are deleted with a record, directly or through others: those without another owner.
    func dependents(of uid: String) throws(StoreError) -> [StoredRow] {
        try reading { (connection, _) throws(SQLiteError) -> [StoredRow] in
            var (removed, waiting): (Set<String>, [String]) = ([uid], [uid])
            var found: [StoredRow] = []
            while let owner = waiting.popLast() {
                var owned: [(id: Int64, uid: String, row: StoredRow)] = []
                try connection.query(Self.dependentsStatement, [.text(owner)]) { columns in
                    guard let kind = kinds[columns.text(2)] else { return true }
                    let id = RecordID(kind, namespace: columns.text(3), name: columns.text(4))
                    let row = StoredRow(id: id, revision: columns.integer(5), bytes: columns.bytes(6), vault: vault)
                    owned.append((columns.integer(0), columns.text(1), row))
                    return true
                }
                for dependent in owned where !removed.contains(dependent.uid) {
                    var owners: Set<String> = []
                    try connection.query(Self.ownersStatement, [.integer(dependent.id)]) { columns in
                        owners.insert(columns.text(0))
                        return true
                    }
                    // If its other owner is removed too, that owner leads here again.
                    guard owners.isSubset(of: removed) else { continue }
                    removed.insert(dependent.uid)
                    waiting.append(dependent.uid)
                    found.append(dependent.row)
                }
            }
            return found
        }
    }

    private static let dependentsStatement = """
        SELECT id, uid, kind, namespace, name, revision, document FROM records
        WHERE id IN (SELECT record FROM owners WHERE owner = ?1) ORDER BY id
        """

    private static let ownersStatement =
        "SELECT uid FROM records WHERE uid IN (SELECT owner FROM owners WHERE record = ?1)"

    /// An entry of the change log as read from the file.
    struct LogEntry: Sendable {
        let kind: Change.Kind
        let row: StoredRow
        let previous: StoredRow?
    }

    /// Reads the change log, up to some megabytes.
    ///
    /// - Parameters:
    ///   - position: the revision after which to start.
    ///   - name: the kind to return, by table name.
    ///   - limit: the largest number of entries to read, of all kinds.
    /// - Returns: the entries of that kind, and the last revision that was read.
    /// - Throws: `.expired` when the log no longer holds `position`, or `position` is in the future.
    func changes(
        after position: Int64, kind name: String, limit: Int
    ) throws(StoreError) -> (entries: [LogEntry], upTo: Int64) {
        let (head, compacted, entries, last) = try reading { (connection, limits) throws(SQLiteError) in
            let (head, compacted): Limits = limits
            var entries: [LogEntry] = []
            var (seen, last) = (0, position)
            var room: Int = 4 << 20
            if position >= compacted {
                try connection.query(Self.logStatement, [.integer(position), .integer(Int64(limit))]) { columns in
                    seen += 1
                    last = columns.integer(0)
                    if let entry = logEntry(columns, of: name) {
                        entries.append(entry)
                        room -= entry.row.bytes.count + (entry.previous?.bytes.count ?? 0)
                    }
                    return room > 0
                }
            }
            return (head, compacted, entries, seen < limit && room > 0 ? head : last)
        }
        guard position >= compacted, position <= head else {
            throw .expired(revision: position, oldest: compacted)
        }
        return (entries, last)
    }

    private static let logStatement = """
        SELECT changes.revision, changes.type, changes.kind, changes.namespace, changes.name, changes.document,
            changes.previous, replaced.document
        FROM changes LEFT JOIN changes AS replaced ON replaced.revision = changes.previous
        WHERE changes.revision > ?1 ORDER BY changes.revision LIMIT ?2
        """

    private func logEntry(_ columns: SQLiteRow, of wanted: String) -> LogEntry? {
        let name = columns.text(2)
        guard name == wanted, let kind = kinds[name], let type = Change.Kind(rawValue: columns.integer(1)) else {
            return nil
        }
        let id = RecordID(kind, namespace: columns.text(3), name: columns.text(4))
        return LogEntry(
            kind: type, row: StoredRow(id: id, revision: columns.integer(0), bytes: columns.bytes(5), vault: vault),
            previous: columns.isNull(6)
                ? nil : StoredRow(id: id, revision: columns.integer(6), bytes: columns.bytes(7), vault: vault))
    }

    /// Returns the newest revision, the revision up to which the history was removed, and the number of records by
    /// kind.
    func counts() throws(StoreError) -> (revision: Int64, compacted: Int64, records: [String: Int]) {
        try reading { (connection, limits) throws(SQLiteError) in
            let (head, compacted): Limits = limits
            var records: [String: Int] = [:]
            try connection.query(Self.kindsStatement, [.text(JournalPages.kind)]) { columns in
                records[columns.text(0)] = Int(columns.integer(1))
                return true
            }
            return (head, compacted, records)
        }
    }

    /// Two ranges of the index, which skip the pages of the journal.
    private static let kindsStatement: String = """
        SELECT kind, count(*) FROM records WHERE kind < ?1 GROUP BY kind
        UNION ALL SELECT kind, count(*) FROM records WHERE kind > ?1 GROUP BY kind
        """

    /// Reads pages of the journal, all at one moment.
    func journal<Result: Sendable>(
        _ body: @Sendable (JournalPages) throws(SQLiteError) -> Result
    ) throws(StoreError) -> Result {
        try reading { (connection, _) throws(SQLiteError) in try body(JournalPages(connection: connection)) }
    }

    /// The newest revision, and the revision up to which the history was removed.
    private typealias Limits = (head: Int64, compacted: Int64)

    private func limits(_ connection: SQLiteConnection) throws(SQLiteError) -> Limits {
        try connection.first(
            "SELECT (SELECT value FROM meta WHERE name = 'revision'), (SELECT value FROM meta WHERE name = 'compacted')"
        ) { ($0.integer(0), $0.integer(1)) } ?? (0, 0)
    }

    /// Runs `body` in one transaction, so that all its reads see the same state, which the memory has too.
    private func reading<Result>(
        _ body: (SQLiteConnection, Limits) throws(SQLiteError) -> Result
    ) throws(StoreError) -> Result {
        guard let connection else { throw .unavailable(path: path, reason: "it is closed") }
        do {
            try connection.run("BEGIN")
            // The transaction only reads, so a failed COMMIT loses nothing.
            defer { _ = try? connection.run("COMMIT") }
            let limits: Limits = try limits(connection)
            gate.pass(at: limits.head)
            return try body(connection, limits)
        } catch {
            throw StoreError(error, path: path)
        }
    }
}
