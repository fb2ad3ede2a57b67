import Glibc

/// The requests in a member's write-ahead log that a database does not have yet.
///
/// Entries that the member did not know to be committed count too: its leader may have acknowledged them.
package struct LogTail: Sendable, Equatable {
    /// Whether records are unreadable or missing, so that the log may have had further requests.
    package private(set) var isDamaged: Bool = false
    /// The raft index of the last entry.
    package private(set) var index: UInt64 = 0
    /// The raft term of the last entry.
    package private(set) var term: UInt64 = 0
    /// The request of each entry after the database's last one; empty for one that changes no data.
    private var entries: [[UInt8]] = []
    private var applied: UInt64
    /// The last index that the member knew to be committed, as far as the log is whole.
    private var committed: UInt64 = 0
    /// How many entries are kept; nil for all after the database's last one.
    private var window: Int?

    /// The field of `InternalRaftRequest` for alarms, which decide whether later writes succeed.
    private static let alarm: Int = 10

    /// Reads the entries after the raft index of a database; the files are given in order.
    package init(files: [String], after applied: UInt64) {
        self.applied = applied
        guard applied < .max / 2, let next = WriteAheadLog.place(ofEntry: applied + 1, among: files) else {
            isDamaged = true
            return
        }
        // A file that etcd has just begun has no entry, and so no term.
        let first: Int = WriteAheadLog.place(ofEntry: applied, among: files) ?? next
        index = max(1, WriteAheadLog.firstIndex(of: files[first])) - 1
        read(files[first...])
    }

    /// Reads the last entries of a log whose database is lost.
    package init(files: [String], last count: Int) {
        applied = 0
        window = count
        read(files.suffix(2))
    }

    private mutating func read(_ files: ArraySlice<String>) {
        for file in files {
            guard let bytes = try? WriteAheadLog.content(of: file) else {
                isDamaged = true
                continue
            }
            bytes.withUnsafeBytes { take($0) }
        }
        if index != applied + UInt64(entries.count) { isDamaged = true }
    }

    /// The requests that change keys, leases, users or alarms, as etcd has encoded them.
    package var requests: [[UInt8]] { entries.filter { !$0.isEmpty } }

    /// The most revisions that the requests can add; those for users, compactions and new leases add none.
    package var writes: Int { entries.count { LoggedRequest($0).mayWrite } }

    /// The number of requests that may change keys, leases, users or the compact revision.
    package var changes: Int { requests.count { $0.withUnsafeBytes(Self.kind) != Self.alarm } }

    /// The tail without the entries that a later leader may have replaced in a damaged part of the log.
    package var reliable: LogTail {
        guard isDamaged else { return self }
        var part: LogTail = self
        part.entries = Array(entries.prefix(Int(max(committed, applied) - applied)))
        return part
    }

    private mutating func take(_ file: UnsafeRawBufferPointer) {
        var (sum, isTorn): (CRC32C, Bool) = (CRC32C(), false)
        let end: Int = LogRecord.forEach(in: file) { record in
            // A crash tears only the last record, for which no client has got an answer.
            if isTorn { isDamaged = true }
            sum.update(record.data)
            isTorn = record.type != LogRecord.start && sum.value != record.checksum
            sum = CRC32C(continuing: record.checksum)
            if !isTorn { take(record) }
            return true
        }
        guard end + 8 <= file.count, let start = file.baseAddress else { return }
        let size: Int = Int(
            UInt64(littleEndian: file.loadUnaligned(fromByteOffset: end, as: UInt64.self)) & 0x00ff_ffff_ffff_ffff)
        let rest: Int = end + 8 + (size > 16 << 20 ? 0 : size)
        // etcd fills a file with zeros in advance, so a hole looks like the end.
        if rest < file.count, file[rest] != 0 || memcmp(start + rest, start + rest + 1, file.count - rest - 1) != 0 {
            isDamaged = true
        }
    }

    private mutating func take(_ record: LogRecord) {
        let numbers: [UInt64] = record.numbers(3)
        if record.type == LogRecord.state, !isDamaged, numbers[2] <= applied + UInt64(entries.count) {
            committed = numbers[2]
        }
        // A snapshot that a later leader has sent replaces all entries, also those with a higher index.
        if record.type == LogRecord.snapshot, numbers[0] > index || term > 0 && numbers[1] > term {
            if window == nil {
                if numbers[0] <= applied { entries.removeAll() } else { isDamaged = true }
            }
            index = numbers[0]
            term = numbers[1]
        }
        guard record.type == LogRecord.entry else { return }
        (term, index) = (numbers[1], numbers[2])
        if let window { slide(keeping: window) }
        // An entry of a later leader replaces that with the same index, and all after it.
        guard index > applied else { return entries.removeAll() }
        guard index - applied <= UInt64(entries.count + 1) else { return }
        entries.removeLast(entries.count + 1 - Int(index - applied))
        entries.append(numbers[0] == 0 ? Self.request(in: record) : [])
    }

    /// Makes room for the entry with the present index; the window begins again after a gap.
    private mutating func slide(keeping window: Int) {
        if index <= applied || index - applied > UInt64(entries.count + 1) {
            entries.removeAll()
            applied = max(1, index) - 1
        } else if entries.count >= window, index - applied > 1 {
            entries.removeFirst()
            applied += 1
        }
    }

    private static func request(in entry: LogRecord) -> [UInt8] {
        guard let request = entry.payload else { return [] }
        // From put to alarm, and the calls for users and roles; 1012 is a login, and 1013 is AuthStatus.
        let kind: Int = kind(of: request)
        let changesUsers: Bool = (1000..<1300).contains(kind) && ![1012, 1013].contains(kind)
        return (4...alarm).contains(kind) || changesUsers ? Array(request) : []
    }

    /// The first field of a request besides its ID and its header; that of a request of the v2 API is 2.
    private static func kind(of request: UnsafeRawBufferPointer) -> Int {
        var reader: ProtobufReader = ProtobufReader(request)
        while let field = try? reader.next(), (try? reader.skip(field)) != nil {
            if field.number != 1, field.number != 100 { return field.number }
        }
        return 0
    }
}
