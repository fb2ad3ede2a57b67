import Store
import Threads

/// The state of a work queue as a pure value: which keys are waiting, running and timed.
///
/// Each key is stored once, however often it is added. A key that is added while it is running is processed again
/// afterwards. Each key has at most one timer: the end of a pass sets it, and the start of the next pass clears it.
///
/// The loops are created in another module, so the compiler specialises only what is marked here.
struct WorkQueueState<Key: Hashable & Sendable, Instant: InstantProtocol>: Sendable where Instant.Duration == Duration {
    /// The queues.
    enum Lane: Sendable {
        /// Keys that changed; a person may be waiting for the result.
        case urgent
        /// Keys whose regular pass is due.
        case routine
        /// Keys before their first pass, of which only a limited number run at once.
        case new
    }

    /// The result of a pass over a key.
    enum Disposition: Sendable {
        /// The key is done until it is added again.
        case rest
        /// Another pass at this moment, without a failure.
        case again(at: Instant)
        /// Another pass at this moment, after one more consecutive failure.
        case retry(at: Instant)
        /// The key does not exist any more; it is removed unless it was added during the pass.
        case forget
    }

    private struct Entry {
        var waiting: Lane?
        var isRunning = false
        /// Whether the running pass is from the lane `new`.
        var isNew: Bool = false
        var timer: TimerHeap<Key, Instant>.ID?
        var failures = 0
        /// When the timer was due that added the key.
        var due: Instant?

        var isIdle: Bool { waiting == nil && !isRunning && timer == nil && failures == 0 }
    }

    /// How many urgent keys are processed before a routine one gets its turn.
    private static var urgentRun: Int { 8 }

    private var entries: [Key: Entry] = [:]
    private var urgent = KeyLine<Key>()
    private var routine = KeyLine<Key>()
    private var new: KeyLine<Key> = KeyLine()
    private var runningNewCount: Int = 0
    private var urgentInARow = 0
    private var timers = TimerHeap<Key, Instant>()

    /// The number of waiting keys, without those that were added while running.
    private(set) var waitingCount = 0
    /// How many of them are new.
    private(set) var newCount: Int = 0
    /// Since when keys have waited without a pause, apart from new ones, and the same for those.
    private(set) var waitingSince: (known: Instant?, new: Instant?)
    /// When the last new key was added.
    var lastArrival: Instant?
    /// When the last new key was returned.
    private var lastNewStart: Instant?
    var timerCount: Int { timers.count }
    /// When the last returned key was due; nil if it was not added by its timer.
    private(set) var lastDue: Instant?
    private(set) var runningCount = 0

    var nextDue: Instant? { timers.earliest }

    /// When the owner of the queue checks it again without a signal; nil if it does not.
    var alarm: Instant?
    /// Whether the owner must check the queue before that.
    var needsCheck: Bool {
        waitingCount > 0 || nextDue.map { due in alarm.map { due < $0 } ?? true } ?? false
    }

    /// Adds `key` to a queue; an urgent key leaves another queue.
    @_specialize(where Key == RecordID, Instant == ContinuousClock.Instant)
    mutating func add(_ key: Key, _ lane: Lane) {
        var entry = entries[key] ?? Entry()
        defer { entries[key] = entry }
        switch (entry.waiting, lane) {
        case (.urgent, _), (.some, .routine), (.some, .new): return
        case (.some, .urgent), (nil, _): break
        }
        let former: Lane? = exchange(&entry.waiting, with: lane)
        guard !entry.isRunning else { return }
        append(key, lane)
        if former == nil { waitingCount += 1 }
        if former == .new { newCount -= 1 }
    }

    /// Adds `key` to the routine queue at `moment`, unless it has an earlier timer.
    mutating func add(_ key: Key, at moment: Instant) {
        var entry = entries[key] ?? Entry()
        if let timer = entry.timer {
            guard moment < timer.instant else { return }
            timers.remove(timer)
        }
        entry.timer = timers.insert(key, at: moment)
        entries[key] = entry
    }

    /// Returns the next key to process; nil if none is ready at `now`.
    ///
    /// At most `newLimit` new keys run at once, and only a few begin each second while a client creates hundreds.
    @_specialize(where Key == RecordID, Instant == ContinuousClock.Instant)
    mutating func next(at now: Instant, newLimit: Int = .max) -> Key? {
        addDue(at: now)
        while let (key, lane) = takeFirst(newLimit: endOfPause(after: now) == nil ? newLimit : 0) {
            // A key that became urgent still has its old place in the routine queue, which is skipped.
            guard var entry = entries[key], entry.waiting == lane, !entry.isRunning else { continue }
            entry.waiting = nil
            entry.isRunning = true
            entry.isNew = lane == .new
            if entry.isNew { (newCount, runningNewCount) = (newCount - 1, runningNewCount + 1) }
            if entry.isNew { lastNewStart = now }
            if let timer = entry.timer { timers.remove(timer) }
            entry.timer = nil
            lastDue = entry.due
            entry.due = nil
            entries[key] = entry
            waitingCount -= 1
            runningCount += 1
            return key
        }
        return nil
    }

    /// Notes whether keys still wait after all free workers have got one.
    @_specialize(where Key == RecordID, Instant == ContinuousClock.Instant)
    mutating func noteWaiting(at now: Instant) {
        addDue(at: now)
        waitingSince.known = waitingCount > newCount ? waitingSince.known ?? now : nil
        waitingSince.new = newCount > 0 ? waitingSince.new ?? now : nil
    }

    /// When a key can become ready although none is added or finished.
    func nextCheck(after now: Instant) -> Instant? {
        guard let pause = endOfPause(after: now) else { return nextDue }
        return min(pause, nextDue ?? pause)
    }

    /// When the next new key may begin; nil if it may now.
    ///
    /// A client that is still creating hundreds of records gets the store before their first passes.
    private func endOfPause(after now: Instant) -> Instant? {
        guard newCount > 100, let lastArrival, lastArrival.duration(to: now) < .seconds(1),
            let end = lastNewStart?.advanced(by: .milliseconds(250)), end > now
        else { return nil }
        return end
    }

    private mutating func addDue(at now: Instant) {
        while let key = timers.takeDue(at: now) {
            if var entry = entries[key] {
                if entry.waiting == nil { entry.due = entry.timer?.instant }
                entry.timer = nil
                entries[key] = entry
            }
            add(key, .routine)
        }
    }

    /// Ends the pass over `key`.
    @_specialize(where Key == RecordID, Instant == ContinuousClock.Instant)
    mutating func finish(_ key: Key, _ disposition: Disposition) {
        guard var entry = entries[key], entry.isRunning else {
            preconditionFailure("\(key) was finished but not running")
        }
        runningCount -= 1
        if entry.isNew { runningNewCount -= 1 }
        entry.isRunning = false
        switch disposition {
        case .rest, .forget: entry.failures = 0
        case .again(let moment):
            entry.failures = 0
            replaceTimer(of: &entry, key, moment)
        case .retry(let moment):
            entry.failures += 1
            replaceTimer(of: &entry, key, moment)
        }
        if case .forget = disposition, let timer = entry.timer {
            timers.remove(timer)
            entry.timer = nil
        }
        if let lane = entry.waiting {
            append(key, lane)
            waitingCount += 1
        }
        entries[key] = entry.isIdle ? nil : entry
    }

    /// The number of consecutive failures of `key`.
    func failures(of key: Key) -> Int {
        entries[key]?.failures ?? 0
    }

    /// A timer that was set during the pass stays if it is due earlier.
    private mutating func replaceTimer(of entry: inout Entry, _ key: Key, _ moment: Instant) {
        if let timer = entry.timer {
            guard moment < timer.instant else { return }
            timers.remove(timer)
        }
        entry.timer = timers.insert(key, at: moment)
    }

    private mutating func append(_ key: Key, _ lane: Lane) {
        switch lane {
        case .urgent: urgent.append(key)
        case .routine: routine.append(key)
        case .new:
            new.append(key)
            newCount += 1
        }
    }

    private mutating func takeFirst(newLimit: Int) -> (Key, Lane)? {
        if runningNewCount < newLimit, let key = new.takeFirst() { return (key, .new) }
        if urgentInARow < Self.urgentRun || routine.isEmpty, let key = urgent.takeFirst() {
            urgentInARow += 1
            return (key, .urgent)
        }
        urgentInARow = 0
        if let key = routine.takeFirst() { return (key, .routine) }
        return urgent.takeFirst().map { ($0, .urgent) }
    }
}

/// A queue that removes its first key without moving the others.
private struct KeyLine<Key: Sendable>: Sendable {
    private var keys: [Key] = []
    private var head = 0

    var isEmpty: Bool { head == keys.count }

    mutating func append(_ key: Key) {
        keys.append(key)
    }

    mutating func takeFirst() -> Key? {
        guard head < keys.count else { return nil }
        defer {
            head += 1
            if head > 64 && head * 2 > keys.count {
                keys.removeFirst(head)
                head = 0
            }
        }
        return keys[head]
    }
}
