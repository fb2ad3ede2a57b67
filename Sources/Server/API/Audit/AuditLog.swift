public import Model
import Synchronization
public import Telemetry

/// The audit log: one line of JSON for each logged request, in files that are rotated.
///
/// The line of a write is in the file before the response is sent. A full or blocked disk never blocks the service:
/// lines that cannot be written are counted, and the controller reports them.
///
/// Requests that are rejected unread (400, 413, 431, 503) have an address and a status, and no user. Of many failures
/// from one address some lines are left out, and the next line has their number. Failed TLS handshakes, connections
/// without a complete first line and those closed by a limit have no line.
public final class AuditLog: Sendable {
    /// The path and the limits of the log.
    public struct Options: Sendable {
        /// The path of the current file; older files have a number added to it.
        public var path: String
        /// The requests to log.
        public var level = AuditLevel.changes
        /// The size in bytes at which a new file is started.
        public var fileSize: Int64 = 64 << 20
        /// The largest number of files.
        public var fileCount = 8

        public init(path: String) {
            self.path = path
        }
    }

    /// The largest number of lines that wait for the disk.
    private static let queueLimit = 4_096
    /// The longest time that a response waits for its line to be written.
    private static let patience = Duration.seconds(2)
    /// The average number of refusals per second that are logged for one address.
    private static let refusalRate = 5
    private static let refusalBurst = 100

    /// How long after a failure its last line is written again, if no other line comes.
    private static let retryPause: Duration = .seconds(10)

    private struct Waiter {
        let number: UInt64
        let since: ContinuousClock.Instant
        let continuation: CheckedContinuation<Void, Never>
    }

    private struct State {
        var lines: [[UInt8]] = []
        var added: UInt64 = 0
        var isWriting = false
        var waiters: [Waiter] = []
        var problem: String?
        var lost = 0
        /// The last line that failed; its success ends the problem also on a controller that gets no requests.
        var retry: (line: [UInt8], time: ContinuousClock.Instant)?
        var omitted: [String: Int] = [:]
    }

    private let options: Options
    private let file: AuditFile
    private let state = Mutex(State())
    private let refusals = TokenBuckets(rate: refusalRate, burst: refusalBurst)
    private let written: Counter
    private let lost: Counter

    /// Opens a log.
    ///
    /// - Parameters:
    ///   - options: The path and the limits.
    ///   - metrics: The registry for the counters of written and lost lines.
    /// - Throws: ``CredentialsError/inaccessible(path:reason:)`` if the file cannot be written.
    public init(_ options: Options, metrics: MetricsRegistry) async throws(CredentialsError) {
        self.options = options
        if let slash = options.path.lastIndex(of: "/"), slash > options.path.startIndex {
            try CredentialFile.makeDirectory(String(options.path[..<slash]))
        }
        file = AuditFile(path: options.path, size: options.fileSize, count: options.fileCount)
        written = metrics.counter("lodestone_audit_lines_total", "Lines written to the audit log.")
        lost = metrics.counter(
            "lodestone_audit_lines_lost_total", "Lines of the audit log that could not be written.")
        if let problem = await file.open() { throw .inaccessible(path: options.path, reason: problem) }
    }

    /// The current problem of the log, as a finding of the controller.
    public var findings: [Finding] {
        let (problem, lost) = state.withLock { ($0.problem, $0.lost) }
        guard let problem else { return [] }
        return [
            Finding(
                .auditLogIncomplete, .critical,
                "the audit log \(options.path) cannot be written (\(problem)); lines lost so far: \(lost)",
                remedy: "free disk space, or correct the path and the permissions of the file")
        ]
    }

    /// Adds an entry.
    ///
    /// Returns when the line of a write is in the file, and at once for other requests.
    func add(_ entry: AuditEntry) async {
        guard entry.isWrite, !entry.isRefusal else {
            note(entry)
            return
        }
        guard entry.belongs(at: options.level) else { return }
        let line = entry.line
        await withCheckedContinuation { enqueue(line, $0) }
    }

    /// Adds an entry without waiting for the disk.
    func note(_ entry: AuditEntry) {
        guard entry.belongs(at: options.level) else { return }
        var entry = entry
        if entry.isRefusal && entry.status != 403 || entry.isUnread {
            // A client with many refused requests must not push all other entries out of the files.
            guard refusals.take(entry.address) == nil else {
                state.withLock { state in
                    if state.omitted.count > 10_000 { state.omitted = [:] }
                    state.omitted[entry.address, default: 0] += 1
                }
                return
            }
            entry.omitted = state.withLock { $0.omitted.removeValue(forKey: entry.address) } ?? 0
        }
        enqueue(entry.line, nil)
    }

    /// Releases responses that have waited too long for the disk, and retries after a failure; call it about once a second.
    func tick() {
        let now = ContinuousClock.now
        let late = state.withLock { state -> [Waiter] in
            let late = state.waiters.filter { now - $0.since > Self.patience }
            guard !late.isEmpty else { return [] }
            state.waiters.removeAll { now - $0.since > Self.patience }
            state.problem = state.problem ?? "the disk does not respond"
            return late
        }
        for waiter in late {
            waiter.continuation.resume()
        }
        let line: [UInt8]? = state.withLock { state in
            guard !state.isWriting, let retry = state.retry, retry.time <= now else { return nil }
            state.isWriting = true
            return retry.line
        }
        if let line { Task { await writeAgain(line) } }
    }

    private func writeAgain(_ line: [UInt8]) async {
        let problem: String? = await file.append(line)
        state.withLock { state in
            state.problem = problem
            state.retry = problem == nil ? nil : (line, .now + Self.retryPause)
            if problem == nil { state.lost = 0 }
        }
        if problem == nil { written.add() }
        await drain()
    }

    /// Writes the remaining lines and closes the file.
    public func close() async {
        // A second writer would find no lines, and close the file before those of the first one are in it.
        while state.withLock({ $0.isWriting }) { try? await Task.sleep(for: .milliseconds(1)) }
        await file.close()
    }

    private func enqueue(_ line: [UInt8], _ continuation: CheckedContinuation<Void, Never>?) {
        let (isFull, begins) = state.withLock { state -> (Bool, Bool) in
            guard state.lines.count < Self.queueLimit else {
                state.lost += 1
                state.problem = state.problem ?? "the disk is too slow"
                return (true, false)
            }
            state.lines.append(line)
            state.added += 1
            if let continuation {
                state.waiters.append(Waiter(number: state.added, since: .now, continuation: continuation))
            }
            defer { state.isWriting = true }
            return (false, !state.isWriting)
        }
        if isFull {
            lost.add()
            continuation?.resume()
        } else if begins {
            Task { await drain() }
        }
    }

    /// Writes all waiting lines; only one task at a time runs this.
    private func drain() async {
        while true {
            let (batch, last) = state.withLock { state -> ([[UInt8]], UInt64) in
                defer { state.lines = [] }
                state.isWriting = !state.lines.isEmpty
                return (state.lines, state.added)
            }
            guard !batch.isEmpty else { return }
            let problem = await file.append(Array(batch.joined()))
            let done = state.withLock { state -> [Waiter] in
                state.problem = problem
                state.retry = problem == nil ? nil : batch.last.map { ($0, .now + Self.retryPause) }
                state.lost = problem == nil ? 0 : state.lost + batch.count
                let done = state.waiters.filter { $0.number <= last }
                state.waiters.removeAll { $0.number <= last }
                return done
            }
            for waiter in done {
                waiter.continuation.resume()
            }
            if problem == nil {
                written.add(Double(batch.count))
            } else {
                lost.add(Double(batch.count))
            }
        }
    }
}
