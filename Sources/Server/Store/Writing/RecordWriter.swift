internal import Model
internal import Threads

/// The only writer of the store: it has its own connection and thread, and simultaneous writes share a commit.
///
/// A commit waits for the disk. So the first write of a batch opens a transaction, all writes that already wait for
/// this actor join it, and one commit stores them all. Each write has its own savepoint: a rejected write leaves no
/// change and does not affect the others. No write returns before its commit is on disk.
actor RecordWriter {
    /// The writes that share the next commit.
    private struct Batch {
        var revision: Int64
        var changes: [Change] = []
        /// The last state of each page of the journal that was written, by its name.
        var pages: [String: LoggedChange] = [:]
        /// The writes of records.
        var writes = 0
        /// The term in which the controller must still lead, for changes of its loops.
        var term: Int64?
        /// Whether no other write may join.
        var isClosed = false
        /// The error that ended the transaction early.
        var failure: StoreError?
        let ending: Ending = Ending()

        var isEmpty: Bool { changes.isEmpty && pages.isEmpty }
    }

    /// The result of a batch's commit, for the writes that have joined it.
    ///
    /// A task that prefers another executor is suspended before it waits, so the commit can come first.
    private final class Ending {
        private var result: Setback??
        private var waiting: [CheckedContinuation<Setback?, Never>] = []

        func add(_ write: CheckedContinuation<Setback?, Never>) {
            if let result { write.resume(returning: result) } else { waiting.append(write) }
        }

        func announce(_ setback: Setback?) {
            result = .some(setback)
            for write in waiting { write.resume(returning: setback) }
        }
    }

    /// Why a commit did not happen, or is not visible yet.
    enum Setback: Error {
        case failed(StoreError)
        /// Another controller has reached this revision; the writes must be decided again.
        case overtaken(Int64)
        /// The writes are too large for one commit.
        case tooLarge(String)
        /// The controller no longer leads.
        case termEnded
        /// The log has the commit, but the view could not store it.
        case unseen(Int64)
    }

    /// The number of changes after which a shared commit takes no further writes.
    private static let sharedLimit = 256
    /// How often other controllers may be faster than a slow write.
    private static let mostDefeats: Int = 4

    private let executor: BlockingExecutor
    let options: StoreOptions
    let kinds: KindTable
    private(set) var vault: RecordVault
    let cache: RecordCache
    let hub: ChangeHub
    private let gate: CommitGate
    let progress: ViewProgress
    let now: @Sendable () -> Timestamp
    private var lock: StoreLock?
    private(set) var connection: SQLiteConnection?
    var revision: Int64
    var compacted: Int64
    /// The bytes that the history has gained since it was last shortened.
    private var addedByteCount: Int64 = 0
    /// The position in the shared log that the view has reached.
    var position: Int64 = 0
    /// Whether the shared log did not answer when the view was opened.
    var isOffline = false
    private var batch: Batch?
    /// Whether a task uses the connection while it waits for the shared log.
    private var isBusy = false
    private var isClosing = false
    private var turns: [CheckedContinuation<Void, Never>] = []
    private(set) var figures = WriteFigures()

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(
        executor: BlockingExecutor, options: StoreOptions, cache: RecordCache, hub: ChangeHub, gate: CommitGate,
        progress: ViewProgress, now: @escaping @Sendable () -> Timestamp
    ) {
        self.executor = executor
        self.options = options
        kinds = KindTable(options.kinds)
        vault = RecordVault(kinds: options.kinds, keys: [], keyFile: options.keys.path)
        self.cache = cache
        self.hub = hub
        self.gate = gate
        self.progress = progress
        self.now = now
        revision = 0
        compacted = 0
    }

    /// Locks the data directory and opens the file; writes fail until then.
    ///
    /// - Returns: the keys of confidential records, and a report of the records that were encrypted again.
    func open() async throws(StoreError) -> (RecordVault, SealingReport) {
        try StoreFile.makeDirectory(options.directory, for: options.path)
        let lock = try StoreLock(options)
        let shared = try await joinLog()
        let (connection, vault, report) = try StoreFile(path: options.path).openForWriting(options, at: now())
        (revision, compacted) = try translating { () throws(SQLiteError) in
            (try connection.meta("revision"), try connection.meta("compacted"))
        }
        self.connection = connection
        self.lock = lock
        self.vault = vault
        hub.start(at: revision)
        try await openView(of: shared, connection)
        return (vault, report)
    }

    /// Closes the file after all active writes; later writes fail.
    func close() async {
        isClosing = true
        // The first write of a batch may be suspended in `write` before its commit.
        while batch != nil { await Task.yield() }
        while isBusy { await turn() }
        connection = nil
        lock = nil
    }

    /// Runs `body` in a transaction and returns when its changes are on disk, or in the shared log.
    ///
    /// - Parameters:
    ///   - keep: whether to keep the changes; false for a dry run, whose changes are rolled back after `body` returns.
    ///   - term: the term in which the controller must still lead; nil if it need not lead.
    ///   - ifUnwieldy: the result if the changes are too large for the shared log; nil to throw.
    ///   - isSlow: whether `body` takes so long that other controllers may always be faster, which is unwieldy too.
    ///   - journal: where the entries of the history go.
    ///   - body: the reads and changes to perform; it runs again if another controller was faster.
    /// - Returns: the result of `body`.
    /// - Throws: the error of `body`, after its changes were rolled back; or the error of the commit.
    func write<Result: Sendable>(
        keep: Bool = true, term: Int64? = nil, ifUnwieldy: Result? = nil, isSlow: Bool = false,
        journal: JournalShare = .beside,
        _ body: @Sendable (RecordTransaction) throws(StoreError) -> Result
    ) async throws(StoreError) -> Result {
        var isAlone = false
        var defeats: Int = 0
        var share: JournalShare = journal
        while true {
            while isBusy || batch.map({ $0.isClosed || isAlone }) ?? false { await turn() }
            let isLeader = batch == nil
            if isLeader { try begin() }
            let (outcome, rest): (Swift.Result<Result, StoreError>, JournalRest) = perform(keep: keep, share, body)
            if let term { batch?.term = term }
            if isAlone { batch?.isClosed = true }
            let setback: Setback?
            if !isLeader, let ending = batch?.ending {
                setback = await withCheckedContinuation { ending.add($0) }
            } else {
                // This puts the task at the end of the actor's queue, so that all writes now in the queue join the
                // batch.
                await Task.yield()
                setback = await commit()
            }
            switch setback {
            case nil:
                await rest.finish(with: self)
                return try outcome.get()
            case .failed(let error): throw error
            case .unseen(let revision):
                try await reach(revision)
                await rest.finish(with: self)
                return try outcome.get()
            case .overtaken(let revision):
                // The second run of a dry run has seen all that was committed before its call.
                if !keep, defeats > 0 { return try outcome.get() }
                try await reach(revision)
                defeats += 1
                if isSlow, defeats >= Self.mostDefeats, let ifUnwieldy { return ifUnwieldy }
            case .tooLarge(let reason):
                if isAlone, let ifUnwieldy { return ifUnwieldy }
                guard !isAlone || share == .beside else {
                    throw .invalid(nil, reason: "the change is too large: \(reason)")
                }
                if isAlone { share = .later }
                isAlone = true
            case .termEnded:
                guard term == nil else {
                    throw .unavailable(path: options.place, reason: "another controller leads now")
                }
            }
        }
    }

    // MARK: Batches

    private func begin() throws(StoreError) {
        guard let connection, !isClosing else { throw .unavailable(path: options.path, reason: "it is closed") }
        try translating { () throws(SQLiteError) in try connection.run("BEGIN IMMEDIATE") }
        batch = Batch(revision: revision)
    }

    private func perform<Result>(
        keep: Bool, _ share: JournalShare, _ body: (RecordTransaction) throws(StoreError) -> Result
    ) -> (Swift.Result<Result, StoreError>, JournalRest) {
        var rest: JournalRest = JournalRest()
        guard let connection, var current = batch else {
            return (.failure(.unavailable(path: options.path, reason: "it is closed")), rest)
        }
        if let failure = current.failure { return (.failure(failure), rest) }
        // Otherwise each write would copy the changes of all before it.
        batch = nil
        let transaction = RecordTransaction(
            connection: connection, path: options.path, kinds: kinds, vault: vault, cache: cache,
            revision: current.revision, now: now())
        let outcome = Swift.Result { () throws(StoreError) in try transaction.attempt(keep: keep, body) }
        if connection.isInAutocommit, case .failure(let error) = outcome {
            current.failure = error
        } else if case .success = outcome {
            do throws(StoreError) { try rest.note(transaction, share, limits: options.journalLimits) } catch {
                if connection.isInAutocommit { current.failure = error }
            }
            current.revision = transaction.revision
            current.changes += transaction.changes
            for page in transaction.pages { current.pages[page.name] = page }
        }
        if share != .alone { current.writes += 1 }
        current.isClosed = options.log != nil && current.changes.count + current.pages.count >= Self.sharedLimit
        batch = current
        return (outcome, rest)
    }

    /// Commits the batch, notifies watchers and all waiting writes, and returns the reason if the commit failed.
    private func commit() async -> Setback? {
        guard let connection, var ended = batch else { return nil }
        batch = nil
        // Each commit of a shared log has a new revision.
        if options.log != nil, ended.changes.isEmpty, !ended.pages.isEmpty { ended.revision += 1 }
        isBusy = true
        var setback = ended.failure.map(Setback.failed)
        if setback == nil {
            let clock = ContinuousClock()
            let start = clock.now
            let former = position
            do throws(Setback) {
                if let log = options.log { try await append(ended, to: log, connection) }
                try write(ended, to: connection)
                if ended.writes > 0 {
                    figures.add(ended.writes, changes: ended.changes.count, took: start.duration(to: clock.now))
                }
            } catch {
                // If only the file could not take the batch, the view reads it from the log.
                position = former
                setback = error
            }
        }
        if setback != nil { figures.failedCommits += 1 }
        ended.ending.announce(setback)
        isBusy = false
        pass()
        return setback
    }

    /// Adds the batch to the shared log, on condition that nothing it was decided on has changed.
    ///
    /// A batch without changes is confirmed too: its writes may have been rejected because of an old state.
    private func append(
        _ ended: Batch, to log: any CommitLog, _ connection: SQLiteConnection
    ) async throws(Setback) {
        do throws(CommitLogError) {
            guard !ended.isEmpty else {
                let head = try await log.head()
                guard head == revision else { throw .overtaken(revision: head) }
                return
            }
            var commit = LoggedCommit(
                ended.changes, vault: vault, base: revision, revision: ended.revision, term: ended.term)
            commit.position = position
            try commit.add(pages: Array(ended.pages.values))
            position = try await log.append(commit)
        } catch {
            rollBack(connection)
            throw setback(error)
        }
    }

    private func write(_ ended: Batch, to connection: SQLiteConnection) throws(Setback) {
        do throws(StoreError) {
            try finish(connection, at: ended.revision, after: ended.changes) {
                cache.apply(ended.changes)
                hub.publish(ended.changes, upTo: ended.revision == revision ? nil : ended.revision)
            }
        } catch {
            throw options.log == nil || ended.isEmpty ? .failed(error) : .unseen(ended.revision)
        }
    }

    /// Notes the new revision and commits the open transaction; `show` then passes it to the cache and the hub.
    func finish(_ connection: SQLiteConnection, at head: Int64, after changes: [Change] = [], show: () -> Void)
        throws(StoreError)
    {
        for change in changes { addedByteCount += Int64(change.byteCount) }
        do {
            try translating { () throws(SQLiteError) in
                if head != revision { try connection.setMeta("revision", head) }
                if options.log != nil { try connection.setMeta("position", position) }
                let kept = try compact(connection, head: head)
                try gate.committing { () throws(SQLiteError) in
                    try connection.run("COMMIT")
                    show()
                }
                (revision, compacted) = (head, kept)
                progress.advance(to: head)
            }
        } catch {
            rollBack(connection)
            throw error
        }
    }

    /// Ends the open transaction without its changes.
    func rollBack(_ connection: SQLiteConnection) {
        // A rollback fails only if SQLite has rolled back by itself.
        if !connection.isInAutocommit { _ = try? connection.run("ROLLBACK") }
    }

    // MARK: Turns

    /// Waits for the end of the current batch, or of another use of the connection.
    private func turn() async {
        await withCheckedContinuation { turns.append($0) }
    }

    /// Wakes all tasks that wait for their turn.
    private func pass() {
        guard !turns.isEmpty else { return }
        let waiting = turns
        turns = []
        for turn in waiting { turn.resume() }
    }

    /// Runs `body` while no write uses the connection.
    func exclusively<Result>(
        _ body: (SQLiteConnection) async throws(StoreError) -> Result
    ) async throws(StoreError) -> Result {
        while isBusy || batch != nil { await turn() }
        guard let connection else { throw .unavailable(path: options.path, reason: "it is closed") }
        isBusy = true
        defer {
            isBusy = false
            pass()
        }
        return try await body(connection)
    }

    // MARK: History

    /// Removes old changes in large steps, and returns the revision up to which they are removed.
    private func compact(_ connection: SQLiteConnection, head: Int64) throws(SQLiteError) -> Int64 {
        let step = max(1, options.historyCount / 16)
        guard head / step != revision / step || addedByteCount > options.historyByteCount / 8 else { return compacted }
        addedByteCount = 0
        let oldest = now() - options.historyAge
        let tooOld =
            try connection.first(
                "SELECT ifnull(max(revision), 0) FROM changes WHERE revision > ?1 AND time < ?2",
                [.integer(compacted), .integer(oldest.nanosecondsSinceEpoch)]
            ) { $0.integer(0) } ?? 0
        // Changes are counted, not revisions, because the journal takes some of those.
        let tooMany: Int64? = try connection.first(
            "SELECT revision FROM changes WHERE revision > ?1 ORDER BY revision DESC LIMIT 1 OFFSET ?2",
            [.integer(compacted), .integer(options.historyCount)]
        ) { $0.integer(0) }
        let target = max(tooMany ?? 0, tooOld, try lastExcessive(connection))
        guard target > compacted else { return compacted }
        // A state that a newer change replaced belongs to that change, so it is kept.
        try connection.run(
            "DELETE FROM changes WHERE revision <= ?1 AND NOT EXISTS "
                + "(SELECT 1 FROM changes AS younger WHERE younger.previous = changes.revision "
                + "AND younger.revision > ?1)", [.integer(target)])
        try connection.run("UPDATE meta SET value = ?1 WHERE name = 'compacted'", [.integer(target)])
        return target
    }

    /// The newest revision before this commit that does not fit into the bytes of the history; 0 if all fit.
    private func lastExcessive(_ connection: SQLiteConnection) throws(SQLiteError) -> Int64 {
        var room: Int64 = options.historyByteCount
        var excessive: Int64 = 0
        try connection.query(
            "SELECT revision, length(document) FROM changes WHERE revision > ?1 ORDER BY revision DESC",
            [.integer(compacted)]
        ) { row in
            room -= row.integer(1)
            if room < 0 { excessive = row.integer(0) }
            return room >= 0
        }
        return min(excessive, revision)
    }

    func translating<Result>(_ body: () throws(SQLiteError) -> Result) throws(StoreError) -> Result {
        do {
            return try body()
        } catch {
            throw StoreError(error, path: options.path)
        }
    }
}
