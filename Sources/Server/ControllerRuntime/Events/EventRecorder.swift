public import Model
public import Store
import Synchronization
public import Telemetry

/// Records events about records, for people.
///
/// Recording costs the caller no time: events are written together a moment later. They are dropped if there are too
/// many, or if the store rejects them.
public actor EventRecorder: Component {
    /// How events are written and kept.
    public struct Options: Sendable {
        /// The delay before a new event is written.
        public var delay: Duration = .milliseconds(250)
        /// How long an event is kept after its last occurrence.
        public var age: Duration = .seconds(24 * 3600)
        /// The maximum number of events.
        public var count = 10_000
        /// The interval at which old events are removed.
        public var pruneInterval: Duration = .seconds(300)

        public init() {}
    }

    public nonisolated let name = "event recorder"
    private let store: RecordStore
    private let options: Options
    private let component: String
    private let clock: any Clock<Duration>
    private let now: @Sendable () -> Timestamp
    private let logger: Logger
    private let recorded: Labelled<Counter>
    private let dropped: Counter
    private var book = EventBook()
    /// The occurrences since the last write.
    private nonisolated let said = Mutex<[EventBook.Occurrence]>([])
    private nonisolated let changes: Mutex<Int> = Mutex(0)
    /// The numbers of the writes that have begun and not ended, and the number of the last one.
    private var flushes: (open: Set<Int>, last: Int) = ([], 0)
    private var isRunning: Bool = false
    private let signals: AsyncStream<Void>
    private let signal: AsyncStream<Void>.Continuation

    /// The maximum number of occurrences that wait to be written; further ones are dropped.
    private static let capacity = 10_000

    /// Creates a recorder.
    ///
    /// - Parameters:
    ///   - store: The store of the events.
    ///   - component: The component that the events name.
    ///   - options: How events are written and kept.
    ///   - clock: The clock for delays.
    ///   - now: The clock for the times in events.
    ///   - logger: Logs events that cannot be stored.
    ///   - metrics: Counts events.
    public init(
        store: RecordStore, component: String = "lodestone", options: Options = Options(),
        clock: any Clock<Duration> = ContinuousClock(), now: @escaping @Sendable () -> Timestamp = { .now },
        logger: Logger, metrics: MetricsRegistry
    ) {
        self.store = store
        self.component = component
        self.options = options
        self.clock = clock
        self.now = now
        self.logger = logger
        recorded = metrics.counter("lodestone_events_total", "Events about records, by type.", labels: ["type"])
        dropped = metrics.counter("lodestone_events_dropped_total", "Events that were not written.")
        (signals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// The number of warnings, new phases and new verdicts so far; findings often begin or end with them.
    package nonisolated var changeCount: Int { changes.withLock { $0 } }

    public nonisolated func normal(_ record: some Resource, _ reason: String, _ message: String) {
        say("Normal", ObjectReference(to: record), reason, message)
    }

    public nonisolated func warning(_ record: some Resource, _ reason: String, _ message: String) {
        say("Warning", ObjectReference(to: record), reason, message)
    }

    /// Records the events of a step, in their order.
    package nonisolated func record(_ events: [StepEvent], for record: some Resource) {
        for event in events {
            if event.isWarning {
                warning(record, event.reason, event.message)
            } else {
                normal(record, event.reason, event.message)
            }
        }
    }

    private nonisolated func say(_ type: String, _ object: ObjectReference, _ reason: String, _ message: String) {
        recorded[type].add()
        if type == "Warning" || reason.hasPrefix("Phase") || reason.hasPrefix("Verdict") {
            changes.withLock { $0 += 1 }
        }
        // Kubernetes rejects longer messages.
        let occurrence = EventBook.Occurrence(
            object: object, type: type, reason: reason, message: String(message.prefix(1024)), time: now())
        let isTaken = said.withLock { said in
            guard said.count < Self.capacity else { return false }
            said.append(occurrence)
            return true
        }
        if !isTaken { dropped.add() }
        signal.yield()
    }

    /// Writes events until the task is cancelled, and then the remaining ones.
    public func run() async {
        isRunning = true
        defer { isRunning = false }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.prune() }
            for await _ in signals {
                do { try await clock.sleep(for: options.delay) } catch { break }
                await flush()
            }
        }
        await flush()
    }

    /// Waits until the events that were recorded so far are written, or for `limit`.
    ///
    /// A client that has seen a status then also finds the events that led to it.
    package func waitUntilWritten(limit: Duration = .seconds(5)) async {
        let awaited = flushes.last + (said.withLock(\.isEmpty) ? 0 : 1)
        let deadline = ContinuousClock.now + limit
        while isRunning, flushes.last < awaited || flushes.open.contains(where: { $0 <= awaited }) {
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: .milliseconds(10))) != nil else { return }
        }
    }

    /// Writes the waiting events now; a controller that does not lead has no task that writes them.
    package func flush() async {
        flushes.last += 1
        let number = flushes.last
        flushes.open.insert(number)
        defer { flushes.open.remove(number) }
        let occurrences = said.withLock { said in
            defer { said = [] }
            return said
        }
        for occurrence in occurrences { book.add(occurrence) }
        let entries = book.takePending(at: now())
        // A commit with thousands of events would keep passes waiting, and send all watches to the file.
        for start in stride(from: 0, to: entries.count, by: 256) {
            await withDiscardingTaskGroup { group in
                // Times are whole seconds, so the versions of a record's events must show their order.
                for own in Dictionary(grouping: entries[start...].prefix(256), by: \.key.uid).values {
                    group.addTask { for (key, entry) in own { await self.write(entry, key) } }
                }
            }
        }
    }

    private func write(_ entry: EventBook.Entry, _ key: EventBook.Key) async {
        var event = Event()
        event.metadata = ObjectMeta(
            name: key.recordName(for: entry.object),
            namespace: entry.object.namespace.isEmpty ? "default" : entry.object.namespace)
        event.involvedObject = entry.object
        event.reason = entry.reason
        event.type = entry.type
        event.source.component = component
        event.reportingComponent = component
        event.firstTimestamp = entry.first.wholeSeconds
        event.count = 0
        do throws(StoreError) {
            if let known = try await existing(event) { event = known }
            event.message = entry.message
            event.count += entry.added
            event.lastTimestamp = entry.last.wholeSeconds
            // Only this recorder writes events, and one write per event at a time, so no lock is needed.
            event.metadata.resourceVersion = ""
            event.metadata.uid = ""
            _ = try await store.apply(event.document, kind: Event.kind)
        } catch {
            dropped.add()
            // The namespace was deleted together with the record.
            if case .notFound = error { return }
            if case .conflict = error { return }
            logger.warning(
                "An event could not be written",
                [
                    "record": .text("\(entry.object.kind) \(entry.object.namespace)/\(entry.object.name)"),
                    "reason": .text(entry.reason), "error": .describing(error),
                ])
        }
    }

    private func existing(_ event: Event) async throws(StoreError) -> Event? {
        do {
            return try await store.get(Event.self, named: event.metadata.name, in: event.metadata.namespace)
        } catch .notFound {
            return nil
        }
    }

    // MARK: Pruning

    private func prune() async {
        while !Task.isCancelled {
            do throws(StoreError) {
                try await pruneOnce()
            } catch {
                logger.warning("Old events could not be removed", ["error": .describing(error)])
            }
            do { try await clock.sleep(for: options.pruneInterval) } catch { return }
        }
    }

    /// Removes events that are too old or too many, those with the oldest last occurrence first.
    func pruneOnce() async throws(StoreError) {
        var found: [(last: Timestamp, id: RecordID)] = []
        var query = StoreQuery(Event.kind)
        query.limit = 500
        repeat {
            let page = try await store.list(query)
            for record in page.records {
                let text = record.document["lastTimestamp"]?.string ?? ""
                found.append((Timestamp(text) ?? Timestamp(secondsSinceEpoch: 0), record.id))
            }
            query.continuation = page.continuation
        } while query.continuation != nil
        found.sort { $0.last < $1.last }
        let oldest = now() - options.age
        let excess = max(0, found.count - options.count)
        let old: [RecordID] = found.enumerated().prefix { $0.offset < excess || $0.element.last < oldest }.map(
            \.element.id)
        // Deletions at the same time share a commit.
        for start in stride(from: 0, to: old.count, by: 32) {
            let failure: StoreError? = await withTaskGroup(of: StoreError?.self) { group in
                for id in old[start...].prefix(32) { group.addTask { await self.remove(id) } }
                for await case let failure? in group { return failure }
                return nil
            }
            if let failure { throw failure }
        }
    }

    private func remove(_ id: RecordID) async -> StoreError? {
        do throws(StoreError) {
            try await store.delete(id)
        } catch {
            // It may have been deleted together with its namespace.
            guard case .notFound = error else { return error }
        }
        return nil
    }
}
