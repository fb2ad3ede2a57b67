import Model
import Plans

/// One pass of a stage through the driver, at one time.
struct TimedPass<Decider: TimedStage> {
    static var now: Timestamp { Timestamp(secondsSinceEpoch: 1_800_000_000) }

    private(set) var record: Decider.Record
    /// The names of the effects, without their values.
    private(set) var effects: [String] = []
    private(set) var reasons: [String] = []
    private(set) var hasFailed = false

    init(
        _ record: Decider.Record, _ facts: Decider.Facts,
        answering answer: (Decider.Effect, inout Decider.Facts) -> Void = { _, _ in }
    ) {
        self.record = record
        var driver = StageDriver<Decider>()
        var now = Self.now
        while true {
            switch driver.next(&self.record, &now) {
            case .read: driver.take(facts)
            case .perform(let effect, var facts):
                effects.append(Mirror(reflecting: effect).children.first?.label ?? "\(effect)")
                answer(effect, &facts)
                driver.take(facts)
            case .record(let events): reasons += events.map(\.reason)
            case .end(let end):
                if case .failure = end { hasFailed = true }
                return
            }
        }
    }
}
