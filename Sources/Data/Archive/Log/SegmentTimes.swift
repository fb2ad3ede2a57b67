package import Model

/// When the changes of a segment were received.
package struct SegmentTimes: Sendable {
    package let earliest: Timestamp
    package let latest: Timestamp
    /// The time up to which no later change had happened; nil if that is unknown.
    package let covered: Timestamp?
    /// Whether all changes were received as they happened, and the clock did not go back between them.
    let isRegular: Bool

    package init(_ segment: LogSegment) {
        let times: [Timestamp] = segment.entries.map { $0.time }
        (earliest, latest, covered) = (times.min() ?? segment.time, times.max() ?? segment.time, segment.completeTime)
        isRegular = zip(times, times.dropFirst()).allSatisfy { $0 <= $1 } && !segment.entries.contains { $0.isCaughtUp }
    }
}
