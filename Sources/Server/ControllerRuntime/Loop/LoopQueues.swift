import Store

/// The queues of one loop; a record always belongs to the same one.
struct LoopQueues<Time: Clock>: Sendable where Time.Duration == Duration {
    typealias Queue = WorkQueue<RecordID, Time>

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
                group.addTask {
                    await queue.run(workers: limit(records.workers, of: records.rank), late: late, work: work)
                }
            }
            await main.run(workers: workers, forNew: limit(.few, of: Precedence.rankOfNew), late: late, work: work)
        }
    }

    private func limit(_ wanted: Precedence.Workers, of rank: Int) -> Int {
        min(workers, precedence?.limit(wanted, of: rank) ?? workers)
    }
}
