import Glibc
import System

/// The log file of one member.
///
/// It is rotated before a start, and read after an exit.
struct MemberLog {
    let path: String

    /// The size in bytes above which the log is rotated.
    static let limit = 16 << 20
    /// The number of old log files to keep.
    static let kept = 3
    /// The number of bytes at the end of the log that are searched for the reason of an exit.
    static let window = 128 << 10

    /// Renames a large log to `.1`, the previous `.1` to `.2`, and so on.
    ///
    /// The oldest file is overwritten.
    func rotate(limit: Int = limit) throws(NodeError) {
        guard size > limit else { return }
        for number in stride(from: Self.kept - 1, through: 0, by: -1) {
            let old = number == 0 ? path : "\(path).\(number)"
            guard Glibc.rename(old, "\(path).\(number + 1)") == 0 || errno == ENOENT else {
                throw NodeError.failed("rename", old)
            }
        }
    }

    /// The size in bytes; 0 if the file does not exist.
    var size: Int { LocalFiles.size(path) ?? 0 }

    /// The bytes after a position, or the last ones without a position, also from the log before.
    ///
    /// A position behind the end belongs to a log that was rotated since. Its rest comes first, and then the new log.
    func part(from position: Int?, limit: Int) throws(NodeError) -> MemberLogPart {
        let (current, former) = (size, "\(path).1")
        if let position, position <= current {
            let bytes = try LocalFiles.read(path, from: position, upTo: limit) ?? []
            return MemberLogPart(bytes: bytes, end: position + bytes.count)
        }
        let missing = position == nil ? limit - current : limit
        var before: [UInt8] = []
        if missing > 0 {
            let start = position ?? max(0, (LocalFiles.size(former) ?? 0) - missing)
            before = try LocalFiles.read(former, from: start, upTo: missing) ?? []
        }
        let start = position == nil ? max(0, current - limit) : 0
        let bytes = try LocalFiles.read(path, from: start, upTo: limit - before.count) ?? []
        return MemberLogPart(bytes: before + bytes, end: start + bytes.count)
    }

    /// The last lines that were written after the log had the size `offset`.
    func lines(since offset: Int) -> [Substring] {
        let current = size
        // A log smaller than `offset` was rotated or truncated, so all its lines are new.
        let start = max(offset <= current ? offset : 0, current - Self.window)
        // Without a readable log the reason of the exit stays unknown.
        let bytes = (try? LocalFiles.read(path, from: start)) ?? nil
        return String(decoding: bytes ?? [], as: UTF8.self).split(whereSeparator: \.isNewline)
    }
}
