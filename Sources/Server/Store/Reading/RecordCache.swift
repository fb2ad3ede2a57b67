internal import Model
import Synchronization

/// The last committed states of records, in memory, for callers that read the same records often.
///
/// Each reconcile pass reads its own record and some others. The cache answers without another thread, file access or
/// parsing. It holds only records that were requested or have joined a requested list, and also remembers requested
/// names that do not exist.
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

    private struct Slot {
        /// Nil if no record has this name.
        var record: Record?
        /// The time of the last write, or a later one, from which the age of a fresh state is measured; nil without one.
        var freshSince: ContinuousClock.Instant?
    }

    private struct State {
        var slots: [RecordID: Slot] = [:]
        /// The records of selections, in the order of a list.
        var members: [Selection: [RecordID]] = [:]
        /// Fresh states that were replaced by a write while a reader may still hold the row before that write.
        var former: FormerStates = FormerStates()
        var moment: Moment = Moment()
        /// The last commit that concerned a name or a selection, by its hash.
        ///
        /// A busy store commits all the time, so only these commits make a reading from the file too old to keep.
        var lastCommits: [UInt64] = Array(repeating: 0, count: 4096)
        /// The number of fresh states that stayed when the cache was last emptied.
        var pinned: Int = 0
        var isClosed: Bool = false

        mutating func touch(_ hash: Int) { lastCommits[hash & (lastCommits.count - 1)] = moment.commits }

        /// Adds a record to a selection or removes it, if the records of the selection are known.
        mutating func set(_ id: RecordID, in selection: Selection, isMember: Bool) {
            touch(selection.hashValue)
            guard var ids = members.removeValue(forKey: selection) else { return }
            var (place, end): (Int, Int) = (0, ids.count)
            while place < end {
                let middle: Int = (place + end) / 2
                if ids[middle].precedes(id) { place = middle + 1 } else { end = middle }
            }
            let wasMember: Bool = place < ids.count && ids[place] == id
            if isMember, !wasMember { ids.insert(id, at: place) }
            if wasMember, !isMember { ids.remove(at: place) }
            members[selection] = ids
        }

        func isUntouched(_ hash: Int, since moment: Moment) -> Bool {
            !isClosed && lastCommits[hash & (lastCommits.count - 1)] <= moment.commits
        }

        mutating func keep(_ record: Record?, of id: RecordID, since moment: Moment, capacity: Int) {
            // There are more events than other records, and no pass reads them.
            guard id.kind != Event.kind, isUntouched(id.digest, since: moment), slots[id] == nil else { return }
            if slots.count >= capacity + pinned {
                slots = slots.filter { $0.value.freshSince != nil }
                pinned = slots.count
            }
            slots[id] = Slot(record: record)
        }
    }

    /// The largest number of names.
    ///
    /// A full cache keeps only the fresh states, and each other record is then read from the file once.
    private let capacity: Int
    private let state = Mutex(State())

    init(capacity: Int = 65_536) {
        self.capacity = capacity
    }

    /// Returns the entry of a name, and the position in the order of commits at which it was valid.
    func lookup(_ id: RecordID) -> (entry: Entry?, moment: Moment) {
        state.withLock { state in
            (state.slots[id].map { $0.record.map(Entry.present) ?? .absent }, state.moment)
        }
    }

    /// Returns the record if the cache has it at this revision, which saves parsing it.
    func record(_ id: RecordID, at revision: Int64) -> Record? {
        state.withLock { state in
            if let record = state.slots[id]?.record, record.revision == revision { return record }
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
            guard let index = state.slots.index(forKey: record.id), case let slot = state.slots.values[index],
                slot.record?.revision == record.revision, slot.freshSince.map({ now - $0 < limit }) ?? true
            else { return false }
            state.slots.values[index] = Slot(
                record: record, freshSince: slot.freshSince ?? now - limit * Double.random(in: 0..<0.5))
            return true
        }
    }

    /// Gives a fresh state a further update, which runs when a reader needs it.
    ///
    /// - Returns: false if the record has no fresh state, or has another revision than a given one.
    func update(_ id: RecordID, at revision: Int64?, with update: @escaping RecordContent.Update) -> Bool {
        state.withLock { state in
            guard let index = state.slots.index(forKey: id), let record = state.slots.values[index].record,
                !record.isCommitted, record.revision == revision ?? record.revision
            else { return false }
            state.slots.values[index].record = Record(record, with: RecordContent(record.content, updatedBy: update))
            return true
        }
    }

    /// Stores an entry that was read from the file, unless a commit since `moment` may have changed the record.
    func keep(_ entry: Entry, of id: RecordID, ifStillAt moment: Moment) {
        let record: Record? = if case .present(let record) = entry { record } else { nil }
        state.withLock { $0.keep(record, of: id, since: moment, capacity: capacity) }
    }

    /// Returns the records of a selection if all are known, and the position in the order of commits.
    ///
    /// Each pass over a cluster lists its backups and the like, and each report lists the whole fleet.
    func lookup(_ selection: Selection) -> (records: [Record]?, moment: Moment) {
        state.withLock { state in
            guard let ids = state.members[selection] else { return (nil, state.moment) }
            let records: [Record] = ids.compactMap { state.slots[$0]?.record }
            return (records.count == ids.count ? records : nil, state.moment)
        }
    }

    /// Stores a list that was read from the file, as far as no commit since `moment` may have changed it.
    func keep(_ records: [Record], of selection: Selection, ifStillAt moment: Moment) {
        state.withLock { state in
            // A long list must not push out the records of the passes.
            for record in records where record.isCommitted && state.slots.count < capacity {
                state.keep(record, of: record.id, since: moment, capacity: capacity)
            }
            guard state.isUntouched(selection.hashValue, since: moment) else { return }
            if state.members.count >= capacity { state.members = [:] }
            state.members[selection] = records.map(\.id)
        }
    }

    /// Updates the cache with committed changes, before any watch gets them.
    func apply(_ changes: [Change]) {
        let moves: [(record: Record, from: [Selection], to: [Selection])] = changes.compactMap { change in
            guard change.kind != .modified || change.record.labels != change.previous?.labels else { return nil }
            let (old, new) = (change.previous.map(Self.selections) ?? [], Self.selections(with: change.record))
            return change.kind == .deleted ? (change.record, old + new, []) : (change.record, old, new)
        }
        state.withLock { state in
            state.moment.commits += 1
            for change in changes {
                let record: Record = change.record
                state.touch(record.id.digest)
                guard let slot = state.slots[record.id] else { continue }
                if slot.freshSince != nil, let fresh = slot.record { state.former.add(fresh) }
                state.slots[record.id] = Slot(
                    record: change.kind == .deleted ? nil : Record(record, with: RecordContent(copying: record.content))
                )
            }
            var joined: Set<RecordID> = []
            for (record, old, new) in moves {
                for selection in old { state.set(record.id, in: selection, isMember: false) }
                for selection in new {
                    state.set(record.id, in: selection, isMember: true)
                    if state.members[selection] != nil { joined.insert(record.id) }
                }
            }
            // One missing record would send a whole list to the file. Its last change of the commit counts.
            for change in changes.reversed() where joined.remove(change.record.id) != nil {
                let record: Record = change.record
                guard change.kind != .deleted, state.slots[record.id] == nil, state.slots.count < capacity else {
                    continue
                }
                let content: RecordContent = RecordContent(copying: record.content)
                content.dropDocument()
                state.keep(Record(record, with: content), of: record.id, since: state.moment, capacity: capacity)
            }
        }
    }

    /// Removes all entries after a change of unknown records.
    func reset() {
        state.withLock { state in
            state.moment.commits += 1
            state.lastCommits = Array(repeating: state.moment.commits, count: state.lastCommits.count)
            (state.slots, state.members, state.pinned) = ([:], [:], 0)
        }
    }

    /// Removes all entries; later entries are not stored.
    func close() {
        state.withLock { $0.isClosed = true }
        reset()
    }

    private static func selections(with record: Record) -> [Selection] {
        let labels = [nil] + record.labels.compactMap { key, value in value.string.map { "\(key)=\($0)" } }
        return [nil, record.id.namespace].flatMap { namespace in
            labels.map { Selection(kind: record.id.kind.tableName, namespace: namespace, label: $0) }
        }
    }
}
