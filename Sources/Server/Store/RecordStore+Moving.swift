internal import Crypto
public import Model
import System

/// Moves records between the file of one controller and a log that several share.
///
/// The file has the same format in both cases: it holds the records themselves, or a view of them. So a move copies
/// the records to or from the log, compares both sides, and renames the file last. It can be repeated after a kill.
extension RecordStore {
    /// Moves the records of a closed store into a log.
    ///
    /// - Returns: what both sides have.
    /// - Throws: `.locked` while a controller runs; `.unavailable` if the log has other records or does not answer.
    public static func move(
        _ options: StoreOptions, to log: any MovableLog, now: Timestamp = .now
    ) async throws(StoreError) -> StoreDigest {
        guard File.hasContent(options.ownPath) else {
            throw .unavailable(path: options.ownPath, reason: "the file does not exist, so there is nothing to move")
        }
        let lock = try StoreLock(options)
        defer { withExtendedLifetime(lock) {} }
        let digest = try await MoveSteps.copy(options, to: log, now)
        try MoveSteps.rename(options.ownPath, to: options.viewPath)
        return digest
    }

    /// Moves the records of a log into the file of this controller, which must be the only one left.
    ///
    /// - Returns: what both sides have.
    /// - Throws: `.locked` while this controller runs; `.unavailable` if the log does not answer.
    public static func move(
        _ options: StoreOptions, from log: any MovableLog
    ) async throws(StoreError) -> StoreDigest {
        var shared = options
        shared.log = log
        let retirement = try await RecordMover.reaching(log) { () async throws(CommitLogError) in
            try await log.retirement()
        }
        let digest: StoreDigest
        if let retirement {
            digest = try MoveSteps.retired(shared, retirement)
        } else {
            // Opening the store brings its view up to date.
            let store = try await open(shared)
            await store.close()
            digest = try await MoveSteps.retire(shared, log)
        }
        let lock = try StoreLock(options)
        defer { withExtendedLifetime(lock) {} }
        try MoveSteps.rename(options.viewPath, to: options.ownPath)
        return digest
    }
}

/// The steps of both moves.
private enum MoveSteps {
    private static let commitLimit = (records: 100, bytes: 1 << 20)

    static func copy(
        _ options: StoreOptions, to log: any MovableLog, _ now: Timestamp
    ) async throws(StoreError) -> StoreDigest {
        let (connection, vault, _) = try StoreFile(path: options.ownPath).openForWriting(options, at: now)
        let mover = RecordMover(connection: connection, vault: vault, options: options, log: log)
        let number = try mover.number()
        let own = try mover.digest()
        guard var head = try await prepare(log, for: mover, number, at: own.revision) else {
            // Only the end of an earlier move is missing, and other controllers may have changed records since.
            try mover.note(number, at: 0)
            return own
        }
        var last: Int64 = 0
        while var next = try mover.commit(after: head, limit: commitLimit) {
            next.position = last
            let commit = next
            last = try await mover.reaching { () async throws(CommitLogError) in try await log.append(commit) }
            head = commit.revision
        }
        var name: String = ""
        while case let pages = try mover.pages(after: name, limit: commitLimit), let end = pages.last {
            let commit: LoggedCommit = LoggedCommit(base: head, revision: head, changes: pages, position: last)
            last = try await mover.reaching { () async throws(CommitLogError) in try await log.append(commit) }
            name = end.name
        }
        let (copied, position) = try await mover.digestOfLog()
        guard own == copied else {
            throw .corrupt(
                path: log.name,
                reason: "it has \(copied.records.counted("record")) at revision \(copied.revision) after the move, but "
                    + "\(options.ownPath) has \(own.records) at \(own.revision), or their content differs")
        }
        let identity = LogIdentity(number: number, keyID: vault.sealingKey?.id ?? "")
        try mover.noteMove(at: own.revision)
        try await mover.reaching { () async throws(CommitLogError) in try await log.complete(identity) }
        try mover.note(number, at: position)
        return own
    }

    /// Prepares a log for the records of a file; returns the log's newest revision, or nil if it has them already.
    ///
    /// If the end of a move was not noticed, a controller may have changed the file since. Then all records move again.
    private static func prepare(
        _ log: any MovableLog, for mover: RecordMover, _ number: Int64, at revision: Int64
    ) async throws(StoreError) -> Int64? {
        let head = try await mover.reaching { () async throws(CommitLogError) in try await log.receive(number) }
        let moved = try mover.movedRevision()
        guard head == nil, moved != revision else { return head }
        let present = try await mover.reaching { () async throws(CommitLogError) in try await log.head() }
        guard present == moved else {
            throw .unavailable(
                path: mover.options.ownPath,
                reason: "its records and those in \(log.name) have both changed since they were moved. To keep those "
                    + "of the file, move them to another --store-prefix. To keep the others, start this controller "
                    + "with an empty --data-dir")
        }
        return try await mover.reaching { () async throws(CommitLogError) -> Int64? in
            try await log.retire(number, at: moved)
            return try await log.receive(number)
        }
    }

    static func retire(
        _ options: StoreOptions, _ log: any MovableLog
    ) async throws(StoreError) -> StoreDigest {
        let (connection, vault, _) = try StoreFile(path: options.viewPath).openForWriting(options, at: .now)
        let mover = RecordMover(connection: connection, vault: vault, options: options, log: log)
        let own = try mover.digest()
        let (kept, _) = try await mover.digestOfLog()
        guard own == kept else {
            throw .unavailable(
                path: options.viewPath,
                reason:
                    "it has \(own.records.counted("record")) at revision \(own.revision), and \(log.name) has \(kept.records) at "
                    + "\(kept.revision). Stop all controllers, and run the command again")
        }
        let number = try mover.number()
        try await mover.reaching { () async throws(CommitLogError) in try await log.retire(number, at: own.revision) }
        return own
    }

    /// Checks that the view of this controller has all records of a log that has ended.
    static func retired(
        _ options: StoreOptions, _ end: (number: Int64, revision: Int64)
    ) throws(StoreError) -> StoreDigest {
        let path = File.hasContent(options.viewPath) ? options.viewPath : options.ownPath
        guard File.hasContent(path) else {
            throw .unavailable(path: options.place, reason: "its records were moved to another controller's machine")
        }
        let (connection, vault, _) = try StoreFile(path: path).openForWriting(options, at: .now)
        let mover = RecordMover(connection: connection, vault: vault, options: options, log: nil)
        let digest = try mover.digest()
        guard try mover.number() == end.number, path == options.ownPath || digest.revision == end.revision else {
            throw .unavailable(path: options.place, reason: "its records were moved to another controller's machine")
        }
        return digest
    }

    /// Renames a closed database file; one that has its new name already stays.
    static func rename(_ old: String, to new: String) throws(StoreError) {
        guard File.hasContent(old) else { return }
        guard !File.hasContent(old + "-wal") else {
            throw .unavailable(
                path: old, reason: "another program reads it; end that program and run the command again")
        }
        do { try File.move(old, to: new) } catch {
            throw .unavailable(path: old, reason: "it cannot be renamed: \(error.reason)")
        }
    }
}

/// Reads the records of a database file and of a log, to copy and to compare them.
private struct RecordMover {
    let connection: SQLiteConnection
    let vault: RecordVault
    let options: StoreOptions
    let log: (any MovableLog)?

    /// The number of the log to which the records belong; a new one if they never were in a log.
    func number() throws(StoreError) -> Int64 {
        try translating { () throws(SQLiteError) in
            let known = try connection.meta("log")
            guard known == 0 else { return known }
            let new = Int64.random(in: 1 ... .max)
            try connection.setMeta("log", new)
            return new
        }
    }

    /// Notes the position at which a view of the log continues; 0 lets it read all records again.
    func note(_ number: Int64, at position: Int64) throws(StoreError) {
        try translating { () throws(SQLiteError) in
            try connection.setMeta("log", number)
            try connection.setMeta("position", position)
            try connection.setMeta("kinds", options.kindsNumber)
        }
    }

    /// Notes the revision with which the records become those of a log.
    func noteMove(at revision: Int64) throws(StoreError) {
        try translating { () throws(SQLiteError) in try connection.setMeta("moved", revision) }
    }

    /// The revision of the last move into a log; 0 if there was none.
    func movedRevision() throws(StoreError) -> Int64 {
        try translating { () throws(SQLiteError) in try connection.meta("moved") }
    }

    /// Returns the next records by their revisions; nil after the last one.
    func commit(after head: Int64, limit: (records: Int, bytes: Int)) throws(StoreError) -> LoggedCommit? {
        var changes: [LoggedChange] = []
        var size = 0
        let newest = try translating { () throws(SQLiteError) in
            try connection.query(
                "SELECT kind, namespace, name, revision, document FROM records "
                    + "WHERE revision > ?1 AND (kind < ?2 OR kind > ?2) ORDER BY revision",
                [.integer(head), .text(JournalPages.kind)]
            ) { columns in
                let bytes = columns.bytes(4)
                guard changes.isEmpty || changes.count < limit.records && size + bytes.count < limit.bytes else {
                    return false
                }
                size += bytes.count
                changes.append(
                    LoggedChange(
                        kind: columns.text(0), namespace: columns.text(1), name: columns.text(2),
                        revision: columns.integer(3), document: bytes))
                return true
            }
            return try connection.meta("revision")
        }
        guard let last = changes.last else {
            return head < newest ? LoggedCommit(base: head, revision: newest, changes: []) : nil
        }
        return LoggedCommit(base: head, revision: last.revision, changes: changes)
    }

    /// Returns the next pages of the journal by their names, because they share their revisions.
    func pages(after name: String, limit: (records: Int, bytes: Int)) throws(StoreError) -> [LoggedChange] {
        var (pages, size): ([LoggedChange], Int) = ([], 0)
        try translating { () throws(SQLiteError) in
            try connection.query(
                "SELECT name, revision, document FROM records WHERE kind = ?1 AND namespace = '' AND name > ?2 "
                    + "ORDER BY name", [.text(JournalPages.kind), .text(name)]
            ) { columns in
                let bytes: [UInt8] = columns.bytes(2)
                size += bytes.count
                pages.append(
                    LoggedChange(
                        kind: JournalPages.kind, namespace: "", name: columns.text(0), revision: columns.integer(1),
                        document: bytes))
                return pages.count < limit.records && size < limit.bytes
            }
        }
        return pages
    }

    func digest() throws(StoreError) -> StoreDigest {
        var digest = StoreDigest()
        var failure: StoreError?
        digest.revision = try translating { () throws(SQLiteError) in
            try connection.query("SELECT kind, namespace, name, revision, document FROM records", []) { columns in
                let record = LoggedChange(
                    kind: columns.text(0), namespace: columns.text(1), name: columns.text(2),
                    revision: columns.integer(3), document: columns.bytes(4))
                do throws(StoreError) {
                    try add(record, to: &digest)
                    return true
                } catch {
                    failure = error
                    return false
                }
            }
            return try connection.meta("revision")
        }
        if let failure { throw failure }
        return digest
    }

    /// Returns the digest of the log's records, and their position.
    func digestOfLog() async throws(StoreError) -> (StoreDigest, position: Int64) {
        guard let log else { return (StoreDigest(), 0) }
        var digest = StoreDigest()
        var page: LogPage?
        repeat {
            let former = page
            let next = try await reaching { () async throws(CommitLogError) in try await log.page(after: former) }
            for record in next.records { try add(record, to: &digest) }
            page = next
        } while page?.next != nil
        digest.revision = page?.revision ?? 0
        return (digest, page?.position ?? 0)
    }

    /// Adds a record in its decrypted form, because each controller may have encrypted it again with a newer key.
    private func add(_ record: LoggedChange, to digest: inout StoreDigest) throws(StoreError) {
        var document = record.document ?? []
        if let kind = KindTable(options.kinds)[record.kind] {
            let id = RecordID(kind, namespace: record.namespace, name: record.name)
            document = try vault.opened(document, of: id, at: record.revision, path: options.place)
        }
        let head = Array("\(record.kind)\0\(record.namespace)\0\(record.name)\0\(record.revision)\0".utf8)
        if record.kind != JournalPages.kind { digest.records += 1 }
        for (index, byte) in SHA256.hash(head + document).enumerated() { digest.bytes[index] ^= byte }
    }

    func reaching<Result>(
        _ body: () async throws(CommitLogError) -> Result
    ) async throws(StoreError) -> Result {
        try await Self.reaching(log, body)
    }

    static func reaching<Result>(
        _ log: (any MovableLog)?, _ body: () async throws(CommitLogError) -> Result
    ) async throws(StoreError) -> Result {
        do {
            return try await body()
        } catch {
            throw .unavailable(path: log?.name ?? "", reason: "\(error)")
        }
    }

    private func translating<Result>(_ body: () throws(SQLiteError) -> Result) throws(StoreError) -> Result {
        do {
            return try body()
        } catch {
            throw StoreError(error, path: options.path)
        }
    }
}
