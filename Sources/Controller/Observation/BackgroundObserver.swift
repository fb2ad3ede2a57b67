import ControllerRuntime
import Store
import Synchronization

/// Runs observations of clusters outside the reconcile loops, so that members that do not answer occupy no worker.
///
/// A pass that needs an observation waits briefly for its end. That is enough for members that answer. A longer
/// observation continues in the background, and its end wakes the record. So a cluster that is down does not delay the
/// others, whatever its timeouts are.
final class BackgroundObserver: Component {
    let name = "observer"
    /// How long a pass waits for an observation; it does not wait at all if the last one took longer than this.
    private let waitLimit: Duration
    /// How many observations may run at once; more of them would make members seem slow.
    private let limit: Int
    /// Whether passes wait also for a slow subject, so that their number limits how many observations begin.
    private let alwaysWaits: Bool
    private let wakeups: Wakeups

    private struct Observation {
        /// The waiting passes; without a continuation, a pass does not wait yet, or any more.
        var waiters: [UInt64: CheckedContinuation<Void, Never>?] = [:]
        var woken: Set<RecordID> = []
    }

    private struct Work: Sendable {
        let subject: String
        let body: @Sendable () async -> Void
    }

    private struct State {
        var observations: [String: Observation] = [:]
        var line: ArraySlice<Work> = []
        /// Since when the line has not been empty.
        var waitingSince: ContinuousClock.Instant?
        var runningCount = 0
        var slow: Set<String> = []
        var lastWaiter: UInt64 = 0
    }

    private let state = Mutex(State())
    private let waits: TimeLimits<ContinuousClock>
    private let inbox: AsyncStream<Work>
    private let outbox: AsyncStream<Work>.Continuation

    init(wakeups: Wakeups, waitLimit: Duration = .milliseconds(500), limit: Int = 1024, alwaysWaits: Bool = false) {
        self.alwaysWaits = alwaysWaits
        self.wakeups = wakeups
        self.waitLimit = waitLimit
        self.limit = limit
        waits = TimeLimits(waitLimit, clock: ContinuousClock())
        (inbox, outbox) = AsyncStream.makeStream()
    }

    /// Runs the observations until the task is cancelled, which also cancels them.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in await waits.run() }
            for await work in inbox {
                group.addTask { [self] in
                    let start = ContinuousClock.now
                    await work.body()
                    finish(work.subject, took: ContinuousClock.now - start)
                }
            }
        }
    }

    /// Starts an observation, or joins a running one of the same subject, and waits briefly for its end.
    ///
    /// - Parameters:
    ///   - subject: The name of the cluster and of the kind of observation.
    ///   - record: The record to wake if the observation takes longer.
    ///   - body: The observation; it stores its result where the record's passes find it.
    /// - Returns: Whether the observation has finished. If not, the record is woken at its end.
    func observe(
        _ subject: String, for record: RecordID, _ body: @escaping @Sendable () async -> Void
    ) async -> Bool {
        let (number, isSlow) = state.withLock { state in
            if state.observations[subject] == nil {
                state.observations[subject] = Observation()
                state.line.append(Work(subject: subject, body: body))
                startNext(&state)
            }
            state.lastWaiter += 1
            state.observations[subject]?.waiters.updateValue(nil, forKey: state.lastWaiter)
            return (state.lastWaiter, state.slow.contains(subject))
        }
        if !isSlow || alwaysWaits { await wait(number, for: subject) }
        return state.withLock { state in
            guard state.observations[subject]?.waiters.removeValue(forKey: number) != nil else { return true }
            state.observations[subject]?.woken.insert(record)
            return false
        }
    }

    /// Removes the remembered durations of subjects that no longer exist.
    func forget(_ subjects: [String]) {
        state.withLock { $0.slow.subtract(subjects) }
    }

    var counts: (waiting: Int, running: Int) { state.withLock { ($0.line.count, $0.runningCount) } }

    /// The observations that wait for their start.
    func line(_ work: String) -> Backlog.Line {
        state.withLock { Backlog.Line(work, count: $0.line.count, age: $0.waitingSince?.duration(to: .now) ?? .zero) }
    }

    /// Waits until the observation or the time limit ends, or the task is cancelled.
    private func wait(_ number: UInt64, for subject: String) async {
        let stop: @Sendable () -> Void = { [self] in
            let waiter = state.withLock { state -> CheckedContinuation<Void, Never>? in
                guard let waiter = state.observations[subject]?.waiters[number] ?? nil else { return nil }
                state.observations[subject]?.waiters.updateValue(nil, forKey: number)
                return waiter
            }
            waiter?.resume()
        }
        await withTaskCancellationHandler {
            var ticket: UInt64?
            await withCheckedContinuation { waiter in
                let mustWait = state.withLock { state in
                    guard !Task.isCancelled, state.observations[subject]?.waiters[number] != nil else { return false }
                    state.observations[subject]?.waiters.updateValue(waiter, forKey: number)
                    return true
                }
                if mustWait { ticket = waits.begin(stop) } else { waiter.resume() }
            }
            if let ticket { waits.end(ticket) }
        } onCancel: {
            stop()
        }
    }

    private func startNext(_ state: inout State) {
        while state.runningCount < limit, !state.line.isEmpty {
            state.runningCount += 1
            outbox.yield(state.line.removeFirst())
        }
        if state.line.isEmpty { state.line = [] }
        state.waitingSince = state.line.isEmpty ? nil : state.waitingSince ?? .now
    }

    private func finish(_ subject: String, took: Duration) {
        let observation = state.withLock { state in
            state.runningCount -= 1
            if took > waitLimit, !alwaysWaits { state.slow.insert(subject) } else { state.slow.remove(subject) }
            startNext(&state)
            return state.observations.removeValue(forKey: subject)
        }
        guard let observation else { return }
        for waiter in observation.waiters.values { waiter?.resume() }
        for record in observation.woken { wakeups.wake(record) }
    }
}
