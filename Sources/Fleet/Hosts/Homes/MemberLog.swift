import Glibc
import Synchronization
import System
import Threads

/// The log file of one member or gateway.
///
/// It is rotated before a start and while its process runs, and read after an exit.
struct MemberLog {
    let path: String

    /// The size in bytes above which the log is rotated.
    static let limit = 16 << 20
    /// The number of old log files to keep.
    static let kept = 3
    /// The number of bytes at the end of the log that are searched for the reason of an exit.
    static let window = 128 << 10
    /// How often the logs of running processes are measured.
    static let interval: Duration = .seconds(5)
    /// Lets a start wait for a rotation that began while the former process ran.
    private static let turn: Mutex<Void> = Mutex(())

    /// Rotates the logs of running processes until the task is cancelled.
    static func keepRotating(_ running: @Sendable () async -> [String]) async {
        while (try? await Task.sleep(for: interval)) != nil {
            let paths: [String] = await running()
            guard !paths.isEmpty else { continue }
            _ = try? await BlockingTask.run {
                // After an error, the next round tries again.
                for path in paths { try? MemberLog(path: path).rotateInPlace() }
            }
        }
    }

    /// Renames a large log to `.1`, the previous `.1` to `.2`, and so on.
    ///
    /// The oldest file is overwritten.
    func rotate(limit: Int = limit) throws(NodeError) {
        guard size > limit else { return }
        try Self.turn.withLock { (_) throws(NodeError) in
            guard size > limit else { return }
            try shiftOldFiles(besides: size)
            try LocalFiles.move(path, to: "\(path).1")
        }
    }

    /// Moves the lines of a large log to `.1` while a process appends to it.
    ///
    /// etcd never opens its output again, so the file must stay. ext4 and XFS remove its copied start and lose nothing.
    /// Elsewhere the file is emptied, which loses a line that arrives between the last read and that call.
    func rotateInPlace(limit: Int = limit) throws(NodeError) {
        try Self.turn.withLock { (_) throws(NodeError) in
            let total: Int = size
            guard total > limit else { return }
            let log: Int32 = try LocalFiles.open(path, O_RDWR | O_NOFOLLOW)
            defer { close(log) }
            // The window stays for the reason of an exit. It is a multiple of every usual size of a block.
            let end: Int = max(0, total / Self.window - 1) * Self.window
            // An earlier release may have left gigabytes.
            let start: Int = max(0, end - Self.kept * limit)
            try shiftOldFiles(besides: total - start)
            try copy(start..<end, of: log)
            if LocalFiles.removeStart(end, of: log) { return }
            try copy(end..<max(total, size) + limit, of: log)
            guard ftruncate(log, 0) == 0 else { throw NodeError.failed("ftruncate", path) }
        }
    }

    /// Frees the name `.1` for a file of this size, and removes the old files that are too many or too large with it.
    private func shiftOldFiles(besides newest: Int) throws(NodeError) {
        var total: Int = newest
        for number in 1...Self.kept {
            total += LocalFiles.size("\(path).\(number)") ?? 0
            if number == Self.kept || total > (Self.kept + 1) * Self.limit { unlink("\(path).\(number)") }
        }
        for number in (1..<Self.kept).reversed() {
            let old: String = "\(path).\(number)"
            guard Glibc.rename(old, "\(path).\(number + 1)") == 0 || errno == ENOENT else {
                throw NodeError.failed("rename", old)
            }
        }
    }

    /// Appends bytes of the open log to `.1`; on a full disk they are dropped, because the data needs their space.
    private func copy(_ range: Range<Int>, of log: Int32) throws(NodeError) {
        var position: Int = range.lowerBound
        while position < range.upperBound {
            lseek(log, off_t(position), SEEK_SET)
            let bytes: [UInt8] = try LocalFiles.read(log, path, upTo: min(1 << 20, range.upperBound - position))
            if bytes.isEmpty { return }
            do throws(NodeError) {
                try LocalFiles.append(bytes, to: "\(path).1")
            } catch {
                if error.isFullDisk { return }
                throw error
            }
            position += bytes.count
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
        var start: Int = max(0, current - limit)
        if let position {
            if before.count == limit { return MemberLogPart(bytes: before, end: position + limit) }
            // A rotation in place leaves the last lines in the log, and the reader may have some of them.
            let known: Int = position - (LocalFiles.size(former) ?? 0)
            start = (0...current).contains(known) ? known : 0
        }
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
