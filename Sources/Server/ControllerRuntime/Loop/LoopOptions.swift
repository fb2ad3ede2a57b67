public import Model

public struct LoopOptions: Sendable {
    /// How many records are processed at once.
    public var workers = 8
    /// The time limit of a pass; a longer pass is cancelled and counts as failed.
    public var timeout: Duration = .seconds(60)
    public var backoff: Backoff = Backoff(first: .milliseconds(500), cap: .seconds(120))
    /// The random variation of that delay, so that records that failed together are not retried together.
    public var retryJitter: Jitter = Jitter(0.2)
    /// The random variation of requested delays, so that thousands of records are not processed at the same moment.
    public var jitter = Jitter(0.1)
    /// The time over which the first passes after a start are spread.
    public var startSpread: Duration = .zero
    /// How long a status without news may stay unwritten after the last write.
    ///
    /// After a crash of the controller, the times in a record can be out of date by this much.
    public var routineAge: Duration = .seconds(60)
    /// Whether the loop continues with a status in memory while the store takes no writes.
    ///
    /// This is only for reconcilers that change no member: the others store each step before they take it.
    public var continuesUnstored: Bool = false
    /// Which passes give way under overload; nil if none does.
    public var precedence: Precedence?

    public init() {}
}
