internal import Synchronization
public import Model
internal import Store
public import Telemetry

/// Runs long jobs for records outside the reconcile loops, a limited number at a time.
///
/// A pass starts a job, later passes read its state, and the end of the job wakes the record. The state is in memory
/// only: after a restart, a pass must observe what a job had done. Jobs belong to the `uid` of a record, so that a new
/// record with an old name does not inherit them.
///
/// A job that is started again after a failure waits first (``JobFailures``), whatever has woken its record. The end of
/// a job wakes the record, so a step that starts a missing job would otherwise repeat a failure without any pause.
public actor JobBoard<Progress: Sendable, Output: Sendable>: Component {
    enum State: Sendable {
        /// The job waits for others to end, or for the delay after its last failure.
        case waiting
        /// The job is running; with its last reported progress.
        case running(Progress?)
        /// The job has ended; the state stays until the result is taken or the record's jobs are removed.
        case finished(Result<Output, any Error>)
    }

    /// The work of a job: it reports progress through the handle, and ends early if its task is cancelled.
    typealias Work = @Sendable (JobHandle<Progress>) async throws -> Output

    private typealias Key = JobKey

    private enum Entry {
        /// The job has failed before, and joins the line at this time.
        case delayed(Order, until: ContinuousClock.Instant)
        case waiting(Order)
        case running(Order)
        case finished(Result<Output, any Error>, number: UInt64)
    }

    private struct Order: Sendable {
        let key: Key
        let record: RecordID
        let generation: Int64?
        let resource: String
        let retries: Backoff
        let handle: JobHandle<Progress>
        let work: Work
    }

    private enum Errand: Sendable {
        case perform(Order)
        case release(Key, at: ContinuousClock.Instant)
    }

    /// The number of results that are kept if no caller takes them; the oldest are dropped first.
    private static var keptResults: Int { 4096 }

    public nonisolated let name: String
    private let limit: Int
    private let wakeups: Wakeups
    private let clock: any JobClock
    private let logger: Logger
    private var entries: JobTable<Entry> = JobTable()
    private var failures: [Key: JobFailures] = [:]
    private var line: [Key] = []
    private var runningCount = 0
    /// The number of running jobs for each resource that one of them needs.
    private var running: [String: Int] = [:]
    /// The number of waiting jobs for each resource that one of them needs.
    private var waiting: [String: Int] = [:]
    private var lastNumber: UInt64 = 0
    private nonisolated let rush: Mutex<JobRush> = Mutex(JobRush())
    private let inbox: AsyncStream<Errand>
    private let outbox: AsyncStream<Errand>.Continuation

    /// Creates a board without jobs.
    ///
    /// - Parameters:
    ///   - name: The name of this group of jobs, for logs.
    ///   - limit: How many jobs run at once.
    ///   - wakeups: Wakes the record when a job ends.
    ///   - clock: The time of the jobs, and of the delays after their failures.
    ///   - logger: Logs failed jobs.
    public init(_ name: String, limit: Int, wakeups: Wakeups, clock: any JobClock = SystemClock(), logger: Logger) {
        precondition(limit > 0, "a board must run at least one job at a time")
        self.name = name
        self.limit = limit
        self.wakeups = wakeups
        self.clock = clock
        self.logger = logger
        (inbox, outbox) = AsyncStream.makeStream()
    }

    /// Runs jobs until the task is cancelled, which also cancels them.
    public func run() async {
        await withDiscardingTaskGroup { group in
            for await errand in inbox {
                switch errand {
                case .perform(let job): group.addTask { await self.perform(job) }
                case .release(let key, let time): group.addTask { await self.release(key, at: time) }
                }
            }
        }
    }

    /// Starts a job, unless the record already has one of this name, in any state.
    ///
    /// - Parameters:
    ///   - job: The name of the job, unique for the record.
    ///   - record: The record of the job.
    ///   - resource: What the job needs and may have to wait for, such as a storage. If all running jobs need one
    ///     resource, one job of another runs beyond the limit, so that a resource that hangs does not stop all jobs.
    ///   - retries: How long the job waits when it is started again after failures.
    ///   - work: The work.
    /// - Returns: Whether the job was started.
    @discardableResult
    func start(
        _ job: String, for record: some Resource, needing resource: String = "", retries: Backoff = .jobs,
        work: @escaping Work
    ) -> Bool {
        let key = Key(uid: record.metadata.uid, job: job)
        guard entries[key] == nil else { return false }
        let order = Order(
            key: key, record: RecordID(of: record), generation: record.metadata.generation, resource: resource,
            retries: retries, handle: JobHandle<Progress>(clock: clock), work: work)
        if let due = failures[key]?.due(generation: order.generation), due > clock.instant {
            entries[key] = .delayed(order, until: due)
            outbox.yield(.release(key, at: due))
        } else {
            enqueue(order)
        }
        return true
    }

    /// The state of a job; nil if the record has none of this name.
    func state(of job: String, for record: some Resource) -> State? {
        switch entries[Key(uid: record.metadata.uid, job: job)] {
        case nil: nil
        case .delayed, .waiting: .waiting
        case .running(let job): .running(job.handle.progress)
        case .finished(let result, _): .finished(result)
        }
    }

    /// The names of the record's jobs, in any state.
    public func jobs(of record: some Resource) -> [String] {
        entries.keys(of: record.metadata.uid).map(\.job)
    }

    /// Returns and removes the result of a job that has ended; nil in every other state.
    func takeResult(of job: String, for record: some Resource) -> Result<Output, any Error>? {
        let key = Key(uid: record.metadata.uid, job: job)
        guard case .finished(let result, _) = entries[key] else { return nil }
        entries[key] = nil
        return result
    }

    /// Cancels a job: a waiting one ends at once, a running one when its work returns.
    public func cancel(_ job: String, for record: some Resource) {
        cancel(Key(uid: record.metadata.uid, job: job))
    }

    /// Cancels and removes all jobs of a record, for example when it is deleted.
    ///
    /// - Returns: Whether all jobs are removed; false while one is still stopping.
    public func forget(_ record: some Resource) -> Bool {
        forget(recordWith: record.metadata.uid)
    }

    /// Cancels and removes all jobs of a deleted record, of which only the `uid` is known.
    ///
    /// - Returns: Whether all jobs are removed; false while one is still stopping.
    @discardableResult
    public func forget(recordWith uid: String) -> Bool {
        var isClear = true
        for key in entries.keys(of: uid) {
            cancel(key)
            if case .running = entries[key] {
                isClear = false
            } else {
                entries[key] = nil
            }
        }
        return isClear
    }

    public var counts: (waiting: Int, running: Int) { (line.count, runningCount) }

    /// The jobs that wait while others succeed in quick succession, so that more CPU would shorten their wait.
    public nonisolated var rushed: Backlog.Line { rush.withLock { $0.line(name, at: clock.instant) } }

    /// Such jobs if they have waited for minutes; nil otherwise.
    public nonisolated var late: Backlog.Line? { rush.withLock { $0.lateLine(name, at: clock.instant) } }

    // MARK: Work

    private func enqueue(_ job: Order) {
        entries[job.key] = .waiting(job)
        line.append(job.key)
        Self.count(1, job.resource, in: &waiting)
        startNext()
    }

    private func release(_ key: Key, at time: ContinuousClock.Instant) async {
        // The sleep fails only if the board stops. The job may have been cancelled and started again meanwhile.
        guard (try? await clock.sleep(for: time - clock.instant)) != nil,
            case .delayed(let job, let due) = entries[key], due <= time
        else { return }
        enqueue(job)
    }

    private func cancel(_ key: Key) {
        switch entries[key] {
        case .delayed(let job, _): finish(job, .failure(CancellationError()))
        case .waiting(let job):
            line.removeAll { $0 == key }
            Self.count(-1, job.resource, in: &waiting)
            finish(job, .failure(CancellationError()))
        case .running(let job): job.handle.cancel()
        case .finished, nil: return
        }
    }

    private func startNext() {
        while hasPlace, let index = line.firstIndex(where: mayStart) {
            let key = line.remove(at: index)
            guard case .waiting(let job) = entries[key] else { continue }
            entries[key] = .running(job)
            runningCount += 1
            Self.count(-1, job.resource, in: &waiting)
            Self.count(1, job.resource, in: &running)
            outbox.yield(.perform(job))
        }
        let (count, now): (Int, ContinuousClock.Instant) = (line.count, clock.instant)
        rush.withLock { $0.note(waiting: count, at: now) }
    }

    /// Whether a waiting job can start; without this, each change would read the whole line.
    private var hasPlace: Bool {
        runningCount < limit
            || runningCount == limit && running.count == 1 && waiting.keys.contains { running[$0] == nil }
    }

    private static func count(_ change: Int, _ resource: String, in counts: inout [String: Int]) {
        let number = counts[resource, default: 0] + change
        counts[resource] = number > 0 ? number : nil
    }

    private func mayStart(_ key: Key) -> Bool {
        guard runningCount >= limit, case .waiting(let job) = entries[key] else { return true }
        return runningCount == limit && running.count == 1 && running[job.resource] == nil
    }

    private func perform(_ job: Order) async {
        let result = await LogContext.with(["record": .describing(job.record), "job": .text(job.key.job)]) {
            await job.handle.run(job.work)
        }
        runningCount -= 1
        Self.count(-1, job.resource, in: &running)
        finish(job, result)
        startNext()
    }

    private func finish(_ job: Order, _ result: Result<Output, any Error>) {
        lastNumber += 1
        entries[job.key] = .finished(result, number: lastNumber)
        dropOldResults()
        if case .success = result {
            failures[job.key] = nil
            rush.withLock { [now = clock.instant] in $0.noteSuccess(at: now) }
        }
        if case .failure(let error) = result, !(error is CancellationError) {
            let now: ContinuousClock.Instant = clock.instant
            failures[job.key] = JobFailures(
                error, after: failures[job.key], generation: job.generation, retries: job.retries, at: now)
            if failures.count > Self.keptResults { failures = failures.filter { !$0.value.isForgotten(at: now) } }
            logger.warning(
                "A job failed",
                ["record": .describing(job.record), "job": .text(job.key.job), "error": .text("\(error)")])
        }
        wakeups.wake(job.record)
    }

    private func dropOldResults() {
        guard lastNumber.isMultiple(of: 256), entries.count > 2 * Self.keptResults else { return }
        let oldest = Int64(lastNumber) - Int64(Self.keptResults)
        entries.keep { entry in
            guard case .finished(_, let number) = entry else { return true }
            return Int64(number) > oldest
        }
    }
}
