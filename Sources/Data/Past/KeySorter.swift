import Archive
import Etcd

/// Sorts events by their keys in one pass, because backups and the log are ordered by revision.
///
/// It is an external merge sort that joins the events of each key. Its memory is at most three times the budget. Its
/// scratch files grow with the number of keys, and not with the number of their versions.
struct KeySorter {
    /// What the table is for.
    enum Purpose {
        /// The events begin with the first revision, and the table has the keys that exist after the last one.
        case state
        /// The table also has the deleted keys.
        case changes
    }

    /// The number of sorted parts at which some are merged.
    private static let mostParts: Int = 16

    private let purpose: Purpose
    private let budget: Int
    private let scratch: PastReader.Scratch
    /// The rows of the latest events in their order, and where each begins.
    private var rows: [UInt8] = []
    private var offsets: [Int] = []
    /// The sorted earlier events, oldest first.
    private var parts: [PastTable] = []
    private var failure: (any Error)?

    init(for purpose: Purpose, budget: Int, scratch: PastReader.Scratch) {
        (self.purpose, self.budget, self.scratch) = (purpose, budget, scratch)
    }

    /// Takes the next event; ``finish()`` reports an error.
    mutating func add(_ event: PastEvent, keepsValue: Bool) {
        guard failure == nil else { return }
        let value: UnsafeRawBufferPointer = keepsValue ? event.value : UnsafeRawBufferPointer(start: nil, count: 0)
        let row: PastRow = PastRow(key: event.key, value: value, trace: KeyTrace(event))
        if rows.count + row.byteCount > budget, !rows.isEmpty {
            do {
                try endPart()
            } catch {
                failure = error
            }
        }
        // Pages that are never written cost no memory, but an array that grows is copied.
        if rows.isEmpty { rows.reserveCapacity(budget) }
        offsets.append(rows.count)
        row.append(to: &rows)
    }

    /// The table of all events.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`, and the error of a disk without room.
    mutating func finish() throws -> PastTable {
        if let failure { throw failure }
        try endPart()
        (rows, offsets) = ([], [])
        if parts.count > 1 { try merge(from: 0) }
        return parts.popLast() ?? PastTable()
    }

    private mutating func endPart() throws {
        var writer: PastTable.Writer = writer(after: parts.count)
        let keepsDeleted: Bool = keepsDeleted(after: parts.count)
        var order: [Int] = offsets
        try rows.withUnsafeBytes { rows in
            // The sort is stable, so the events of a key stay in their order.
            order.sort { PastRow(in: rows, at: $0).key.compare(PastRow(in: rows, at: $1).key) < 0 }
            var earlier: KeyTrace?
            for index in order.indices {
                var row: PastRow = PastRow(in: rows, at: order[index])
                row.trace = row.trace.following(earlier.take())
                if index + 1 < order.count, PastRow(in: rows, at: order[index + 1]).key.compare(row.key) == 0 {
                    earlier = row.trace
                } else if row.trace.exists || keepsDeleted {
                    try writer.add(row)
                }
            }
        }
        parts.append(try writer.finish())
        rows.removeAll(keepingCapacity: true)
        offsets.removeAll(keepingCapacity: true)
        guard parts.count >= Self.mostParts else { return }
        // A part is merged only with at least as many later bytes, so each byte is copied a few times.
        let first: Int? = parts.indices.dropLast().first { index in
            parts[index].byteCount <= parts[(index + 1)...].reduce(0) { $0 + $1.byteCount }
        }
        try merge(from: first ?? parts.count - 2)
    }

    /// Replaces the last parts by one.
    private mutating func merge(from first: Int) throws {
        var cursors: [PastTable.Cursor] = try parts[first...].map { try PastTable.Cursor($0) }
        var writer: PastTable.Writer = writer(after: first)
        var least: [Int] = []
        while true {
            try Task.checkCancellation()
            // The cursors at the first key, oldest first.
            least.removeAll(keepingCapacity: true)
            for index in cursors.indices where !cursors[index].isAtEnd {
                let order: Int = least.first.flatMap { cursors[index].order(to: cursors[$0]) } ?? 0
                if order < 0 { least.removeAll(keepingCapacity: true) }
                if order <= 0 { least.append(index) }
            }
            guard let newest = least.last else { break }
            var earlier: KeyTrace?
            for index in least.dropLast() { earlier = cursors[index].withRow { $0.trace }?.following(earlier) }
            try cursors[newest].withRow { row in
                var row: PastRow = row
                row.trace = row.trace.following(earlier)
                if row.trace.exists || keepsDeleted(after: first) { try writer.add(row) }
            }
            for index in least { try cursors[index].advance() }
        }
        parts.replaceSubrange(first..., with: [try writer.finish()])
    }

    /// A writer of the part that follows a number of others.
    private func writer(after count: Int) -> PastTable.Writer {
        let free: Int = budget - parts.prefix(count).reduce(0) { $0 + $1.heldBytes }
        return PastTable.Writer(memory: free, blockSize: budget / 128, scratch: scratch)
    }

    /// A deletion must hide the key in earlier parts.
    private func keepsDeleted(after count: Int) -> Bool { purpose == .changes || count > 0 }
}

extension PastTable.Cursor {
    /// Compares the present keys of two cursors like `memcmp`; nil if one is at its end.
    fileprivate func order(to other: Self) -> Int? {
        withRow { own in other.withRow { own.key.compare($0.key) } } ?? nil
    }
}
