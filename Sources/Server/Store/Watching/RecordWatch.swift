internal import Model

public enum RecordWatchEvent: Sendable, Equatable {
    /// A record was created, started to match the selectors, or is part of the initial state.
    case added(Record)
    case modified(Record, from: Record)
    /// A record was deleted or no longer matches; its last matching state with the revision of the change.
    case deleted(Record)
    /// The initial state is complete at this revision; sent once, by a watch that starts with the current state.
    case complete(Int64)
    /// All changes up to this revision were sent; only after ``RecordWatch/askBookmark()``.
    case bookmark(Int64)

    /// The revision that the watch has reached with this event.
    public var revision: Int64 {
        switch self {
        case .added(let record), .modified(let record, from: _), .deleted(let record): record.revision
        case .complete(let revision), .bookmark(let revision): revision
        }
    }
}

public enum WatchStart: Sendable, Equatable {
    /// The watch starts with all existing records, sent as added, and continues with changes.
    case present
    /// The watch starts with the first change after this revision, which a list returned.
    case after(Int64)
}

/// An endless sequence of changes of records.
///
/// It ends when the task is cancelled or the store is closed. It fails with ``StoreError/expired(revision:oldest:)``
/// when the history no longer holds the next change, because the start is too old or the reader too slow. It never
/// skips a change without an error. Iterate over it only once.
public struct RecordWatch: AsyncSequence, Sendable {
    private let feed: Feed

    init(
        _ query: StoreQuery, from start: WatchStart, reader: RecordReader, cache: RecordCache, hub: ChangeHub,
        path: String
    ) {
        feed = Feed(query: query, start: start, reader: reader, cache: cache, hub: hub, path: path)
    }

    /// Requests a ``RecordWatchEvent/bookmark(_:)``, which the watch sends as soon as it is up to date.
    public func askBookmark() {
        feed.hub.askBookmark(for: feed.watcher)
    }

    public func makeAsyncIterator() -> Iterator {
        Iterator(feed)
    }

    /// Returns an iterator that continues after a revision up to which all changes are known.
    public func iterator(after revision: Int64) -> Iterator {
        Iterator(feed, position: revision)
    }

    /// Removes the receiver of this watch; a delivery that has already started may still reach it.
    public func unpark() {
        feed.hub.unpark(feed)
    }

    /// The selection of a watch and its registration at the hub, which ends with this object.
    final class Feed: Sendable {
        let query: StoreQuery
        let start: WatchStart
        let reader: RecordReader
        let cache: RecordCache
        let hub: ChangeHub
        let path: String
        let watcher: UInt64

        init(
            query: StoreQuery, start: WatchStart, reader: RecordReader, cache: RecordCache, hub: ChangeHub,
            path: String
        ) {
            self.query = query
            self.start = start
            self.reader = reader
            self.cache = cache
            self.hub = hub
            self.path = path
            watcher = hub.makeWatcher()
        }

        deinit {
            hub.forget(watcher)
        }

        /// Converts a change to an event of this watch's selection; nil if the selection is not affected.
        func event(for change: Change) -> RecordWatchEvent? {
            let new = change.kind == .deleted ? nil : change.record
            let isNew = new.map { query.matches($0) } ?? false
            guard let old = change.previous, query.matches(old) else {
                return isNew ? .added(change.record) : nil
            }
            if isNew { return .modified(change.record, from: old) }
            return .deleted(change.kind == .deleted ? change.record : old.seen(at: change.revision))
        }
    }

    public struct Iterator: AsyncIteratorProtocol {
        /// The number of records or log entries read from the file at a time.
        private static let stretch = 256

        private let feed: Feed
        private var pending: ArraySlice<RecordWatchEvent> = []
        /// The revision up to which all events are sent or pending; nil until the initial state is complete.
        public private(set) var position: Int64?
        private var listed: ContinueToken?

        fileprivate init(_ feed: Feed, position: Int64? = nil) {
            self.feed = feed
            if case .after(let revision) = feed.start { self.position = revision }
            self.position = position ?? self.position
        }

        /// Returns the next event; nil at the end.
        public mutating func next() async throws(StoreError) -> RecordWatchEvent? {
            try await next(isolation: nil)
        }

        /// Returns the next event; nil at the end.
        public mutating func next(
            isolation actor: isolated (any Actor)?
        ) async throws(StoreError) -> RecordWatchEvent? {
            while true {
                if let event = try await nextPresent() { return event }
                guard !Task.isCancelled, let position else { return nil }
                let answer = await feed.hub.next(for: feed.watcher, after: position, kind: feed.query.kind.tableName)
                guard try await take(answer, at: position) else { return nil }
            }
        }

        /// Returns the next event if it is available now; nil when the watch is up to date, the task is cancelled or
        /// the store was closed.
        public mutating func nextPresent() async throws(StoreError) -> RecordWatchEvent? {
            while true {
                if let event = pending.popFirst() { return event }
                guard !Task.isCancelled else { return nil }
                guard let position else {
                    try await listNext()
                    continue
                }
                let answer = feed.hub.present(for: feed.watcher, after: position, kind: feed.query.kind.tableName)
                guard let answer, try await take(answer, at: position) else { return nil }
            }
        }

        /// Registers a receiver for all later changes, if the watch is up to date.
        ///
        /// - Parameter receiver: The receiver; kept until ``RecordWatch/unpark()`` or the end of the watch.
        /// - Returns: Whether the receiver is registered.
        public func park(_ receiver: any WatchReceiver) -> WatchParking {
            guard pending.isEmpty, let position else { return .newer }
            return feed.hub.park(feed, after: position, receiver)
        }

        /// Applies a result of the hub; returns false at the end of the watch.
        private mutating func take(_ answer: ChangeHub.Answer, at position: Int64) async throws(StoreError) -> Bool {
            switch answer {
            case .ended: return false
            case .bookmark(let revision):
                self.position = revision
                pending = [.bookmark(revision)]
            case .changes(let changes, let revision):
                pending = ArraySlice(changes.compactMap { feed.event(for: $0) })
                self.position = revision
            case .behind: try await readLog(after: position)
            }
            return true
        }

        /// Reads the next page of the initial state.
        private mutating func listNext() async throws(StoreError) {
            let list = try await feed.reader.list(
                feed.query, after: listed, limit: Self.stretch, cache: feed.cache, path: feed.path)
            pending = ArraySlice(list.records.map { .added($0) })
            listed = list.continuation
            guard listed == nil else { return }
            pending.append(.complete(list.revision))
            position = list.revision
        }

        /// Reads the next page of the change log.
        private mutating func readLog(after position: Int64) async throws(StoreError) {
            let (entries, revision) = try await feed.reader.changes(
                after: position, kind: feed.query.kind.tableName, limit: Self.stretch)
            for entry in entries {
                let change = Change(
                    kind: entry.kind, record: try entry.row.record(path: feed.path),
                    previous: try entry.previous?.record(path: feed.path))
                if let event = feed.event(for: change) { pending.append(event) }
            }
            self.position = revision
        }
    }
}

extension Record {
    /// Returns this state with the revision of a later change, as Kubernetes reports a record that leaves a selection.
    fileprivate func seen(at revision: Int64) -> Record {
        var document = document
        var metadata = document["metadata"] ?? [:]
        metadata["resourceVersion"] = .string(String(revision))
        document["metadata"] = metadata
        return Record(id: id, revision: revision, document: document)
    }
}
