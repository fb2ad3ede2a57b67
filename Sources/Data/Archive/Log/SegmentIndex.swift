import Model

/// The segments of one change log as a listing shows them, in order.
///
/// A locked log has more than 100,000, so an entry has no text and takes 40 bytes.
package struct SegmentIndex: Sendable, Equatable, RandomAccessCollection {
    package typealias Element = (name: LogSegmentName, object: StoredObject)

    private struct Entry: Equatable {
        let name: LogSegmentName
        let modified: Timestamp
        let byteCount: Int
        /// The place of its suffix in `suffixes`.
        let form: Int32
        let isMerged: Bool
        let isArchived: Bool
        let isEncrypted: Bool

        /// Of the segments with a revision, the one with the lowest rank is read.
        ///
        /// Only an encrypted segment is authenticated. A merged segment has all that its parts have. Any other long segment beside shorter ones was recorded again from
        /// etcd's history, and lacks their times and leases.
        var rank: (Int, Int64) { (isEncrypted ? 0 : 1, isMerged ? -name.through : name.through - name.after) }
    }

    private var directory: [String] = []
    private var suffixes: [String] = []
    private var entries: [Entry] = []

    package init() {}

    /// Adds an object of the log's directory; `sort` must follow the last one.
    mutating func add(_ name: LogSegmentName, _ object: StoredObject) {
        if entries.isEmpty { directory = Array(object.key.directory) }
        let suffix: String = String(
            decoding: (object.key.components.last ?? "").utf8.dropFirst(LogSegmentName.length), as: UTF8.self)
        let form: Int = suffixes.firstIndex(of: suffix) ?? suffixes.count
        if form == suffixes.count { suffixes.append(suffix) }
        entries.append(
            Entry(
                name: name, modified: object.modified, byteCount: object.byteCount, form: Int32(form),
                isMerged: suffix.hasPrefix(StoredSegment.mergedMark), isArchived: object.isArchived,
                isEncrypted: ObjectSealer.isSealed(object.key)))
    }

    mutating func sort() {
        entries.sort { [suffixes] left, right in
            guard left.name == right.name else { return left.name < right.name }
            guard left.isEncrypted == right.isEncrypted else { return left.isEncrypted }
            return suffixes[Int(left.form)] < suffixes[Int(right.form)]
        }
    }

    mutating func remove(where isUnwanted: (Element) -> Bool) {
        entries = indices.filter { !isUnwanted(self[$0]) }.map { entries[$0] }
    }

    package var startIndex: Int { 0 }
    package var endIndex: Int { entries.count }

    /// One form of a segment.
    package subscript(position: Int) -> Element {
        let entry: Entry = entries[position]
        let key: ObjectKey = ObjectKey(directory: directory, name: entry.name.description + suffixes[Int(entry.form)])
        var object: StoredObject = StoredObject(key: key, byteCount: entry.byteCount, modified: entry.modified)
        object.isArchived = entry.isArchived
        return (entry.name, object)
    }

    /// The object from which a segment is read; nil if there is none.
    package func object(of name: LogSegmentName) -> StoredObject? {
        var (low, high): (Int, Int) = (0, entries.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if entries[middle].name < name { low = middle + 1 } else { high = middle }
        }
        return low < entries.count && entries[low].name == name ? self[low].object : nil
    }

    /// The objects that have all revisions of a segment.
    func containing(_ name: LogSegmentName) -> [Element] {
        indices.filter { entries[$0].name.contains(name) }.map { self[$0] }
    }

    /// Each segment once.
    package var names: [LogSegmentName] {
        var names: [LogSegmentName] = []
        names.reserveCapacity(entries.count)
        for entry in entries where entry.name != names.last { names.append(entry.name) }
        return names
    }

    /// The highest revision; nil without a segment.
    package var end: Int64? { entries.lazy.map(\.name.through).max() }

    /// The revisions of the encrypted objects.
    var encrypted: [LogSegmentName] { entries.filter(\.isEncrypted).map(\.name) }

    /// The unencrypted objects.
    var unencrypted: [Element] { indices.filter { !entries[$0].isEncrypted }.map { self[$0] } }

    /// The last segment up to a revision that the storage has got by a time.
    func last(storedBy time: Timestamp, upTo revision: Int64) -> LogSegmentName? {
        entries.last { $0.modified <= time && $0.name.through <= revision }?.name
    }

    /// The segment from which a revision is read; nil if none has it.
    package func holder(of revision: Int64) -> LogSegmentName? { chain(from: revision - 1, towards: revision).first }

    /// The segments to read, in order, to get from one revision to another; nil if there is a gap.
    ///
    /// They may overlap.
    package func chain(from start: Int64, through end: Int64) -> [LogSegmentName]? {
        let chain: [LogSegmentName] = chain(from: start, towards: end)
        return chain.last?.through ?? start >= end ? chain : nil
    }

    private func chain(from start: Int64, towards end: Int64) -> [LogSegmentName] {
        var (chain, open): ([LogSegmentName], [Entry]) = ([], [])
        var (reached, position): (Int64, Int) = (start, 0)
        while reached < end {
            while position < entries.count, entries[position].name.after <= reached {
                if entries[position].name.through > reached { open.append(entries[position]) }
                position += 1
            }
            guard let next = open.min(by: { $0.rank < $1.rank })?.name else { break }
            chain.append(next)
            reached = next.through
            open.removeAll { $0.name.through <= next.through }
        }
        return chain
    }

    /// For each segment that overlaps others, the revision up to which no restore from these backups uses its changes.
    ///
    /// A hole can be filled and a backup can return, so a segment does not repeat others only because none leads to it.
    package func repetitions(behind backups: [Int64]) -> [LogSegmentName: Int64] {
        var unused: [LogSegmentName: Int64] = [:]
        var farthest: LogSegmentName?
        var starts: [Int64] = backups + [entries.first(where: \.isMerged)?.name.after].compactMap(\.self)
        let oldest: Int64 = starts.min() ?? .max
        for name in names {
            if name.after > Swift.max(oldest, farthest?.through ?? 0) { starts.append(name.after) }
            if let other = farthest, name.after < other.through {
                (unused[name], unused[other]) = (name.through, other.through)
            }
            if name.through > farthest?.through ?? 0 { farthest = name }
        }
        guard !unused.isEmpty else { return [:] }
        starts.sort()
        for (start, end) in zip(starts, starts.dropFirst() + [Int64.max]) {
            var reached: Int64 = start
            for name in chain(from: start, towards: end) {
                unused[name] = unused[name].map { Swift.min($0, reached) }
                reached = name.through
            }
        }
        return unused.filter { $0.value > $0.key.after }
    }
}
