/// Estimates how many transactions a destination takes in order, which is how many are worth sending at once.
///
/// When one overtakes another, all pending ones are rejected and sent again. A member on several processors does that
/// every few transactions. With a full window it would spend its time on rejections, and never catch up with a busy
/// source. If the runs are shorter than a `ReplayChain`, chains are sent for a while.
///
/// Until its restart, a destination runs with `GOMAXPROCS=1`, because otherwise transactions arrive out of order.
struct ReplayPace {
    /// The transactions that were applied since the last rejection.
    private var run: Int = 0
    /// The average of the former runs, in which the latest counts a quarter.
    private(set) var usualRun: Int
    /// How many more revisions are chained before the order of the destination is tested again.
    private var chained: Int = 0

    var prefersChains: Bool { chained > 0 }

    /// Starts with the assumption that a full window stays in order.
    init(width: Int) { usualRun = width }

    /// How many transactions should be pending; with a few more than usually succeed, a longer run can show.
    var width: Int { max(run, usualRun) + 3 }

    /// Notes applied transactions.
    mutating func applied(_ count: Int) {
        if prefersChains { chained -= count } else { run += count }
    }

    /// Notes that the pending transactions were rejected; `limit` is the largest width that can be used.
    mutating func rejected(limit: Int) {
        (usualRun, run) = ((3 * usualRun + min(run, 4 * limit)) / 4, 0)
        chained = usualRun < ReplayChain.longest ? 256 : 0
    }
}
