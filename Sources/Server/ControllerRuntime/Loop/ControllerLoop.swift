internal import Model
public import Store
public import Telemetry

/// The reconcile loop of one kind: watches records, runs passes over them, and stores the results.
///
/// Changes, wake-ups, timers and failures all add records to one queue, which holds each record once. A pass always
/// reads the whole record, so a missed change does no harm as long as a later one adds the record again.
public final class ControllerLoop<Work: Reconciler, Time: Clock>: Component where Time.Duration == Duration {
    public typealias Object = Work.Object

    private let reconciler: Work
    private let store: RecordStore
    private let options: LoopOptions
    private let filter: ChangeFilter
    private let related: [RelatedRecords]
    private let clock: Time
    private let logger: Logger
    private let queues: LoopQueues<Time>
    private let passes: PassRunner<Time>

    /// Creates the loop of a reconciler.
    ///
    /// - Parameters:
    ///   - reconciler: Runs the passes.
    ///   - store: The store of the records.
    ///   - wakeups: Wakes records of this loop.
    ///   - options: Limits and intervals.
    ///   - filter: Which changes of a record need a pass; creation and deletion always do.
    ///   - related: Records of other kinds that wake records of this one.
    ///   - clock: The clock for timers and delays.
    ///   - logger: Logs passes.
    ///   - metrics: Counts passes.
    public init(
        _ reconciler: Work, store: RecordStore, wakeups: Wakeups, options: LoopOptions = LoopOptions(),
        filter: ChangeFilter = .exceptStatus, related: [RelatedRecords] = [], clock: Time, logger: Logger,
        metrics: MetricsRegistry
    ) {
        self.reconciler = reconciler
        self.store = store
        self.options = options
        self.filter = filter
        self.related = related
        self.clock = clock
        self.logger = logger
        let queues: LoopQueues<Time> = LoopQueues(options, clock: clock)
        self.queues = queues
        passes = PassRunner(of: Object.kind.name, options, clock: clock, logger: logger, metrics: metrics) {
            queues.counts
        }
        wakeups.listen(for: Object.kind) { queues[$0].add($0) }
    }

    public var name: String { "\(Object.kind.name) loop" }

    public var counts: (waiting: Int, running: Int, timed: Int) { queues.counts }

    /// Runs until the task is cancelled.
    public func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in
                await listen(to: Object.kind) { hear($0, isPresent: $1) }
            }
            for related in related {
                group.addTask { [self] in
                    await listen(to: related.kind) { hear($0, isPresent: $1, of: related) }
                }
            }
            group.addTask { [self] in await passes.enforceLimit() }
            await queues.run(late: passes.began) { [self] id in await passes.run(on: id) { await verdict(on: id) } }
        }
    }

    // MARK: Watching

    /// Watches a kind until cancelled; if the watch loses events, all records are listed again.
    private func listen(to kind: Kind, _ hear: (RecordWatchEvent, _ isPresent: Bool) -> Void) async {
        var failures = 0
        while !Task.isCancelled {
            do throws(StoreError) {
                var isPresent = true
                for try await event in store.watch(StoreQuery(kind), from: .present) {
                    failures = 0
                    if case .complete = event { isPresent = false }
                    hear(event, isPresent)
                }
                return  // Cancelled, or the store was closed.
            } catch {
                passes.metrics.relisted()
                failures += 1
                logger.warning(
                    "The watch of a kind failed; all its records are listed again",
                    ["kind": .text(kind.name), "error": .describing(error)])
                if case .expired = error, failures == 1 { continue }
                var random = SystemRandomNumberGenerator()
                let delay = options.retryJitter.applied(
                    to: options.backoff.delay(afterFailures: failures), using: &random)
                do { try await clock.sleep(for: delay) } catch { return }
            }
        }
    }

    private func hear(_ event: RecordWatchEvent, isPresent: Bool) {
        switch event {
        case .added(let record) where isPresent && options.startSpread > .zero:
            queues[record.id].add(record.id, after: options.startSpread * Double.random(in: 0..<1))
        case .added(let record) where isPresent: queues[record.id].addRoutine(record.id)
        case .added(let record) where options.precedence?.new != nil: queues[record.id].addNew(record.id)
        case .added(let record), .deleted(let record): queues[record.id].add(record.id)
        case .modified(let new, from: let old):
            if filter.accepts(new, from: old) { queues[new.id].add(new.id) }
        case .complete, .bookmark: break
        }
    }

    private func hear(_ event: RecordWatchEvent, isPresent: Bool, of related: RelatedRecords) {
        let concerned: [RecordID]
        switch event {
        case .added(let record), .deleted(let record): concerned = related.concerned(record)
        case .modified(let new, from: let old):
            guard related.filter.accepts(new, from: old) else { return }
            concerned = Array(Set(related.concerned(old) + related.concerned(new)))
        case .complete, .bookmark: return
        }
        for id in concerned { isPresent ? queues[id].addRoutine(id) : queues[id].add(id) }
    }

    // MARK: Passes

    private func verdict(on id: RecordID) async -> PassVerdict {
        let record: Record
        let base: Object
        do throws(StoreError) {
            record = try await store.get(id)
            base = try record.decoded(as: Object.self)
            if base.metadata.annotations[ObjectMeta.heldKey] != nil { return try await verdict(onHeld: base) }
        } catch {
            return Self.verdict(of: error)
        }
        let (object, result) = await passes.limited(base) { [reconciler] in try await reconciler.reconcile(&$0) }
        // A pass that was interrupted by the stop of the controller says nothing about the record.
        if Task.isCancelled { return .stopped }
        do throws(StoreError) {
            if object != base || !record.isCommitted, !isShown(object, since: base, record) {
                try await write(object, since: base)
                passes.metrics.wrote()
            }
        } catch {
            guard isKept(object, since: base, record, despite: error) else { return Self.verdict(of: error) }
        }
        return PassVerdict(result)
    }

    /// Stores the result of a pass, and in the same commit the work that it has finished.
    private func write(_ object: Object, since base: Object) async throws(StoreError) {
        let work: [JournalWrite] = reconciler.finishedWork(object, since: base, at: .now)
        guard !work.isEmpty else {
            _ = try await store.writeBack(object, since: base)
            return
        }
        let note: JournalNote = JournalNote { _, _ in work }
        _ = try await note.inForce { () async throws(StoreError) in try await store.writeBack(object, since: base) }
    }

    /// A held record may be older than what it describes, so not even its deletion has an effect.
    private func verdict(onHeld base: Object) async throws(StoreError) -> PassVerdict {
        guard base.metadata.deletionTimestamp != nil else { return .settled }
        var object: Object = base
        object.metadata.finalizers.removeAll { $0.hasPrefix("lodestone.dev/") }
        _ = try await store.writeBack(object, since: base)
        return .settled
    }

    /// Shows a status without news to clients without writing it, unless the last write is too long ago.
    private func isShown(_ object: Object, since base: Object, _ record: Record) -> Bool {
        guard object.metadata == base.metadata, object == base || reconciler.isRoutine(object, since: base) else {
            return false
        }
        return store.refresh(object, since: record, limit: reconciler.routineAge(of: object) ?? options.routineAge)
    }

    /// Keeps a status in memory that the store cannot take, if the loop may continue so; a later write includes it.
    private func isKept(_ object: Object, since base: Object, _ record: Record, despite error: StoreError) -> Bool {
        guard options.continuesUnstored, object.metadata == base.metadata else { return false }
        switch error {
        case .full, .unavailable: return store.refresh(object, since: record, limit: .seconds(365 * 86_400))
        default: return false
        }
    }

    private static func verdict(of error: StoreError) -> PassVerdict {
        switch error {
        case .notFound: .gone
        case .invalid, .refused: .terminal(error)
        case .alreadyExists, .conflict, .expired, .full, .corrupt, .locked, .unavailable, .keyMissing, .badKeys:
            .failed(error)
        }
    }
}

extension ControllerLoop where Time == ContinuousClock {
    /// Creates the loop with the system clock; see the other initialiser.
    public convenience init(
        _ reconciler: Work, store: RecordStore, wakeups: Wakeups, options: LoopOptions = LoopOptions(),
        filter: ChangeFilter = .exceptStatus, related: [RelatedRecords] = [], logger: Logger, metrics: MetricsRegistry
    ) {
        self.init(
            reconciler, store: store, wakeups: wakeups, options: options, filter: filter, related: related,
            clock: ContinuousClock(), logger: logger, metrics: metrics)
    }
}
