import Etcd
import Model

/// Remembers when each prefix was last read and watched; prefixes are those of the keyspace report.
///
/// Times are seconds since 1970. If a prefix is displaced, the record is complete only since its last use.
final class ReadRecord {
    private struct Row: NameTableRow {
        var read: Int64 = 0
        var watched: Int64 = 0
        var watchers: Int32 = 0
        var isWide: Bool = false

        var weight: Double { watchers > 0 ? 1e18 : Double(max(read, watched)) }
    }

    /// The longest time without a record that is no gap: clients may have read from the members meanwhile.
    static let longestBreak: Int64 = 600
    private static let longestPrefix: Int = 128

    private let table: NameTable<Row> = NameTable(capacity: 4096, ways: 16, nameBytes: longestPrefix)
    private let start: Int64
    /// The time from which on reads were recorded, also by earlier processes.
    private var first: Int64
    /// The last use of a prefix that was displaced.
    private var lost: Int64 = 0

    init(at second: Int64) { (start, first) = (second, second) }

    /// Notes a read; `length` is that of the prefix of its key.
    @inline(__always)
    func read(_ operation: KeyOperation, length: Int, at second: Int64) {
        guard !operation.isCountOnly else { return }
        // kube-apiserver lists the names of all objects every minute, and a failed update reads the present object.
        if operation.isKeysOnly || operation.isInFailureBranch, operation.key.isOfKubernetes { return }
        places(of: operation, length: length, at: second) { table.rows[$0.slot].read = second }
    }

    /// Notes a watch, which counts until `release`; a stream keeps each place once.
    func watch(_ operation: KeyOperation, length: Int, at second: Int64, held: inout [NamePlace]) {
        places(of: operation, length: length, at: second) { place in
            table.rows[place.slot].watched = second
            guard !held.contains(place) else { return }
            if held.count >= 256 { held.removeAll { table.row(at: $0) == nil } }
            guard held.count < 1024 else {
                // So many watches of one stream cannot be followed; their rows count as watched until they are displaced.
                table.rows[place.slot].watchers = max(table.rows[place.slot].watchers, .max / 2)
                return
            }
            held.append(place)
            table.rows[place.slot].watchers += 1
        }
    }

    func release(_ held: [NamePlace], at second: Int64) {
        for place in held {
            guard let row = table.row(at: place) else { continue }
            row.pointee.watchers = max(0, row.pointee.watchers - 1)
            row.pointee.watched = second
        }
    }

    /// Adds the record of an earlier process, or the reads of other instances.
    func add(_ other: TrafficReads, at second: Int64) {
        if let since = other.since, other.until.secondsSinceEpoch >= start - Self.longestBreak {
            first = min(first, since.secondsSinceEpoch)
        }
        for entry in other.prefixes {
            entry.prefix.bytes.withUnsafeBytes { name in
                let row = table.rows + place(name, isWide: entry.isWide, at: second).slot
                row.pointee.read = max(row.pointee.read, min(second, entry.read?.secondsSinceEpoch ?? 0))
                row.pointee.watched = max(row.pointee.watched, min(second, entry.watched?.secondsSinceEpoch ?? 0))
            }
        }
    }

    func report(at second: Int64) -> TrafficReads {
        func time(_ second: Int64) -> Timestamp? { second > 0 ? Timestamp(secondsSinceEpoch: second) : nil }
        var reads = TrafficReads()
        (reads.since, reads.until) = (time(max(first, lost)), Timestamp(secondsSinceEpoch: second))
        table.forEach { slot, row in
            var entry = PrefixReads()
            (entry.prefix, entry.isWide) = (EtcdKey(table.bytes(at: slot)), row.isWide)
            (entry.read, entry.watched) = (time(row.read), time(row.watchers > 0 ? second : row.watched))
            reads.prefixes.append(entry)
        }
        return reads
    }

    /// Visits the rows that together cover all keys of an operation.
    @inline(__always)
    private func places(of operation: KeyOperation, length: Int, at second: Int64, _ body: (NamePlace) -> Void) {
        let key = operation.key
        guard !operation.isSingleKey else { return body(place(key.first(length), isWide: false, at: second)) }
        let shared = key.first(Self.sharedLength(of: operation))
        let prefix = shared.first(shared.prefixLength(depth: nil))
        // Below a prefix with two names, only Kubernetes has longer prefixes.
        let isLast = prefix.dropFirst().count { $0 == UInt8(ascii: "/") } >= 2
        body(place(isLast ? prefix : shared, isWide: true, at: second))
        if !isLast, prefix.count < shared.count { body(place(prefix, isWide: false, at: second)) }
    }

    private func place(_ name: UnsafeRawBufferPointer, isWide: Bool, at second: Int64) -> NamePlace {
        let (kept, isWide) = (name.first(Self.longestPrefix), isWide || name.count > Self.longestPrefix)
        let place = table.place(kept.hash(with: isWide ? 1 : 0), name: kept) { old in
            lost = max(lost, old.watchers > 0 ? second : max(old.read, old.watched))
        }
        table.rows[place.slot].isWide = isWide
        return place
    }

    /// The number of bytes with which all keys of a range begin.
    private static func sharedLength(of range: KeyOperation) -> Int {
        guard !range.isOpenEnded else { return 0 }
        let (key, end) = (range.key, range.end)
        var length = 0
        while length < min(key.count, end.count), key[length] == end[length] { length += 1 }
        let endsPrefix = length == end.count - 1 && length < key.count && Int(end[length]) == Int(key[length]) + 1
        return endsPrefix ? length + 1 : length
    }
}

extension UnsafeRawBufferPointer {
    /// The first bytes.
    @inline(__always)
    fileprivate func first(_ length: Int) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: baseAddress, count: Swift.min(length, count))
    }

    fileprivate var isOfKubernetes: Bool { KubernetesKeyParts.registryLength(of: self) != nil }

    /// The length of the prefix with at most `depth` names; without a depth, of that in the keyspace report.
    @inline(__always)
    func prefixLength(depth: Int?) -> Int {
        guard let depth else { return KeyGrouping.kubernetes.prefixLengths(of: self).prefix }
        var (length, names) = (0, 0)
        for index in indices.dropFirst() where self[index] == UInt8(ascii: "/") {
            (length, names) = (index + 1, names + 1)
            if names == depth { break }
        }
        return length
    }

    /// A hash of the bytes and a number; it takes eight bytes in each step.
    @inline(__always)
    func hash(with number: Int) -> UInt64 {
        var (hash, offset) = (ByteHash(), 0)
        hash.add(UInt64(truncatingIfNeeded: number))
        while offset + 8 <= count {
            // The multiplication of the hash carries differences only upwards.
            let word = loadUnaligned(fromByteOffset: offset, as: UInt64.self) &* 0x9e37_79b9_7f4a_7c15
            hash.add(word ^ word >> 32)
            offset += 8
        }
        hash.add(UnsafeRawBufferPointer(rebasing: self[offset...]))
        return hash.value
    }
}
