internal import Store
public import Model
import Synchronization

/// A queue of keys with a limited number of workers and one timer per key.
///
/// A key is never processed twice at the same time. Keys can be added from anywhere without waiting. The reason for
/// adding a key is not stored, because every pass reads the whole record.
public final class WorkQueue<Key: Hashable & Sendable, Time: Clock>: Sendable where Time.Duration == Duration {
    typealias State = WorkQueueState<Key, Time.Instant>

    /// The result of a pass over a key.
    public enum Result: Sendable, Equatable {
        /// The key is done until it is added again.
        case rest
        /// Another pass after this time; with a time of zero, at once and before routine keys.
        case again(after: Duration)
        /// The pass failed; the next one follows after a delay that grows with each consecutive failure.
        case failed
        /// The key does not exist any more.
        case gone
    }

    private let clock: Time
    private let backoff: Backoff
    private let jitter: Jitter
    private let state = Mutex(State())
    private let changes: AsyncStream<Void>
    private let changed: AsyncStream<Void>.Continuation
    private let origin: Time.Instant

    public init(clock: Time, backoff: Backoff = LoopOptions().backoff, jitter: Jitter = LoopOptions().retryJitter) {
        self.clock = clock
        self.backoff = backoff
        self.jitter = jitter
        origin = clock.now
        // One pending signal covers any number of changes.
        (changes, changed) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Adds `key` before the routine keys, because it changed.
    public func add(_ key: Key) {
        state.withLock { $0.add(key, .urgent) }
        changed.yield()
    }

    /// Adds `key` to the routine keys, after those that changed.
    public func addRoutine(_ key: Key) {
        state.withLock { $0.add(key, .routine) }
        changed.yield()
    }

    /// Adds `key` for its first pass.
    func addNew(_ key: Key) {
        let now: Time.Instant = clock.now
        state.withLock { state in
            state.add(key, .new)
            state.lastArrival = now
        }
        changed.yield()
    }

    /// The keys that wait for a worker: the new ones, or all others.
    public func line(_ work: String, ofNew: Bool = false) -> Backlog.Line {
        let (count, since): (Int, Time.Instant?) = state.withLock {
            ofNew ? ($0.newCount, $0.waitingSince.new) : ($0.waitingCount - $0.newCount, $0.waitingSince.known)
        }
        return Backlog.Line(work, count: count, age: since?.duration(to: clock.now) ?? .zero)
    }

    /// Adds `key` to the routine keys after `delay`, unless it is due earlier.
    public func add(_ key: Key, after delay: Duration) {
        let now: Time.Instant = clock.now
        state.withLock { $0.add(key, at: moment(delay, after: now, among: $0.timerCount)) }
        changed.yield()
    }

    public var counts: (waiting: Int, running: Int, timed: Int) {
        state.withLock { ($0.waitingCount, $0.runningCount, $0.timerCount) }
    }

    /// When the next timer is due.
    var nextDue: Time.Instant? {
        state.withLock { $0.nextDue }
    }

    /// The number of consecutive failures of `key`.
    public func failures(of key: Key) -> Int {
        state.withLock { $0.failures(of: key) }
    }

    /// Passes keys to `work`, at most `workers` at a time, until the task is cancelled; then waits for the running
    /// passes, which are cancelled too.
    ///
    /// Must be called only once. `late` receives, for every key with a timer, how late its pass started. The
    /// numbers of workers, for all keys and for new ones, are read again after each change.
    public func run(
        workers: @autoclosure () -> Int, forNew: @autoclosure () -> Int = .max, late: (Duration) -> Void = { _ in },
        work: @escaping @Sendable (Key) async -> Result
    ) async {
        await withDiscardingTaskGroup { group in
            for await _ in changes {
                let (ready, lateness, alarm) = takeReady(workers: workers(), forNew: forNew())
                lateness.forEach(late)
                for key in ready {
                    group.addTask { [self] in
                        finish(key, await work(key))
                    }
                }
                if let alarm { group.addTask { [self] in await wake(at: alarm) } }
            }
        }
    }

    /// The keys that begin now, how late their timers are, and the time of a new alarm.
    @_specialize(where Key == RecordID, Time == ContinuousClock)
    private func takeReady(workers: Int, forNew: Int) -> ([Key], [Duration], Time.Instant?) {
        let now = clock.now
        return state.withLock { state in
            var ready: [Key] = []
            var lateness: [Duration] = []
            // The stream still delivers its last signal after a cancellation, and cancelled passes free workers.
            while !Task.isCancelled, state.runningCount < workers,
                let key = state.next(at: now, newLimit: forNew)
            {
                ready.append(key)
                if let due = state.lastDue { lateness.append(due.duration(to: now)) }
            }
            state.noteWaiting(at: now)
            if let passed = state.alarm, passed <= now { state.alarm = nil }
            // Each earlier alarm has its own sleeping task; one that wakes too late only checks the queue once
            // more.
            guard let due = state.nextCheck(after: now), due > now, state.alarm.map({ due < $0 }) ?? true else {
                return (ready, lateness, Time.Instant?.none)
            }
            state.alarm = due
            return (ready, lateness, due)
        }
    }

    private func wake(at moment: Time.Instant) async {
        do {
            // The alarm is over only when its moment has passed, so waking earlier would lose it.
            while clock.now < moment { try await clock.sleep(until: moment, tolerance: nil) }
            changed.yield()
        } catch {
            return  // Cancelled, because the queue stops.
        }
    }

    @_specialize(where Key == RecordID, Time == ContinuousClock)
    private func finish(_ key: Key, _ result: Result) {
        let now = clock.now
        let needsCheck = state.withLock { state in
            switch result {
            case .rest: state.finish(key, .rest)
            case .gone: state.finish(key, .forget)
            case .again(let delay) where delay <= .zero:
                state.add(key, .urgent)
                state.finish(key, .rest)
            case .again(let delay): state.finish(key, .again(at: moment(delay, after: now, among: state.timerCount)))
            case .failed:
                var random = SystemRandomNumberGenerator()
                let delay = jitter.applied(
                    to: backoff.delay(afterFailures: state.failures(of: key) + 1), using: &random)
                state.finish(key, .retry(at: now.advanced(by: delay)))
            }
            return state.needsCheck
        }
        if needsCheck { changed.yield() }
    }

    private func moment(_ delay: Duration, after now: Time.Instant, among timers: Int) -> Time.Instant {
        now.advanced(by: TimerGrid.rounded(delay, at: origin.duration(to: now), among: timers))
    }
}
