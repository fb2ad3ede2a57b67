package import Model

/// The time in which this controller has watched, as far as the journal does not have it yet.
package struct WatchedTime: Sendable {
    /// The longest time between two pulses of a controller that runs.
    private static let longestPause: Duration = .seconds(10)
    /// How often a quiet fleet's time is written; after a crash, so much is Unknown although it was watched.
    private static let interval: Duration = .seconds(30)

    private var earlier: [TimeSpan] = []
    private var present: TimeSpan
    /// Whether the controller runs, but cannot read the fleet; such time is not watched.
    package private(set) var isBlind: Bool = false

    package init(at now: Timestamp) { present = TimeSpan(now, now) }

    package var isDue: Bool { !earlier.isEmpty || !isBlind && present.duration >= Self.interval }

    /// Begins or ends a blind time at the last pulse.
    package mutating func note(isBlind: Bool) {
        guard isBlind != self.isBlind else { return }
        if isBlind { earlier.append(present) }
        present = TimeSpan(present.end, present.end)
        self.isBlind = isBlind
    }

    /// Extends the time; returns the gap if the process was stopped or the clock was set.
    package mutating func pulse(at now: Timestamp) -> TimeSpan? {
        guard now < present.end || now - present.end > Self.longestPause else {
            present.end = now
            return nil
        }
        let gap: TimeSpan = TimeSpan(min(present.end, now), now)
        if !isBlind { earlier.append(present) }
        present = TimeSpan(now, now)
        return gap
    }

    /// The writes for the time since the last call; if they fail, that time stays Unknown.
    package mutating func takeWrites() -> [JournalWrite] {
        defer { (earlier, present) = ([], TimeSpan(present.end, present.end)) }
        let spans: [TimeSpan] = isBlind ? earlier : earlier + [present]
        return spans.map { JournalWrite(.controller, .watched($0)) }
    }
}
