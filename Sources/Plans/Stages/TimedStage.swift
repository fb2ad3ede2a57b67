package import Model

/// A stage that is the whole pass of its loop, so that it needs only the time.
///
/// Its caller sets the time again before each turn: readings and effects can take seconds.
package protocol TimedStage: Stage where Pass == Timestamp {
    static func step(_ record: Record, _ facts: Facts, now: Timestamp) -> Step<Record, Effect>
}

extension TimedStage {
    package static func step(_ record: Record, _ facts: Facts, in now: inout Timestamp) -> Step<Record, Effect> {
        step(record, facts, now: now)
    }
}

extension Step {
    /// The same decision as a step that has no effects.
    init(adopting other: Step<Record, Never>) {
        self.init(other.record)
        events = other.events
        next = other.next
        failure = other.failure
    }
}
