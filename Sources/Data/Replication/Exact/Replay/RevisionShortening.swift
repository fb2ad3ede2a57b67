import Etcd

/// Shortens the operations of a revision, until they are no longer than the request that made it at the source.
///
/// A watch names every deleted key and every value, but the request may have named only a range, or kept a value
/// (`ignore_value`). The methods read the destination, which must be at the revision before.
struct RevisionShortening {
    /// Counts the keys of a range at the destination.
    typealias Count = (KeyRange) async throws -> Int64

    private struct Part {
        /// The positions of the events that the operation makes.
        let events: ClosedRange<Int>
        var operation: Transaction.Operation
    }

    /// How many deletions get shorter bounds, because each needs several reads.
    private static let mostShortened: Int = 1024

    private let events: EventList
    private let count: Count
    /// All events in the order of their keys, each with the position of its deletion; `Int.max` if the key is written.
    private let keys: [(event: Int, deletion: Int)]
    private var parts: [Part] = []

    var operations: [Transaction.Operation] { parts.map(\.operation) }

    /// Joins deletions that follow each other into as few ranges as possible.
    init(joining changes: RevisionChanges, count: @escaping Count) async throws {
        let events: EventList = changes.events
        let written: Set<[UInt8]> = Set(events.writes.lazy.map(\.keyValue.key))
        self.events = events
        self.count = count
        keys = events.indices.sorted { events.isKey(at: $0, before: $1) }.map {
            (event: $0, deletion: !written.isEmpty && written.contains(events[$0].keyValue.key) ? Int.max : $0)
        }
        var first: Int = 0
        while first < events.count {
            let end: Int = endOfRun(from: first)
            parts += try await join(first..<end)
            first = end
        }
    }

    /// Leaves out the values and leases that the keys already have.
    mutating func omitUnchanged(reading get: ([UInt8]) async throws -> KeyValue?) async throws {
        for index in parts.indices {
            let pair: KeyValue = events[parts[index].events.lowerBound].keyValue
            guard case .put(var put) = parts[index].operation, pair.version > 1, let former = try await get(pair.key)
            else { continue }
            if !pair.value.isEmpty, former.value == pair.value { put.value = .unchanged }
            if pair.lease != 0, former.lease == pair.lease { put.lease = .unchanged }
            parts[index].operation = .put(put)
        }
    }

    /// Gives the deletions with the longest keys the shortest bounds that add no key.
    mutating func shortenBounds() async throws {
        let lengths: [(index: Int, length: Int)] = parts.indices.compactMap { index in
            guard case .deleteRange(let request) = parts[index].operation else { return nil }
            return (index, Self.length(of: request.range))
        }
        for (index, length) in lengths.sorted(by: { $0.length > $1.length }).prefix(Self.mostShortened) {
            let range: KeyRange = try await shortestRange(of: parts[index].events)
            if Self.length(of: range) < length { parts[index].operation = .deleteRange(DeleteRangeRequest(range)) }
        }
    }

    /// The position after the deletions that follow one in the order of their keys, as those of a range do.
    private func endOfRun(from first: Int) -> Int {
        var end: Int = first + 1
        while end < events.count, isDeletion(first), isDeletion(end), events.isKey(at: end - 1, before: end) {
            end += 1
        }
        return end
    }

    private func isDeletion(_ position: Int) -> Bool { events.withView(at: position) { $0.kind == .delete } }

    private func join(_ run: Range<Int>) async throws -> [Part] {
        let final: Int = run.upperBound - 1
        if run.count > 1, try await isExact(range(of: run.lowerBound...final), through: final) {
            return [part(of: run.lowerBound...final)]
        }
        var joined: [Part] = []
        var rest: Range<Int> = run
        while let first = rest.first {
            let last: Int = try await Self.last(in: rest) { try await isExact(range(of: first...$0), through: $0) }
            joined.append(part(of: first...last))
            rest = (last + 1)..<run.upperBound
        }
        return joined
    }

    private func part(of positions: ClosedRange<Int>) -> Part {
        let operation: Transaction.Operation =
            positions.count == 1
            ? RevisionTransaction.operation(events[positions.lowerBound])
            : .deleteRange(DeleteRangeRequest(range(of: positions)))
        return Part(events: positions, operation: operation)
    }

    private func range(of positions: ClosedRange<Int>) -> KeyRange {
        .range(events[positions.lowerBound].keyValue.key, before: events[positions.upperBound].keyValue.key + [0])
    }

    private func shortestRange(of positions: ClosedRange<Int>) async throws -> KeyRange {
        let first: [UInt8] = events[positions.lowerBound].keyValue.key
        let last: [UInt8] = events[positions.upperBound].keyValue.key
        /// The range without so many bytes of its start and of its end; nil if it would have no end.
        func cut(_ ofStart: Int, _ ofEnd: Int) -> KeyRange? {
            let end: [UInt8]? = ofEnd == 0 ? last + [0] : KeyRange.prefix(Array(last.dropLast(ofEnd - 1))).upperBound
            return end.map { .range(Array(first.dropLast(ofStart)), before: $0) }
        }
        func isRight(_ range: KeyRange?) async throws -> Bool {
            guard let range else { return false }
            return try await isExact(range, through: positions.upperBound)
        }
        let ofStart: Int = try await Self.last(in: 0..<first.count) { try await isRight(cut($0, 0)) }
        let ofEnd: Int = try await Self.last(in: 0..<(last.count + 1)) { try await isRight(cut(ofStart, $0)) }
        return cut(ofStart, ofEnd) ?? range(of: positions)
    }

    /// Whether the events up to a position delete all keys of a range, and no event writes a key inside it.
    private func isExact(_ range: KeyRange, through position: Int) async throws -> Bool {
        let end: Int = range.upperBound.map(place(of:)) ?? keys.count
        let inside: ArraySlice<(event: Int, deletion: Int)> = keys[place(of: range.start)..<end]
        guard inside.allSatisfy({ $0.deletion <= position }) else { return false }
        return try await count(range) == inside.count
    }

    /// The number of keys before one.
    private func place(of key: [UInt8]) -> Int {
        var open: Range<Int> = keys.indices
        while !open.isEmpty {
            let middle: Int = open.lowerBound + open.count / 2
            let isBefore: Bool = events.withView(at: keys[middle].event) { event in
                key.withUnsafeBytes { event.keyValue.key.compare($0) < 0 }
            }
            open = isBefore ? (middle + 1)..<open.upperBound : open.lowerBound..<middle
        }
        return open.lowerBound
    }

    /// The bytes that the bounds of a range take in a request.
    private static func length(of range: KeyRange) -> Int {
        range.start.count + (range == .key(range.start) ? 0 : 2 + (range.upperBound?.count ?? 1))
    }

    /// The last number that passes a test; the first one counts as passed, and none passes after one that fails.
    ///
    /// The steps begin small, because etcd visits every key of a range that it counts.
    private static func last(in numbers: Range<Int>, _ passes: (Int) async throws -> Bool) async throws -> Int {
        var passed: Int = numbers.lowerBound
        var failed: Int = numbers.upperBound
        while failed - passed > 1 {
            let next: Int = passed + min(passed - numbers.lowerBound + 1, (failed - passed) / 2)
            if try await passes(next) { passed = next } else { failed = next }
        }
        return passed
    }
}
