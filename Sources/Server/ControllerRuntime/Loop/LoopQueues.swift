import Store
import Synchronization

/// The queues of one loop; a record always belongs to the same one.
struct LoopQueues<Time: Clock>: Sendable where Time.Duration == Duration {
    typealias Queue = WorkQueue<RecordID, Time>

    /// The pause of a worker that has given way for seconds; without it, one worker takes as much CPU as all backups together.
    private static var rest: Duration { .seconds(2) }

    private let main: Queue
    private let deferred: [(records: Precedence.Deferrable, queue: Queue)]
    private let workers: Int
    private let precedence: Precedence?

    init(_ options: LoopOptions, clock: Time) {
        func makeQueue() -> Queue { Queue(clock: clock, backoff: options.backoff, jitter: options.retryJitter) }
        (main, workers, precedence) = (makeQueue(), options.workers, options.precedence)
        deferred = (options.precedence?.deferrable ?? []).map { ($0, makeQueue()) }
        guard let backlog = precedence?.backlog, let work = precedence?.work else { return }
        backlog.add(rank: 0) { [main] in main.line(work) }
        if let new = precedence?.new {
            backlog.add(rank: Precedence.rankOfNew) { [main] in main.line(new, ofNew: true) }
        }
        for (records, queue) in deferred { backlog.add(rank: records.rank) { queue.line(records.work) } }
    }

    subscript(id: RecordID) -> Queue { deferred.first { $0.records.contains(id) }?.queue ?? main }

    var counts: (waiting: Int, running: Int, timed: Int) {
        deferred.map(\.queue.counts).reduce(main.counts) { ($0.0 + $1.0, $0.1 + $1.1, $0.2 + $1.2) }
    }

    /// Runs all queues until the task is cancelled.
    func run(late: @escaping @Sendable (Duration) -> Void, work: @escaping @Sendable (RecordID) async -> Queue.Result)
        async
    {
        await withDiscardingTaskGroup { group in
            for (records, queue) in deferred {
                group.addTask { await run(queue, of: records, late: late, work: work) }
            }
            let forNew: Int = precedence == nil ? workers : Precedence.fewWorkers
            await main.run(
                workers: workers, forNew: givesWay(Precedence.rankOfNew) ? 1 : forNew, late: late, work: work)
        }
    }

    private func run(
        _ queue: Queue, of records: Precedence.Deferrable, late: (Duration) -> Void,
        work: @escaping @Sendable (RecordID) async -> Queue.Result
    ) async {
        let ramp: Mutex<WorkerRamp> = Mutex(WorkerRamp(most: min(workers, records.workers)))
        let current: @Sendable () -> WorkerRamp = {
            let (givesWay, hasWaiting): (Bool, Bool) = (self.givesWay(records.rank), queue.counts.waiting > 0)
            return ramp.withLock { ramp in
                ramp.note(givesWay: givesWay, hasWaiting: hasWaiting, at: .now)
                return ramp
            }
        }
        await queue.run(workers: current().workers, late: late) { id in
            let result: Queue.Result = await work(id)
            // The sleep fails only if the loop stops.
            if queue.counts.waiting > 0, current().rests { try? await Task.sleep(for: Self.rest) }
            return result
        }
    }

    private func givesWay(_ rank: Int) -> Bool { precedence?.backlog.precedes(rank) ?? false }
}
