import Synchronization

/// A watch that is up to date and has a receiver instead of a waiting task.
struct ParkedWatch: Sendable {
    let feed: RecordWatch.Feed
    let receiver: any WatchReceiver
    /// The revision up to which the watch has read all changes by itself.
    let position: Int64

    fileprivate func deliver(_ round: ChangeHub.Round) {
        let former = max(position, round.start)
        guard !round.gaps.contains(feed.query.kind.tableName) else {
            feed.hub.unpark(feed)
            return receiver.fellBehind(after: former)
        }
        var events = round.changes(of: feed.query.kind.tableName).filter { $0.revision > former }
            .compactMap { feed.event(for: $0) }
        if round.bookmarks.contains(feed.watcher) { events.append(.bookmark(round.head)) }
        guard !events.isEmpty else { return }
        receiver.receive(events, after: former, upTo: round.head)
    }
}

/// The watches without a task: one shared task delivers new changes to all of them.
extension ChangeHub {
    /// The changes that are delivered next, and the watches that get them.
    struct Round {
        fileprivate let watches: [ParkedWatch]
        fileprivate let changes: [String: [Change]]
        fileprivate let bookmarks: Set<UInt64>
        /// The revision up to which all changes were delivered before.
        fileprivate let start: Int64
        fileprivate let head: Int64
        /// The kinds with changes that left the memory before they were delivered.
        fileprivate let gaps: Set<String>

        fileprivate func changes(of kind: String) -> [Change] { changes[kind] ?? [] }
    }

    /// The number of receivers served in a row before other tasks may use the thread.
    private static let stretch = 128
    /// The largest number of changes in a round.
    ///
    /// The streams share encoded lines of recent changes, and a larger round could drop a line before the last stream
    /// has used it.
    fileprivate static let roundLimit = 128

    /// Registers a receiver for a watcher that has read all changes up to `position`.
    func park(_ feed: RecordWatch.Feed, after position: Int64, _ receiver: any WatchReceiver) -> WatchParking {
        let kind = feed.query.kind.tableName
        let (parking, needsDelivery) = state.withLock { state -> (WatchParking, Bool) in
            switch state.present(for: feed.watcher, after: position, kind: kind) {
            case .ended: return (.ended, false)
            case .bookmark: state.bookmarksAsked.insert(feed.watcher)
            case .changes, .behind: return (.newer, false)
            case nil: break
            }
            let watch = ParkedWatch(feed: feed, receiver: receiver, position: max(position, state.head))
            state.parked[kind, default: [:]][feed.watcher] = watch
            return (.parked, state.beginDelivery())
        }
        if needsDelivery { startDelivery() }
        return parking
    }

    /// Removes a receiver; a delivery that has already started may still reach it.
    func unpark(_ feed: RecordWatch.Feed) {
        // The watch is released outside the lock, because the end of a feed takes this lock.
        let watch = state.withLock { $0.parked[feed.query.kind.tableName]?.removeValue(forKey: feed.watcher) }
        withExtendedLifetime(watch) {}
    }

    /// What the receivers of a kind watch.
    func queries(of kind: String) -> [StoreQuery] {
        state.withLock { state in state.parked[kind]?.values.map { $0.feed.query } ?? [] }
    }

    /// Starts the task that delivers changes to the receivers; it ends when all of them are up to date.
    func startDelivery() {
        Task {
            while let round = state.withLock({ $0.nextRound() }) {
                for (index, watch) in round.watches.enumerated() {
                    watch.deliver(round)
                    if index % Self.stretch == Self.stretch - 1 { await Task.yield() }
                }
            }
        }
    }
}

extension ChangeHub.State {
    /// Returns whether a task must be started that delivers changes to the receivers.
    mutating func beginDelivery() -> Bool {
        guard !isDelivering else { return false }
        guard isDeliveryDue else {
            delivered = head
            gaps = []
            return false
        }
        isDelivering = true
        return true
    }

    /// Returns the next round; nil when all receivers are up to date.
    fileprivate mutating func nextRound() -> ChangeHub.Round? {
        guard isDeliveryDue else {
            isDelivering = false
            delivered = head
            gaps = []
            return nil
        }
        let waiting = recent.reversed().prefix { $0.revision > delivered }.count
        let next = recent.suffix(waiting).prefix(ChangeHub.roundLimit)
        let isLast = next.count == waiting
        let end = isLast ? head : next.last?.revision ?? head
        var changes: [String: [Change]] = [:]
        for change in next { changes[change.kindName, default: []].append(change) }
        // A bookmark promises that all changes were delivered, so it waits for the last round.
        let bookmarks = (isLast ? bookmarksAsked : []).filter { watcher in parked.values.contains { $0[watcher] != nil }
        }
        bookmarksAsked.subtract(bookmarks)
        let watches = parked.flatMap { kind, watches in
            changes[kind] != nil || gaps.contains(kind) ? Array(watches.values) : bookmarks.compactMap { watches[$0] }
        }
        defer {
            delivered = end
            gaps = []
        }
        return ChangeHub.Round(
            watches: watches, changes: changes, bookmarks: bookmarks, start: delivered, head: end, gaps: gaps)
    }

    /// Whether a receiver waits for a change, a bookmark, or the news that it has fallen behind.
    private var isDeliveryDue: Bool {
        guard !isEnded, parked.contains(where: { !$0.value.isEmpty }) else { return false }
        let isWatched = { (kind: String) in parked[kind]?.isEmpty == false }
        return bookmarksAsked.contains { watcher in parked.values.contains { $0[watcher] != nil } }
            || gaps.contains(where: isWatched)
            || recent.reversed().prefix { $0.revision > delivered }.contains { isWatched($0.kindName) }
    }
}
