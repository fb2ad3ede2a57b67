public import Model
import Synchronization
import Transport

/// Estimates the clock of a server whose answers contain its time in whole seconds.
///
/// Each answer limits the difference between the clocks to one second plus the duration of the request. Many answers
/// together limit it to some milliseconds. Expiration times refer to this clock.
public final class EtcdV2Clock: Sendable {
    private struct Bounds {
        var low = Int64.min
        var high = Int64.max
    }

    private let bounds = Mutex(Bounds())

    /// Creates a clock without observations, which is equal to the local clock.
    public init() {}

    /// Adds the `Date` of an answer that was requested and received at two local times.
    public func observe(_ date: Timestamp, sent: Timestamp, received: Timestamp) {
        let second: Int64 = 1_000_000_000
        let low = date.nanosecondsSinceEpoch - received.nanosecondsSinceEpoch
        let high = date.nanosecondsSinceEpoch + second - sent.nanosecondsSinceEpoch
        bounds.withLock { bounds in
            let (newLow, newHigh) = (max(bounds.low, low), min(bounds.high, high))
            // One of the clocks was changed, so earlier observations are ignored.
            bounds = newLow <= newHigh ? Bounds(low: newLow, high: newHigh) : Bounds(low: low, high: high)
        }
    }

    /// How far the server's clock is ahead of the local clock; zero while the observations allow it.
    public var offset: Duration {
        let bounds = bounds.withLock { $0 }
        guard bounds.low != .min, bounds.low > 0 || bounds.high < 0 else { return .zero }
        return .nanoseconds(bounds.low + (bounds.high - bounds.low) / 2)
    }

    /// The current time of the server.
    public var now: Timestamp { Timestamp.now + offset }

    /// Reads the header field `Date` (RFC 9110, section 5.6.7): `Sat, 21 Nov 2026 17:09:43 GMT`.
    ///
    /// It also reads the obsolete forms `Saturday, 21-Nov-26 17:09:43 GMT` and `Sat Nov 21 17:09:43 2026`.
    package static func moment(httpDate text: String) -> Timestamp? {
        // The upper limit keeps differences in nanoseconds in range.
        let seconds: Int64 = CurlText.seconds(httpDate: text)
        return (0..<7_000_000_000).contains(seconds) ? Timestamp(secondsSinceEpoch: seconds) : nil
    }
}
