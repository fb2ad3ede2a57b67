public import Model
import System
internal import Threads

/// The records of one controller: versioned documents in an SQLite file, with a history that can be watched.
///
/// All specs and all status pass through this store. It follows the rules of the Kubernetes API: one increasing
/// revision for the whole store, optimistic locking by `metadata.resourceVersion`, a `generation` that only changes of
/// the spec increase, a separate write for status, finalizers, owners. When a write returns, its data is on disk.
/// A read of the current state is at least as new as every read before it.
public final class RecordStore: Sendable {
    let options: StoreOptions
    let writer: RecordWriter
    let reader: RecordReader
    private let cache: RecordCache
    let hub: ChangeHub
    /// The records that were encrypted again when the store was opened.
    public let sealing: SealingReport
    private let progress: ViewProgress
    /// The task that follows the shared log; nil without a log.
    private let follower: Task<Void, Never>?
    /// The term in which all changes through this object must be made; nil if they need no leader.
    let term: Int64?

    private init(
        _ options: StoreOptions, _ sealing: SealingReport, writer: RecordWriter, reader: RecordReader,
        cache: RecordCache, hub: ChangeHub, progress: ViewProgress, follower: Task<Void, Never>?, term: Int64? = nil
    ) {
        self.progress = progress
        self.follower = follower
        self.term = term
        self.options = options
        self.sealing = sealing
        self.cache = cache
        self.writer = writer
        self.reader = reader
        self.hub = hub
    }

    /// Opens the store of a data directory and creates it if it does not exist.
    ///
    /// - Parameters:
    ///   - options: the directory, the kinds and the limits of the history.
    ///   - now: the clock for times in metadata.
    /// - Returns: the open store.
    /// - Throws: `.locked` while another process has it open; `.corrupt` for a damaged file, which is never changed;
    ///   `.unavailable` for a file of a newer version of lodestone or a directory that cannot be used; `.full`.
    public static func open(
        _ options: StoreOptions, now: @escaping @Sendable () -> Timestamp = { .now }
    ) async throws(StoreError) -> RecordStore {
        let hub = ChangeHub()
        let cache = RecordCache()
        let progress = ViewProgress()
        let gate: CommitGate = CommitGate(hub: hub)
        let writer = RecordWriter(
            executor: BlockingExecutor(), options: options, cache: cache, hub: hub, gate: gate, progress: progress,
            now: now)
        let reader = RecordReader(executor: BlockingExecutor(), options: options, gate: gate)
        let (vault, sealing) = try await writer.open()
        try await reader.open(vault)
        let follower = options.log.map { log in
            Task { await LogFollower(log: log, writer: writer, progress: progress).run() }
        }
        let store = RecordStore(
            options, sealing, writer: writer, reader: reader, cache: cache, hub: hub, progress: progress,
            follower: follower)
        do throws(StoreError) {
            try await store.begin()
        } catch {
            await store.close()
            throw error
        }
        return store
    }

    /// Returns the same store for the changes of the leader in a term: they fail as soon as another controller leads.
    public func acting(in term: Int64) -> RecordStore {
        RecordStore(
            options, sealing, writer: writer, reader: reader, cache: cache, hub: hub, progress: progress,
            follower: follower, term: term)
    }

    /// The age of the view of a shared store, and what keeps it from following; nil for a store of one controller.
    ///
    /// The age is nil if the view was not confirmed since the store was opened.
    public var standing: (age: Duration?, trouble: String?)? { options.log == nil ? nil : progress.standing }

    /// Whether shared records were current a moment ago; an old view lacks the records that were created since.
    package var hasRecentView: Bool { (standing?.age).map { $0 < .seconds(10) } ?? false }

    /// Ends all watches and closes the file.
    ///
    /// Later calls fail, and another process can open the data directory.
    public func close() async {
        follower?.cancel()
        hub.end()
        cache.close()
        await reader.close()
        await writer.close()
    }

    public var directory: String { options.directory }

    /// The newest committed revision.
    public var revision: Int64 { hub.head }

    /// Brings a view up to date, and creates the default namespace in a new store.
    private func begin() async throws(StoreError) {
        do throws(StoreError) {
            try await writer.catchUp()
            progress.confirm()
        } catch {
            // A view with records serves reads until the log answers again.
            guard revision > 0 else { throw error }
            return progress.fail("\(error)")
        }
        if options.log == nil || revision == 0 { try await ensureDefaultNamespace() }
    }

    private func ensureDefaultNamespace() async throws(StoreError) {
        guard let kind = KindTable(options.kinds).namespaces else { return }
        let id = RecordID(kind, namespace: "", name: "default")
        try await writer.write { (transaction) throws(StoreError) in
            guard try transaction.row(id) == nil else { return }
            _ = try transaction.create(try RecordDraft(Namespace(name: id.name).document, kind: kind))
        }
    }

    // MARK: Reading

    /// Returns the current state of a record.
    ///
    /// - Throws: `.notFound`.
    public func get(_ id: RecordID) async throws(StoreError) -> Record {
        if let proposed = try ProposedSet.current?.get(id) { return proposed }
        let (known, moment) = cache.lookup(id)
        switch known {
        case .present(let record): return record
        case .absent: throw .notFound(id)
        case nil: break
        }
        do throws(StoreError) {
            let record = try await reader.row(id).record(path: options.path)
            cache.keep(.present(record), of: id, ifStillAt: moment)
            return record
        } catch {
            if case .notFound = error { cache.keep(.absent, of: id, ifStillAt: moment) }
            throw error
        }
    }

    /// Lists records at one revision.
    ///
    /// With a limit, later pages are read at the revision of the first page. A ``ProposedSet`` has only one page.
    ///
    /// - Throws: `.expired` when the history no longer holds the revision of the first page.
    public func list(_ query: StoreQuery) async throws(StoreError) -> RecordList {
        guard ProposedSet.current != nil else { return try await storedList(query) }
        return RecordList(records: try await records(query), revision: revision, continuation: nil)
    }

    private func storedList(_ query: StoreQuery) async throws(StoreError) -> RecordList {
        try await reach(query.revision)
        return try await reader.list(
            query, after: query.continuation, limit: query.limit ?? .max, cache: cache, path: options.path)
    }

    /// Lists all records of a kind with at most one label, from memory if they were listed before.
    func records(_ query: StoreQuery) async throws(StoreError) -> [Record] {
        guard let set = ProposedSet.current else { return try await storedRecords(query) }
        return try await set.records(query, over: storedRecords)
    }

    private func storedRecords(_ query: StoreQuery) async throws(StoreError) -> [Record] {
        let isSimple = query.labels.isEmpty || query.labels.requirements.count == 1 && query.labels.indexed != nil
        guard isSimple, query.fields.isEmpty, query.name == nil else { return try await storedList(query).records }
        let selection = RecordCache.Selection(
            kind: query.kind.tableName, namespace: query.namespace, label: query.labels.indexed)
        let (known, moment): ([Record]?, RecordCache.Moment) = cache.lookup(selection)
        if let known { return known }
        let records: [Record] = try await storedList(query).records
        cache.keep(records, of: selection, ifStillAt: moment)
        return records
    }

    /// Lists records without parsing them.
    ///
    /// This is much faster than ``list(_:)`` for callers that pass the records on.
    ///
    /// - Throws: `.expired` when the history no longer holds the requested revision; `.corrupt` for a damaged row, as
    ///   far
    ///   as this is visible without parsing.
    public func listing(_ query: StoreQuery) async throws(StoreError) -> RecordListing {
        try await reach(query.revision)
        return try await reader.listing(query, cache: cache, path: options.path)
    }

    /// Returns the records that are deleted with the record of this uid, directly or through others.
    public func dependents(of uid: String) async throws(StoreError) -> [Record] {
        let rows = try await reader.dependents(of: uid)
        var records: [Record] = []
        for row in rows { records.append(try row.record(from: cache, path: options.path)) }
        return ProposedSet.current.map { records.compactMap($0.future) } ?? records
    }

    /// Watches changes of records, from now on or from the revision of a list.
    ///
    /// - Parameters:
    ///   - query: the records to watch; its limit and continuation are ignored.
    ///   - start: the revision to start from.
    /// - Returns: the changes; iterate over them only once.
    public func watch(_ query: StoreQuery, from start: WatchStart) -> RecordWatch {
        RecordWatch(query, from: start, reader: reader, cache: cache, hub: hub, path: options.path)
    }

    /// Waits for a revision that another controller has shown to the caller.
    ///
    /// - Throws: `.unavailable` when this controller's view does not get it in a few seconds.
    public func reach(_ revision: Int64?) async throws(StoreError) {
        guard let revision, options.log != nil, revision > hub.head else { return }
        try await writer.reach(revision)
    }

    // MARK: Writing

    /// Creates a record.
    ///
    /// The store sets the server's part of the metadata and ignores a status.
    ///
    /// - Parameters:
    ///   - document: the record, already validated and normalised by its kind.
    ///   - kind: its kind.
    ///   - isTrial: whether this is a dry run, which changes nothing.
    ///   - condition: a condition on all records, including this one.
    /// - Returns: the record as stored.
    /// - Throws: `.alreadyExists`; `.notFound` for its namespace; `.conflict` for an owner or a namespace that is being
    ///   deleted; `.refused` when the condition does not hold.
    public func create(
        _ document: Value, kind: Kind, isTrial: Bool = false, provided condition: WriteCondition? = nil
    ) async throws(StoreError) -> Record {
        try await write(document, kind, isTrial, condition) { (transaction, draft) throws(StoreError) in
            try transaction.create(draft)
        }
    }

    /// Replaces a record except for its status and the server's part of its metadata.
    ///
    /// - Parameters:
    ///   - document: the record; `metadata.resourceVersion` and `metadata.uid` are conditions if they are set.
    ///   - kind: its kind.
    ///   - isTrial: whether this is a dry run, which changes nothing.
    ///   - condition: a condition on all records, including this one.
    /// - Returns: the record as stored; it keeps its revision when nothing changed.
    /// - Throws: `.notFound`; `.conflict` when the record has changed since it was read; `.invalid`; `.refused` when
    ///   the
    ///   condition does not hold.
    public func update(
        _ document: Value, kind: Kind, isTrial: Bool = false, provided condition: WriteCondition? = nil
    ) async throws(StoreError) -> Record {
        try await write(document, kind, isTrial, condition) { (transaction, draft) throws(StoreError) in
            try transaction.update(draft)
        }
    }

    /// Replaces only the status of a record.
    ///
    /// - Parameters:
    ///   - document: the record; `metadata.resourceVersion` and `metadata.uid` are conditions if they are set.
    ///   - kind: its kind.
    ///   - isTrial: whether this is a dry run, which changes nothing.
    /// - Returns: the record as stored; it keeps its revision when nothing changed.
    /// - Throws: `.notFound`, `.conflict`, `.invalid` for a kind without status.
    public func updateStatus(
        _ document: Value, kind: Kind, isTrial: Bool = false
    ) async throws(StoreError) -> Record {
        try await write(document, kind, isTrial) { (transaction, draft) throws(StoreError) in
            try transaction.updateStatus(draft)
        }
    }

    /// Creates or updates a record as declared.
    ///
    /// Labels, annotations, owners and finalizers that are not in the declaration stay unchanged.
    ///
    /// - Parameters:
    ///   - document: the declaration; `metadata.resourceVersion` and `metadata.uid` are conditions if they are set.
    ///   - kind: its kind.
    ///   - isTrial: whether this is a dry run, which changes nothing.
    /// - Returns: the record as stored; it keeps its revision when nothing changed.
    /// - Throws: the errors of ``create(_:kind:isTrial:provided:)`` and ``update(_:kind:isTrial:provided:)``.
    public func apply(
        _ document: Value, kind: Kind, isTrial: Bool = false
    ) async throws(StoreError) -> Record {
        try await write(document, kind, isTrial) { (transaction, draft) throws(StoreError) in
            try transaction.apply(draft)
        }
    }

    /// Deletes a record and the records it owns.
    ///
    /// Records with finalizers are marked and deleted with their last finalizer.
    ///
    /// - Throws: `.notFound`, `.conflict` when a condition of `options` does not hold.
    @discardableResult
    public func delete(
        _ id: RecordID, _ options: DeleteOptions = DeleteOptions()
    ) async throws(StoreError) -> Deletion {
        try await writer.write(keep: !options.isDryRun, term: term) { (transaction) throws(StoreError) in
            try transaction.delete(id, options)
        }
    }

    /// Makes all writes of a set, given in any order, or none of them; a trial changes nothing.
    public func commit(_ writes: [ProposedWrite], isTrial: Bool = false) async throws(StoreError) -> SetOutcome {
        try await SetCommit(writer: writer, term: term).run(writes, isTrial: isTrial)
    }

    /// Shows a newer status of a record without writing it, for a status that differs only in times and figures.
    ///
    /// All later reads return the new status, and all later writes of the record include it. The record keeps its
    /// revision, and watches get no event. If the process is killed, the record has the last written status, with its
    /// older times. Only the control loop calls this.
    ///
    /// - Parameters:
    ///   - object: the result of a reconcile pass over `base`; only its status may differ.
    ///   - base: the record that the pass read.
    ///   - limit: the longest time between two writes of the record.
    /// - Returns: `false` if the status must be written instead, because the record was written since `base`, or the
    ///   last
    ///   write is older than `limit`.
    package func refresh(_ object: some SpecifiedResource, since base: Record, limit: Duration) -> Bool {
        cache.refresh(Record(base, withStatusOf: object), limit: limit)
    }

    /// Shows newer times and figures in the same way, but computes them only when a reader needs them.
    ///
    /// A later update replaces one that no reader has needed, so each must be complete. None makes the record be
    /// written: the next pass does that once the last write is `limit` ago.
    ///
    /// - Returns: false if the record is not in memory, or has another revision than a given one.
    package func refresh<Object: SpecifiedResource>(
        _ id: RecordID, at revision: Int64?, limit: Duration, lazily update: @escaping @Sendable (Object) -> Object
    ) -> Bool {
        let untyped: RecordContent.Update = { record in (record as? Object).map(update) ?? record }
        if cache.update(id, at: revision, with: untyped) { return true }
        guard case .present(let record) = cache.lookup(id).entry, record.revision == revision ?? record.revision,
            let object = try? record.decoded(as: Object.self)
        else { return false }
        return refresh(object, since: record, limit: limit) && cache.update(id, at: revision, with: untyped)
    }

    /// Writes the status that `refresh` shows, if there is one.
    package func writeFresh(_ id: RecordID) async throws(StoreError) {
        try await writer.write(term: term) { (transaction) throws(StoreError) in try transaction.writeFresh(id) }
    }

    /// Stores the result of a reconcile pass; see ``RecordTransaction/writeBack(_:since:)``.
    func writeBack(_ result: RecordDraft, since base: ObjectMeta) async throws(StoreError) -> Record {
        try await writer.write(keep: true, term: term) { (transaction) throws(StoreError) in
            try transaction.writeBack(result, since: base)
        }
    }

    private func write(
        _ document: Value, _ kind: Kind, _ isTrial: Bool, _ condition: WriteCondition? = nil,
        _ body: @Sendable (RecordTransaction, RecordDraft) throws(StoreError) -> Record
    ) async throws(StoreError) -> Record {
        let draft = try RecordDraft(document, kind: kind)
        return try await writer.write(keep: !isTrial, term: term) { (transaction) throws(StoreError) in
            let record = try body(transaction, draft)
            try condition?.check(record.id, among: StoredRecords(transaction))
            return record
        }
    }

    // MARK: Figures

    /// Returns the size and the activity of the store, for metrics.
    ///
    /// - Throws: `.unavailable` when the store is closed.
    public func figures() async throws(StoreError) -> StoreFigures {
        let counts = try await reader.counts()
        return StoreFigures(
            revision: counts.revision, compactedRevision: counts.compacted, records: counts.records,
            fileBytes: Int64(File.size(options.path) ?? 0), logBytes: Int64(File.size(options.path + "-wal") ?? 0),
            watchers: hub.waiterCount, writes: await writer.figures)
    }
}
