import Synchronization

/// The newest changes in memory, and the watchers that wait for the next one.
///
/// A watcher passes the revision that it has reached, and gets the later changes or waits for them. So no watcher has a
/// buffer that could overflow. A watcher that is behind the changes in memory reads the log in the file; if it is
/// behind the log as well, it gets an error. A watcher that is up to date can register a receiver here, and then needs
/// no waiting task.
final class ChangeHub: Sendable {
    /// The result of a watcher's request.
    enum Answer: Sendable {
        /// Later changes of the requested kind, in order, and the revision up to which they are complete.
        case changes([Change], upTo: Int64)
        /// The watcher is behind the changes in memory and must read the log.
        case behind
        /// The watcher requested a bookmark and is up to date at this revision.
        case bookmark(Int64)
        /// The store was closed, or the task was cancelled.
        case ended
    }

    fileprivate struct Waiter {
        let position: Int64
        let kind: String
        let continuation: CheckedContinuation<Answer, Never>
    }

    struct State {
        /// The watches with a receiver, by kind.
        var parked: [String: [UInt64: ParkedWatch]] = [:]
        /// The revision up to which changes were delivered to the receivers.
        var delivered: Int64 = 0
        /// The kinds with changes that left the memory before the receivers got them.
        var gaps: Set<String> = []
        /// Whether a task that delivers changes to the receivers is running.
        var isDelivering = false
        /// The newest committed revision.
        var head: Int64 = 0
        /// The revision before the oldest change in memory.
        var base: Int64 = 0
        var recent: [Change] = []
        /// The size of their documents in bytes.
        var recentByteCount: Int = 0
        /// The revision at a recent time; the changes up to it are the next ones to lose their documents.
        var aging: (revision: Int64, since: ContinuousClock.Instant) = (0, .now)
        fileprivate var waiters: [UInt64: Waiter] = [:]
        var bookmarksAsked: Set<UInt64> = []
        var lastWatcher: UInt64 = 0
        var isEnded = false
    }

    /// The number of changes kept in memory, and the bytes of their documents.
    ///
    /// Decoded documents are large, and a watcher that is further behind can read the file.
    fileprivate static let capacity: (count: Int, bytes: Int) = (512, 4 << 20)
    /// The same for changes that are kept because receivers did not get them yet.
    fileprivate static let undeliveredCapacity: (count: Int, bytes: Int) = (8_192, 16 << 20)

    /// After this time, a change keeps only its JSON, because all watchers that keep up have seen it.
    private static let documentAge: Duration = .seconds(5)

    let state = Mutex(State())

    /// Sets the revision after which changes are published.
    func start(at revision: Int64) {
        state.withLock { state in
            state.head = revision
            state.base = revision
            state.delivered = revision
        }
    }

    /// Continues at a revision whose history is unknown: all watchers read the file, and may have to list again.
    func reset(to revision: Int64) {
        let (waiters, needsDelivery) = state.withLock { state in
            state.head = revision
            state.base = revision
            state.recent = []
            state.recentByteCount = 0
            state.gaps = Set(state.parked.keys)
            defer { state.waiters = [:] }
            return (Array(state.waiters.values), state.beginDelivery())
        }
        for waiter in waiters { waiter.continuation.resume(returning: .behind) }
        if needsDelivery { startDelivery() }
    }

    /// The newest revision that was published.
    var head: Int64 { state.withLock { $0.head } }

    /// The number of watchers that wait for a change.
    var waiterCount: Int {
        state.withLock { state in state.parked.values.reduce(state.waiters.count) { $0 + $1.count } }
    }

    func makeWatcher() -> UInt64 {
        state.withLock { state in
            state.lastWatcher += 1
            return state.lastWatcher
        }
    }

    /// Passes committed changes to all watchers that wait for their kind.
    ///
    /// `revision` is the newest revision if it is not that of the last change. In a shared store, this version may not
    /// know the kind of the last change.
    func publish(_ changes: [Change], upTo revision: Int64? = nil) {
        guard let last = revision ?? changes.last?.revision else { return }
        let (woken, needsDelivery) = state.withLock { state in
            if state.parked.isEmpty { state.delivered = last }
            state.head = last
            state.keep(changes)
            if .now - state.aging.since > Self.documentAge {
                for change in state.recent.prefix(while: { [end = state.aging.revision] in $0.revision <= end }) {
                    change.record.content.dropDocument()
                    change.previous?.content.dropDocument()
                }
                state.aging = (last, .now)
            }
            var woken: [(CheckedContinuation<Answer, Never>, [Change])] = []
            for (watcher, waiter) in state.waiters {
                let matching = Self.changes(changes, after: waiter.position, of: waiter.kind)
                guard !matching.isEmpty else { continue }
                woken.append((waiter.continuation, matching))
                state.waiters[watcher] = nil
            }
            return (woken, state.beginDelivery())
        }
        for (continuation, matching) in woken {
            continuation.resume(returning: .changes(matching, upTo: last))
        }
        if needsDelivery { startDelivery() }
    }

    /// Returns the changes of a kind after a revision.
    ///
    /// It searches from the end, because most watchers lack only the last.
    static func changes(_ all: [Change], after position: Int64, of kind: String) -> [Change] {
        var first = all.endIndex
        while first > 0, all[first - 1].revision > position { first -= 1 }
        return all[first...].filter { $0.kindName == kind }
    }

    /// Returns the result for a watcher at `position`; nil when it is up to date.
    func present(for watcher: UInt64, after position: Int64, kind: String) -> Answer? {
        state.withLock { $0.present(for: watcher, after: position, kind: kind) }
    }

    /// Returns the result for a watcher at `position`; waits for the next change when it is up to date.
    func next(for watcher: UInt64, after position: Int64, kind: String) async -> Answer {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let answer: Answer? = state.withLock { state in
                    if Task.isCancelled { return .ended }
                    let answer = state.present(for: watcher, after: position, kind: kind)
                    if answer == nil {
                        state.waiters[watcher] = Waiter(position: position, kind: kind, continuation: continuation)
                    }
                    return answer
                }
                if let answer { continuation.resume(returning: answer) }
            }
        } onCancel: {
            let waiter = state.withLock { $0.waiters.removeValue(forKey: watcher) }
            waiter?.continuation.resume(returning: .ended)
        }
    }

    /// Requests a bookmark for a watcher; the watcher gets it as soon as it is up to date.
    func askBookmark(for watcher: UInt64) {
        let (waiter, head, needsDelivery) = state.withLock { state -> (Waiter?, Int64, Bool) in
            if let waiter = state.waiters.removeValue(forKey: watcher) { return (waiter, state.head, false) }
            state.bookmarksAsked.insert(watcher)
            return (nil, state.head, state.beginDelivery())
        }
        if needsDelivery { startDelivery() }
        waiter?.continuation.resume(returning: .bookmark(max(waiter?.position ?? head, head)))
    }

    /// Removes a watcher that has ended.
    func forget(_ watcher: UInt64) {
        state.withLock { state in
            _ = state.bookmarksAsked.remove(watcher)
        }
    }

    func end() {
        let (waiters, parked) = state.withLock { state in
            state.isEnded = true
            defer {
                state.waiters = [:]
                state.parked = [:]
            }
            return (Array(state.waiters.values), state.parked.values.flatMap(\.values))
        }
        for waiter in waiters { waiter.continuation.resume(returning: .ended) }
        for watch in parked { watch.receiver.watchEnded() }
    }
}

extension ChangeHub.State {
    /// Adds changes, and drops old ones in large steps, because each step moves the rest of the array.
    fileprivate mutating func keep(_ changes: [Change]) {
        recent += changes
        for change in changes { recentByteCount += change.byteCount }
        let step: (count: Int, bytes: Int) = ChangeHub.capacity
        guard recent.count > 2 * step.count || recentByteCount > 2 * step.bytes else { return }
        var kept: (count: Int, bytes: Int) = (0, 0)
        for change in recent.reversed() {
            let most: (count: Int, bytes: Int) = change.revision > delivered ? ChangeHub.undeliveredCapacity : step
            guard kept.count < most.count, kept.bytes + change.byteCount <= most.bytes else { break }
            kept = (kept.count + 1, kept.bytes + change.byteCount)
        }
        let excess: Int = recent.count - kept.count
        guard excess > step.count || recentByteCount - kept.bytes > step.bytes else { return }
        base = recent[excess - 1].revision
        if delivered < base {
            gaps.formUnion(recent[..<excess].filter { [delivered] in $0.revision > delivered }.map(\.kindName))
        }
        recent.removeFirst(excess)
        recentByteCount = kept.bytes
    }

    /// Returns the result for a watcher at `position`; nil when it is up to date.
    mutating func present(for watcher: UInt64, after position: Int64, kind: String) -> ChangeHub.Answer? {
        if isEnded { return .ended }
        // A watcher ahead of the hub has read a commit that is not published yet, or asks for a future revision;
        // reading the file shows which.
        if position < base || position > head { return .behind }
        let matching = ChangeHub.changes(recent, after: position, of: kind)
        if !matching.isEmpty { return .changes(matching, upTo: head) }
        if bookmarksAsked.remove(watcher) != nil { return .bookmark(max(position, head)) }
        return nil
    }
}
