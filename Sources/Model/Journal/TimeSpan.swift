/// The time from `start` up to, but not including, `end`.
public struct TimeSpan: Structure, Hashable {
    public var start: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var end: Timestamp = Timestamp(secondsSinceEpoch: 0)

    public init() {}

    /// An end before the start gives an empty span.
    public init(_ start: Timestamp, _ end: Timestamp) {
        self.start = start
        self.end = max(start, end)
    }

    public var duration: Duration { end - start }

    /// The part that is also in another span; nil if there is none.
    public func clipped(to other: TimeSpan) -> TimeSpan? {
        let (first, last): (Timestamp, Timestamp) = (max(start, other.start), min(end, other.end))
        return first < last ? TimeSpan(first, last) : nil
    }

    public static let fields: [Field<TimeSpan>] = [
        Field("start", \.start, "When it began."),
        Field("end", \.end, "When it ended."),
    ]
}

extension [TimeSpan] {
    /// The same times in order, with the spans that touch or overlap joined.
    public var joined: [TimeSpan] {
        var result: [TimeSpan] = []
        for span in sorted(by: { $0.start < $1.start }) {
            if let last = result.last, span.start <= last.end {
                result[result.count - 1].end = Swift.max(last.end, span.end)
            } else {
                result.append(span)
            }
        }
        return result
    }

    /// The parts of a period that none of the spans covers, in order.
    public func gaps(in period: TimeSpan) -> [TimeSpan] {
        var (result, next): ([TimeSpan], Timestamp) = ([], period.start)
        for span in compactMap({ $0.clipped(to: period) }).joined {
            if next < span.start { result.append(TimeSpan(next, span.start)) }
            next = span.end
        }
        return next < period.end ? result + [TimeSpan(next, period.end)] : result
    }
}
