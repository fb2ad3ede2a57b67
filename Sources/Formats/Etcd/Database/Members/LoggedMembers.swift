import Model

/// The members after the changes in a write-ahead log.
///
/// The log outlives a damaged database. Without the raft snapshot before it, the list can be incomplete, because etcd
/// removes the old files of its log.
package struct LoggedMembers: Sendable {
    package private(set) var members: [EtcdMember] = []
    /// Whether no entry is missing or damaged.
    private(set) var isComplete: Bool = true

    /// Reads the files of a log, which are given in order; an unreadable one adds nothing.
    package init(files: [String]) { self.init(files: files, after: nil, nil) }

    /// Continues a raft snapshot; the database shows which changes etcd has accepted.
    init(files: [String], after snapshot: RaftSnapshot?, _ database: StoredMembers?) {
        var scan: Scan = Scan(after: snapshot?.index ?? 0)
        for file in files[(WriteAheadLog.place(ofEntry: scan.last + 1, among: files) ?? 0)...] {
            guard let bytes = try? WriteAheadLog.content(of: file) else {
                scan.isWhole = false
                continue
            }
            bytes.withUnsafeBytes { scan.take($0) }
        }
        members = snapshot?.members ?? []
        for (index, change) in scan.changes {
            if let database, !change.shows(in: database.known) {
                guard index <= max(scan.committed, database.index) else { continue }
                // etcd rejects a learner too many after raft has committed it.
                if change.kind == .addition, index <= database.index { continue }
            }
            change.apply(to: &members)
        }
        isComplete = scan.isWhole && !files.isEmpty && !members.isEmpty && scan.last >= database?.index ?? 0
    }

    /// Collects the changes of members after a raft index.
    private struct Scan {
        private let base: UInt64
        /// The raft index of the last entry.
        private(set) var last: UInt64
        private(set) var committed: UInt64 = 0
        private(set) var changes: [(index: UInt64, change: MemberEntry)] = []
        var isWhole: Bool = true

        init(after base: UInt64) {
            self.base = min(base, .max / 2)
            last = self.base
        }

        mutating func take(_ file: UnsafeRawBufferPointer) {
            var before: UInt32 = 0
            _ = LogRecord.forEach(in: file) { record in
                var sum: CRC32C = CRC32C(continuing: before)
                sum.update(record.data)
                before = record.checksum
                // A missing entry shows as a gap, unless a crash has torn the last one.
                if sum.value == record.checksum { take(record) }
                return true
            }
        }

        private mutating func take(_ record: LogRecord) {
            let numbers: [UInt64] = record.numbers(3)
            if record.type == LogRecord.state { committed = numbers[2] }
            guard record.type == LogRecord.entry else { return }
            let index: UInt64 = numbers[2]
            if index > last, index - last > 1 { isWhole = false }
            // An entry of a later leader replaces that with the same index, and all after it.
            if index <= last { changes.removeAll { $0.index >= index } }
            last = max(index, base)
            if index > base, let change = MemberEntry(record, type: numbers[0]) { changes.append((index, change)) }
        }
    }
}
