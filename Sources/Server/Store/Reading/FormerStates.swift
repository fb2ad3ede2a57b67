/// Fresh states of records that were written since, kept while a reader that started before the write may need them.
///
/// The next page of a list is read at the revision of the first one, so its reader stays for a while.
struct FormerStates: Sendable {
    /// How long the next page of a list may take.
    static let patience = Duration.seconds(30)

    private struct Key: Hashable {
        let id: RecordID
        let revision: Int64
    }

    private struct Entry {
        let key: Key
        /// The newest reader that may have read the row as it was before the write.
        let lastReader: UInt64
    }

    private var records: [Key: Record] = [:]
    /// The keys of `records`, the oldest first.
    private var order: [Entry] = []
    /// The active readers, the oldest first; those that have ended with the time until which they stay.
    private var readers: [(number: UInt64, end: ContinuousClock.Instant?)] = []
    private var lastReader: UInt64 = 0

    var count: Int { records.count }

    /// Returns the fresh state that a record had under a revision.
    func record(_ id: RecordID, at revision: Int64) -> Record? {
        records.isEmpty ? nil : records[Key(id: id, revision: revision)]
    }

    /// Registers a new reader.
    ///
    /// - Returns: The reader's number, for ``end(_:)``.
    mutating func begin() -> UInt64 {
        lastReader += 1
        readers.append((lastReader, nil))
        return lastReader
    }

    /// Removes a reader, or keeps it for a while if more pages may follow.
    ///
    /// - Returns: The states that no reader needs any more.
    mutating func end(_ reader: UInt64, isContinued: Bool, now: ContinuousClock.Instant = .now) -> [Record] {
        if let index = readers.firstIndex(where: { $0.number == reader }) {
            readers[index].end = isContinued ? now + Self.patience : now
        }
        return purge(now)
    }

    private mutating func purge(_ now: ContinuousClock.Instant) -> [Record] {
        readers.removeAll { $0.end.map { $0 <= now } ?? false }
        let oldest = readers.first?.number ?? .max
        let dropped = order.prefix { $0.lastReader < oldest }
        guard !dropped.isEmpty else { return [] }
        order.removeFirst(dropped.count)
        return dropped.compactMap { records.removeValue(forKey: $0.key) }
    }

    /// Stores a fresh state whose record is being written, if there is any reader.
    mutating func add(_ record: Record, now: ContinuousClock.Instant = .now) {
        if let end = readers.first?.end, end <= now { _ = purge(now) }
        guard !readers.isEmpty else { return }
        let key = Key(id: record.id, revision: record.revision)
        guard records.updateValue(record, forKey: key) == nil else { return }
        order.append(Entry(key: key, lastReader: lastReader))
    }
}
