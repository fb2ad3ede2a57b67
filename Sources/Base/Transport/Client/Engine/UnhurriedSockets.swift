/// The sockets of streams whose messages may wait a little, so that one wake-up serves many of them.
///
/// Waking a thread costs more than handling a small message. A single message is read at once. While messages follow
/// each other closely, all sockets are read in rounds with a pause between them. Only the engine's thread uses it.
final class UnhurriedSockets {
    /// Decides when the next round begins.
    struct Pace {
        /// The engine rounds its waits up by a millisecond.
        static let pause: Duration = .milliseconds(9)

        /// The end of the present pause; nil if the next event begins a round.
        private(set) var nextRound: ContinuousClock.Instant?
        private var lastRound: ContinuousClock.Instant?

        /// Notes a round; `hasMore` says that a pause would limit the throughput.
        mutating func noteRound(at now: ContinuousClock.Instant, hadEvents: Bool, hasMore: Bool) {
            let isFrequent: Bool = nextRound != nil || lastRound.map { now - $0 < Self.pause } ?? false
            nextRound = hadEvents && isFrequent && !hasMore ? now + Self.pause : nil
            lastRound = now
        }
    }

    /// The poller to which the sockets report.
    let poller: Poller
    private(set) var pace: Pace = Pace()
    private let parent: Poller
    private var events: [Poller.Event] = []

    /// Creates a set that reports to `parent` with the tag `Poller.unhurried`; nil if no file descriptor is free.
    init?(in parent: Poller) {
        guard let poller = Poller() else { return nil }
        self.poller = poller
        self.parent = parent
        guard parent.watch(poller, tag: Poller.unhurried, isOn: true) else { return nil }
    }

    deinit { poller.close() }

    /// Passes the events of all sockets to `handle`, which returns whether its socket had much to read.
    func runRound(_ handle: (Poller.Event) -> Bool) {
        poller.wait(milliseconds: 0, into: &events)
        var hasMore: Bool = events.count == Poller.capacity
        for event in events where handle(event) { hasMore = true }
        let wasPaused: Bool = pace.nextRound != nil
        pace.noteRound(at: .now, hadEvents: !events.isEmpty, hasMore: hasMore)
        if wasPaused != (pace.nextRound != nil) { parent.watch(poller, tag: Poller.unhurried, isOn: wasPaused) }
    }
}
