public import Model

/// Decides when the members' hashes may be compared again.
///
/// HashKV and the count of keys stop the writes of a member while they run, which takes longer with more data. So they
/// may use at most 1 % of the time, whatever interval the inspection has. In between, only revisions are compared.
///
/// A member that hangs during a comparison looks like one that hashes for a long time. A long duration therefore counts
/// only if the next comparison is as long.
public struct ComparisonBudget: Sendable, Equatable {
    /// The share of time for comparisons: one part in this number.
    static let share = 100
    /// The share while a member was not compared since it started or answers again.
    static let urgentShare = 10
    /// The longest time between two comparisons; older hashes do not show the present state.
    static let longestPause = Duration.seconds(1800)

    /// The pauses from the second comparison in a row that gave no result.
    private static let retries: Backoff = Backoff(first: .seconds(60), cap: longestPause)

    /// How many comparisons in a row gave no result.
    var undecided: Int = 0
    private var lastEnd: Timestamp?
    private var lastDuration: Duration?
    private var cost = Duration.zero

    public init() {}

    /// Whether the members may be compared now.
    ///
    /// - Parameters:
    ///   - now: The current time.
    ///   - isUrgent: Whether a member that answers was not compared since it started or answers again.
    /// - Returns: false while the last comparison is too recent for its duration.
    public func isDue(at now: Timestamp, isUrgent: Bool = false) -> Bool {
        guard let lastEnd, now >= lastEnd else { return true }
        if undecided > 1, now - lastEnd < Self.retries.delay(afterFailures: undecided - 1) { return false }
        return now - lastEnd >= min(cost * (isUrgent ? Self.urgentShare : Self.share), Self.longestPause)
    }

    /// Notes a comparison.
    ///
    /// - Parameters:
    ///   - duration: The time of the slowest member, with or without an answer.
    ///   - fastest: The time of the fastest member that answered; nil if none did.
    ///   - now: When the comparison ended.
    public mutating func spend(_ duration: Duration, fastest: Duration?, endingAt now: Timestamp) {
        cost = min(duration, lastDuration ?? fastest ?? .zero)
        lastDuration = duration
        lastEnd = now
    }
}
