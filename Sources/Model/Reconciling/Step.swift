/// What a pure function has decided for a record: its next state, and what is to be done.
///
/// The record is stored at the end of the pass. An effect that cannot be undone therefore follows only from a status
/// that an earlier pass stored. Every effect can run twice without harm.
package struct Step<Record: Sendable, Effect: Sendable>: Sendable {
    /// The record with its new status, finalizers and annotations.
    package var record: Record
    /// What the executor does, in this order.
    package var effects: [Effect] = []
    package var events: [StepEvent] = []
    /// Ends the pass; nil lets it continue.
    package var next: Outcome?
    /// Ends the pass as failed, after its effects; the record is stored all the same.
    package var failure: (any Error)?
    /// Whether ``record`` and ``events`` are taken before the effects.
    ///
    /// If not, the effects get the former record, and it stays as it was if one of them fails.
    package var countsIfEffectFails: Bool = true
    /// Whether the step is asked again after its effects, with their answers among the facts.
    package var isAskedAgain: Bool = false

    /// Creates the step that changes nothing.
    package init(_ record: Record) {
        self.record = record
    }

    package init(_ record: Record, failing error: any Error) {
        self.record = record
        failure = error
    }

    package var endsPass: Bool { next != nil || failure != nil }

    /// Adds the event of an expected transition.
    package mutating func normal(_ reason: String, _ message: String) {
        events.append(StepEvent(isWarning: false, reason: reason, message: message))
    }

    /// Adds the event of a problem.
    package mutating func warning(_ reason: String, _ message: String) {
        events.append(StepEvent(isWarning: true, reason: reason, message: message))
    }

    /// Continues with the step of one feature, which began from ``record``.
    package mutating func include<Part>(_ part: Step<Record, Part>, as effect: (Part) -> Effect) {
        record = part.record
        effects += part.effects.map(effect)
        events += part.events
        next = part.next ?? next
        failure = part.failure ?? failure
        countsIfEffectFails = countsIfEffectFails && part.countsIfEffectFails
        isAskedAgain = isAskedAgain || part.isAskedAgain
    }
}

/// An event that a step has decided to record.
package struct StepEvent: Sendable, Equatable {
    package let isWarning: Bool
    package let reason: String
    package let message: String
}
