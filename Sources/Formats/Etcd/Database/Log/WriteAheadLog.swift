import Glibc
public import Model
import System

/// The end of the write-ahead log of a stopped member.
///
/// It shows how far the member is ahead of its database, which etcd writes later.
public struct WriteAheadLog: Sendable, Equatable {
    /// The raft index of the last entry.
    public private(set) var index: UInt64 = 0
    /// The raft term of the last entry.
    public private(set) var term: UInt64 = 0
    /// The raft index up to which the member knew that a majority has the entries.
    public private(set) var committed: UInt64 = 0

    private var currentTerm: UInt64 = 0
    private var vote: UInt64 = 0
    /// The last file, the position after its last record, and the checksum up to there.
    private var path = ""
    private var end = 0
    private var checksum: UInt32 = 0
    /// Whether nothing follows the last record.
    private var isWhole = false

    /// Reads the files of a log, which are given in order, from the last one back to the last entry.
    ///
    /// - Throws: `DatabaseError` if no entry can be read.
    public init(files: [String]) throws(DatabaseError) {
        for file in files.reversed() where index == 0 {
            let bytes = try Self.content(of: file)
            let isLast = path.isEmpty
            let found = bytes.withUnsafeBytes { take($0, isLast: isLast) }
            if isLast { (path, end, isWhole) = (file, found.end, found.isWhole) }
        }
        guard index > 0 else {
            throw DatabaseError(.damaged, path: path, "the write-ahead log contains no entry")
        }
    }

    /// The number of bytes at the start of a log file that are whole records with the right checksums.
    package static func validLength(of path: String) throws(DatabaseError) -> Int {
        try content(of: path).withUnsafeBytes { file in
            var (sum, valid): (CRC32C, Int) = (CRC32C(), 0)
            _ = LogRecord.forEach(in: file) { record in
                if record.type == LogRecord.start { sum = CRC32C(continuing: record.checksum) }
                sum.update(record.data)
                guard sum.value == record.checksum else { return false }
                valid += 1
                return true
            }
            guard valid > 0 else { return 0 }
            return LogRecord.forEach(in: file) { _ in
                valid -= 1
                return valid > 0
            }
        }
    }

    /// Marks all entries as committed, so that `etcd --force-new-cluster` keeps them.
    ///
    /// A follower learns only with the next message of its leader that a majority has an entry. So its last entries may
    /// have been acknowledged to clients, and a new leader would keep them. etcd itself discards them. A log that does
    /// not end with a whole record stays unchanged.
    ///
    /// - Throws: `DatabaseError` if the file cannot be written.
    public mutating func commitAll() throws(DatabaseError) {
        guard committed < index, isWhole else { return }
        try commit(through: index, after: nil)
    }

    /// Adds a committed entry that gives a learner a vote; `index` and `term` stay those of the cluster's last entry.
    ///
    /// `etcd --force-new-cluster` removes all other members, and panics if no voting one is left. A log that does not end
    /// with a whole record stays unchanged.
    ///
    /// - Throws: `DatabaseError` if the file cannot be written.
    public mutating func promote(_ member: MemberID) throws(DatabaseError) {
        guard isWhole else { return }
        var entry = ProtobufWriter()  // `raftpb.Entry` of the type ConfChange
        entry.uint64(1, 1)
        entry.uint64(2, max(currentTerm, term))
        entry.uint64(3, index + 1)
        entry.message(4) { change in  // `raftpb.ConfChange` of the type AddNode
            change.uint64(1, 0, isRequired: true)
            change.uint64(2, 0, isRequired: true)
            change.uint64(3, member.rawValue)
            change.string(4, #"{"id":\#(member.rawValue),"isPromote":true}"#)
        }
        try commit(through: index + 1, after: entry.bytes)
    }

    private mutating func commit(through index: UInt64, after entry: [UInt8]?) throws(DatabaseError) {
        var state = ProtobufWriter()  // `raftpb.HardState`
        state.uint64(1, max(currentTerm, term), isRequired: true)
        state.uint64(2, vote, isRequired: true)
        state.uint64(3, index, isRequired: true)
        var sum = CRC32C(continuing: checksum)
        var frame = entry.map { LogRecord.frame(LogRecord.entry, $0, &sum) } ?? []
        frame += LogRecord.frame(LogRecord.state, state.bytes, &sum)
        let descriptor = LinkGuard.open(path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path: path, doing: "opening the file", errno: errno) }
        defer { close(descriptor) }
        guard pwrite(descriptor, frame, frame.count, off_t(end)) == frame.count else {
            throw .unreadable(path: path, doing: "writing the file", errno: errno)
        }
        (committed, checksum, end) = (index, sum.value, end + frame.count)
    }

    /// Takes the last entry, and the state of the last file that has one.
    private mutating func take(_ file: UnsafeRawBufferPointer, isLast: Bool) -> (end: Int, isWhole: Bool) {
        var (entry, snapshot) = ([UInt64](repeating: 0, count: 3), [UInt64](repeating: 0, count: 2))
        var state: [UInt64]?
        var sum: UInt32 = 0
        let end = LogRecord.forEach(in: file) { record in
            sum = record.checksum
            switch record.type {
            case LogRecord.entry: entry = record.numbers(3)  // Type, term and index.
            case LogRecord.state: state = record.numbers(3)
            case LogRecord.snapshot: snapshot = record.numbers(2)
            default: break
            }
            return true
        }
        // A member that received a snapshot may have no entry after it.
        (term, index) = entry[2] >= snapshot[0] ? (entry[1], entry[2]) : (snapshot[1], snapshot[0])
        if let state, committed == 0 { (currentTerm, vote, committed) = (state[0], state[1], state[2]) }
        if isLast { checksum = sum }
        return (end, file[min(end, file.count)...].prefix(8).allSatisfy { $0 == 0 })
    }

    /// The raft index with which a file begins; its name has the number of the file and that index.
    static func firstIndex(of file: String) -> UInt64 {
        UInt64(file.dropLast(".wal".count).suffix(16), radix: 16) ?? .max
    }

    /// Which of the files of a log has the entry with a raft index; nil if all begin later.
    static func place(ofEntry index: UInt64, among files: [String]) -> Int? {
        files.lastIndex { firstIndex(of: $0) <= index }
    }

    static func content(of path: String) throws(DatabaseError) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path: path, doing: "opening the file", errno: errno) }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else {
            throw .unreadable(path: path, doing: "reading the size", errno: errno)
        }
        do { return try File.read(descriptor, path, range: 0..<Int(status.st_size)) } catch {
            throw .unreadable(path: path, doing: "reading the file", errno: error.code)
        }
    }
}
