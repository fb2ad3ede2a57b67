/// Compares two databases record by record; a fork shows as another write at the same revision.
///
/// Raft gives each member a beginning of one history. A write that both have therefore proves the earlier ones, which a
/// compaction may have removed, and a write that one lacks disproves the later ones. All functions block their thread.
package struct HistoryComparison {
    private typealias Write = (revision: Int64, key: [UInt8])

    private var other: HistoryCursor
    private var result: UnsharedWrites = UnsharedWrites()
    /// Whether a write after the last shared one is proven to be missing.
    private var isForked: Bool = false
    /// The last of the unverified records.
    private var hidden: [Write] = []
    private var lastCounted: Int64 = 0
    private var lastUnverified: Int64 = 0

    /// The number of unverified records whose keys are looked up.
    private static let mostHidden: Int = 10_000

    /// The writes of a database and of the changes that follow it, which another database never had.
    ///
    /// Without `isTailAcknowledged`, raft may have dropped or etcd refused those changes, so they prove no fork.
    package static func writes(
        of own: DatabaseOutline, followedBy tail: [RevisionChange] = [], isTailAcknowledged: Bool = true,
        missingIn other: DatabaseOutline, otherTail: [RevisionChange] = []
    ) throws(DatabaseError) -> UnsharedWrites {
        var comparison: HistoryComparison = HistoryComparison(
            other: try HistoryCursor(of: other.file, followedBy: otherTail))
        let lastWrite: Int64 = try HistoryCursor(of: own.file).lastWrite
        try own.file.forEachEntry { (entry, record) throws(DatabaseError) in
            // A record without a key is the marker of a restore with a higher revision.
            guard !record.content.key.isEmpty else { return }
            try comparison.add(record.revision, MessagePrint(of: entry).checksum, key: [UInt8](record.content.key))
        }
        // Older releases remove a deletion at the compact revision; revision 1 is no write.
        if lastWrite > max(1, comparison.result.lastRevision) {
            try comparison.add(RecordRevision(main: lastWrite, sub: 0), nil, key: [])
        }
        for change in tail {
            for (sub, event) in zip(Int64(0)..., change.events) {
                try comparison.add(
                    RecordRevision(main: change.revision, sub: sub), MessagePrint(of: event).checksum,
                    key: event.keyValue.key,
                    isAcknowledged: isTailAcknowledged)
            }
        }
        try comparison.lookUpHiddenKeys(in: other.file)
        return comparison.result
    }

    /// The same for the last records of a history whose database is elsewhere; the result names no keys.
    package static func writes(of prints: [WritePrint], missingIn other: DatabaseFile) throws(DatabaseError)
        -> UnsharedWrites
    {
        var comparison: HistoryComparison = HistoryComparison(other: try HistoryCursor(of: other))
        for print in prints {
            try comparison.add(RecordRevision(main: print.revision, sub: print.sub), print.checksum, key: [])
        }
        return comparison.result
    }

    /// The revision of the last write in a database, which is lower than its own after a raise.
    package static func lastWrite(in file: DatabaseFile) throws(DatabaseError) -> Int64 {
        try HistoryCursor(of: file).lastWrite
    }

    private mutating func add(
        _ revision: RecordRevision, _ checksum: UInt32?, key: @autoclosure () -> [UInt8], isAcknowledged: Bool = true
    ) throws(DatabaseError) {
        let answer: HistoryCursor.Answer = try other.answer(revision, checksum: checksum)
        result.lastRevision = revision.main
        if answer == .has {
            result.unverified = 0
            isForked = false
            hidden.removeAll(keepingCapacity: true)
            if result.count == 0 { result.sharedRevision = revision.main }
        } else if isForked || answer == .lacks && isAcknowledged {
            isForked = true
            if lastCounted != revision.main { result.count += 1 }
            lastCounted = revision.main
            result.sharedRevision = min(result.sharedRevision, revision.main - 1)
            result.note(key: key())
        } else if revision.main != result.sharedRevision {
            if lastUnverified != revision.main { result.unverified += 1 }
            lastUnverified = revision.main
            guard isAcknowledged else { return }
            if hidden.count == 2 * Self.mostHidden { hidden.removeFirst(Self.mostHidden) }
            hidden.append((revision.main, key()))
        }
    }

    /// A compaction removes older records of a key first, so one that is left disproves a later write of that key.
    private mutating func lookUpHiddenKeys(in file: DatabaseFile) throws(DatabaseError) {
        guard !hidden.isEmpty else { return }
        let wanted: Set<[UInt8]> = Set(hidden.map(\.key).filter { !$0.isEmpty })
        var oldest: [[UInt8]: Int64] = [:]
        try file.forEachRecord { record in
            let key: [UInt8] = [UInt8](record.content.key)
            if wanted.contains(key), oldest[key] == nil { oldest[key] = record.revision.main }
        }
        guard let fork = hidden.first(where: { oldest[$0.key] ?? .max < $0.revision })?.revision else { return }
        let missing: [Write] = hidden.filter { $0.revision >= fork }
        let count: Int = Set(missing.map(\.revision)).count
        if result.count == 0 { for write in missing { result.note(key: write.key) } }
        result.count += count
        result.unverified -= count
    }
}
