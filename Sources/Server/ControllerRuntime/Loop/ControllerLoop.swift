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
    private let limits: TimeLimits<Time>
    private let metrics: LoopMetrics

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
        limits = TimeLimits(options.timeout, clock: clock)
        self.metrics = LoopMetrics(metrics, kind: Object.kind.name) { queues.counts }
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
            group.addTask { [self] in await limits.run() }
            await queues.run(late: metrics.began) { [self] id in await work(on: id) }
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
                metrics.relisted()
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

    private func work(on id: RecordID) async -> WorkQueue<RecordID, Time>.Result {
        let pass = String(UInt32.random(in: 0 ... .max), radix: 36)
        return await LogContext.with(["record": .describing(id), "pass": .text(pass)]) {
            let start = clock.now
            let verdict = await verdict(on: id)
            conclude(verdict, took: start.duration(to: clock.now))
            return next(after: verdict)
        }
    }

    /// The result of a pass, including that of storing the record.
    private enum Verdict {
        case settled
        case again(after: Duration, because: String)
        case failed(any Error)
        case terminal(any Error)
        case gone
        case stopped
    }

    private func verdict(on id: RecordID) async -> Verdict {
        let record: Record
        let base: Object
        do throws(StoreError) {
            record = try await store.get(id)
            base = try record.decoded(as: Object.self)
            if base.metadata.annotations[ObjectMeta.heldKey] != nil { return try await verdict(onHeld: base) }
        } catch {
            return Self.verdict(of: error)
        }
        let (object, result) = await Pass(reconciler: reconciler, limits: limits, limit: options.timeout).run(on: base)
        // A pass that was interrupted by the stop of the controller says nothing about the record.
        if Task.isCancelled { return .stopped }
        do throws(StoreError) {
            if object != base || !record.isCommitted, !isShown(object, since: base, record) {
                _ = try await store.writeBack(object, since: base)
                metrics.wrote()
            }
        } catch {
            guard isKept(object, since: base, record, despite: error) else { return Self.verdict(of: error) }
        }
        switch result {
        case .success(.settled): return .settled
        case .success(.again(let delay, let reason)): return .again(after: delay, because: reason)
        case .failure(let error as TerminalError): return .terminal(error)
        case .failure(let error): return .failed(error)
        }
    }

    /// A held record may be older than what it describes, so not even its deletion has an effect.
    private func verdict(onHeld base: Object) async throws(StoreError) -> Verdict {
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

    private static func verdict(of error: StoreError) -> Verdict {
        switch error {
        case .notFound: .gone
        case .invalid, .refused: .terminal(error)
        case .alreadyExists, .conflict, .expired, .full, .corrupt, .locked, .unavailable, .keyMissing, .badKeys:
            .failed(error)
        }
    }

    /// Counts and logs the end of every pass.
    private func conclude(_ verdict: Verdict, took: Duration) {
        let outcome: String
        switch verdict {
        case .settled:
            outcome = "settled"
            logger.debug("Reconciled", ["took": .duration(took)])
        case .again(let delay, let reason):
            outcome = "again"
            logger.debug(
                "Reconciled; the next pass is scheduled",
                ["after": .duration(delay), "because": .text(reason), "took": .duration(took)])
        case .failed(let error):
            outcome = "failed"
            logger.warning("The pass failed and is retried", ["error": .text("\(error)"), "took": .duration(took)])
        case .terminal(let error):
            outcome = "terminal"
            logger.error(
                "The pass failed and is not retried until the record changes",
                ["error": .text("\(error)"), "took": .duration(took)])
        case .gone:
            outcome = "gone"
            logger.debug("The record is deleted", [:])
        case .stopped: outcome = "stopped"
        }
        metrics.passEnded(outcome, took: took)
    }

    private func next(after verdict: Verdict) -> WorkQueue<RecordID, Time>.Result {
        switch verdict {
        case .settled, .terminal, .stopped: return .rest
        case .again(let delay, _):
            var random = SystemRandomNumberGenerator()
            return .again(after: options.jitter.applied(to: delay, using: &random))
        case .failed: return .failed
        case .gone: return .gone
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
