import Glibc
import Model
import System

/// The ID and start time of a process.
///
/// Together they identify the process, even if its ID is reused later.
struct ProcessIdentity: Sendable, Hashable {
    var pid: Int32
    /// The start time in clock ticks since boot: field 22 of `/proc/PID/stat`.
    var startTicks: UInt64

    /// The running process with this ID; nil if there is none.
    ///
    /// A zombie does not count as running.
    static func current(_ pid: Int32) -> ProcessIdentity? { read(pid, countsEnded: false) }

    /// The child process with this ID, even if it has ended already.
    static func started(_ pid: Int32) -> ProcessIdentity? { read(pid, countsEnded: true) }

    private static func read(_ pid: Int32, countsEnded: Bool) -> ProcessIdentity? {
        // If the file cannot be read, the process has ended.
        guard let bytes = (try? LocalFiles.read("/proc/\(pid)/stat")) ?? nil else { return nil }
        let text = String(decoding: bytes, as: UTF8.self)
        // The name in parentheses can contain any character, so fields are counted from its end.
        guard let end = text.lastIndex(of: ")") else { return nil }
        let fields = text[text.index(after: end)...].split(separator: " ")
        guard fields.count > 19, let threads = Int(fields[17]), let ticks = UInt64(fields[19]) else { return nil }
        // If the first thread has ended but others still run, the process still holds its ports and locks.
        if !countsEnded, fields[0] == "Z" || fields[0] == "X", threads <= 1 { return nil }
        return ProcessIdentity(pid: pid, startTicks: ticks)
    }

    /// Whether the process has ended with all its threads; false if `/proc` cannot be read, as without a free descriptor.
    var hasEnded: Bool {
        if let present = Self.started(pid) {
            return present != self || Self.current(pid) == nil && Self.started(pid) != nil
        }
        return kill(pid, 0) != 0 && errno == ESRCH
    }

    var startedAt: Timestamp {
        var uptime = timespec()
        clock_gettime(CLOCK_BOOTTIME, &uptime)
        let ticksPerSecond = max(1, Int(sysconf(Int32(_SC_CLK_TCK))))
        let sinceBoot = Duration.milliseconds(Int(startTicks) * 1_000 / ticksPerSecond)
        let bootedFor = Duration.seconds(uptime.tv_sec) + .nanoseconds(uptime.tv_nsec)
        return Timestamp.now + (sinceBoot - bootedFor)
    }

    /// The command line, beginning with the program; empty if the process has ended.
    var commandLine: [String] {
        guard let bytes = (try? LocalFiles.read("/proc/\(pid)/cmdline")) ?? nil else { return [] }
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast()
            .map { String(decoding: $0, as: UTF8.self) }
    }
}
