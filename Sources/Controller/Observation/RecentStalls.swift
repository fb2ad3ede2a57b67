import ControllerRuntime

/// Turns the stalls of the connections' thread into a line of the backlog.
///
/// Waiting TLS handshakes stall that thread long before probes wait, and other work must then begin no further ones.
struct RecentStalls {
    private static let memory: Duration = .seconds(2)

    private var count: Int = 0
    private var noticed: ContinuousClock.Instant?

    mutating func line(stalls: Int, at now: ContinuousClock.Instant) -> Backlog.Line {
        if stalls != count { (count, noticed) = (stalls, now) }
        let isRecent: Bool = noticed.map { now - $0 < Self.memory } ?? false
        return Backlog.Line("connections", count: isRecent ? 1 : 0, age: isRecent ? Self.memory : .zero)
    }
}
