internal import Model
import Synchronization

/// The last committed states of records, in memory, for callers that read the same records often.
///
/// Each reconcile pass reads its own record and some others. The cache answers without another thread, file access or
/// parsing. It holds only records that were requested, and also remembers requested names that do not exist.
///
/// A record may also have a *fresh* state here: the committed state with a newer status that differs only in times and
/// figures. Every reader sees the fresh state, under the revision of the committed one, and every write includes it.
/// The fresh state is lost when the process ends; the record then has the last committed status, with its older times.
final class RecordCache: Sendable {
    /// What the cache knows about a name.
    enum Entry: Sendable {
        case present(Record)
        /// No record has this name.
        case absent
    }

    /// A position in the order of commits.
    struct Moment: Equatable, Sendable {
        fileprivate var commits: UInt64 = 0
    }

    /// The records of a kind, in one or all namespaces, with one label or any.
    struct Selection: Hashable, Sendable {
        let kind: String
        let namespace: String?
        let label: String?
    }

    private struct Fresh {
        var record: Record
        /// The time of the last write, or a later one; the fresh state's age is measured from here.
        let since: ContinuousClock.Instant
    }

    private struct State {
        var entries: [RecordID: Entry] = [:]
        /// The selections without any record.
        var vacant: Set<Selection> = []
        /// Fresh states are separate from `entries`, which may be dropped at any time.
        var fresh: [RecordID: Fresh] = [:]
        /// Fresh states that were replaced by a write while a reader may still hold the row before that write.
        var former = FormerStates()
        var moment = Moment()
        var isClosed = false
    }

    /// The largest number of names.
    ///
    /// A full cache is emptied, and each record is then read from the file once.
    private let capacity: Int
    private let state = Mutex(State())

    init(capacity: Int = 65_536) {
        self.capacity = capacity
    }

    /// Returns the entry of a name, and the position in the order of commits at which it was valid.
    func lookup(_ id: RecordID) -> (entry: Entry?, moment: Moment) {
        state.withLock { state in
            (state.fresh[id].map { .present($0.record) } ?? state.entries[id], state.moment)
        }
    }

    /// Returns the record if the cache has it at this revision, which saves parsing it.
    func record(_ id: RecordID, at revision: Int64) -> Record? {
        state.withLock { state in
            if let fresh = state.fresh[id]?.record, fresh.revision == revision { return fresh }
            if case .present(let record) = state.entries[id], record.revision == revision { return record }
            return state.former.record(id, at: revision)
        }
    }

    /// Runs `body`, which reads a list from the file and then looks up its records in the cache.
    ///
    /// A record may be written between these two steps, or between two pages. Its fresh state stays available. Otherwise
    /// the list would show the status of the last write, which may be minutes old.
    ///
    /// - Parameters:
    ///   - isContinued: whether the client may read another page.
    ///   - body: reads the list.
    /// - Returns: the result of `body`.
    /// - Throws: the error of `body`.
    func reading<Result>(
        isContinued: (Result) -> Bool, _ body: () async throws(StoreError) -> Result
    ) async throws(StoreError) -> Result {
        let reader = state.withLock { $0.former.begin() }
        func end(_ isContinued: Bool) {
            let dropped = state.withLock { $0.former.end(reader, isContinued: isContinued) }
            // The records are released outside the lock.
            withExtendedLifetime(dropped) {}
        }
        do throws(StoreError) {
            let result = try await body()
            end(isContinued(result))
            return result
        } catch {
            end(false)
            throw error
        }
    }

    /// Stores a fresh state of a record.
    ///
    /// Returns `false` when the state must be written instead: the record was written since, or its last write is at
    /// least `limit` ago.
    ///
    /// The first fresh state after a write gets a random head start of up to half of `limit`, so that records that were
    /// written together are not written together again.
    func refresh(_ record: Record, limit: Duration, now: ContinuousClock.Instant = .now) -> Bool {
        state.withLock { state in
            if let fresh = state.fresh[record.id] {
                guard fresh.record.revision == record.revision, now - fresh.since < limit else { return false }
                state.fresh[record.id]?.record = record
            } else {
                guard case .present(let known) = state.entries[record.id], known.revision == record.revision,
                    !state.isClosed
                else { return false }
                state.fresh[record.id] = Fresh(record: record, since: now - limit * Double.random(in: 0..<0.5))
            }
            // No reader gets the committed state any more, so its memory is freed.
            state.entries[record.id] = .present(record)
            return true
        }
    }

    /// Stores an entry that was read from the file, unless there was a commit since `moment`: the entry could be older
    /// than that commit.
    func keep(_ entry: Entry, of id: RecordID, ifStillAt moment: Moment) {
        state.withLock { state in
            guard state.moment == moment, !state.isClosed else { return }
            if state.entries.count >= capacity { state.entries = [:] }
            state.entries[id] = entry
        }
    }

    /// Returns whether a selection is known to have no record, and the position in the order of commits.
    ///
    /// Each pass over a cluster lists its backups and the like, and most clusters have none.
    func isVacant(_ selection: Selection) -> (Bool, moment: Moment) {
        state.withLock { ($0.vacant.contains(selection), $0.moment) }
    }

    /// Notes that a list found no record, unless there was a commit since `moment`.
    func noteVacant(_ selection: Selection, ifStillAt moment: Moment) {
        state.withLock { state in
            guard state.moment == moment, !state.isClosed else { return }
            if state.vacant.count >= capacity { state.vacant = [] }
            state.vacant.insert(selection)
        }
    }

    /// Updates the cache with committed changes, before any watch gets them.
    func apply(_ changes: [Change]) {
        state.withLock { state in
            state.moment.commits += 1
            for change in changes {
                let id = change.record.id
                if !state.vacant.isEmpty {
                    for selection in Self.selections(with: change.record) { state.vacant.remove(selection) }
                }
                if let fresh = state.fresh.removeValue(forKey: id) { state.former.add(fresh.record) }
                guard state.entries[id] != nil else { continue }
                state.entries[id] = change.kind == .deleted ? .absent : .present(change.record)
            }
        }
    }

    /// Removes all entries after a change of unknown records.
    func reset() {
        state.withLock { state in
            state.moment.commits += 1
            state.entries = [:]
            state.vacant = []
            state.fresh = [:]
        }
    }

    /// Removes all entries; later entries are not stored.
    func close() {
        state.withLock { state in
            state.isClosed = true
            state.entries = [:]
            state.vacant = []
            state.fresh = [:]
        }
    }

    private static func selections(with record: Record) -> [Selection] {
        let labels = [nil] + record.labels.compactMap { key, value in value.string.map { "\(key)=\($0)" } }
        return [nil, record.id.namespace].flatMap { namespace in
            labels.map { Selection(kind: record.id.kind.tableName, namespace: namespace, label: $0) }
        }
    }
}
