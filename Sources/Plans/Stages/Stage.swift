package import Model

/// One part of a pass over a record: facts are read, a pure step decides, and its effects are performed.
///
/// A stage only decides. The controller has a worker that reads and performs for it, and the simulation has a model.
/// Both follow the turns of a ``StageDriver``.
package protocol Stage: SendableMetatype {
    associatedtype Record: Sendable
    /// What the stages of one pass share, such as its time.
    associatedtype Pass
    /// What the step must know besides the record. Reading it changes nothing.
    associatedtype Facts = Void
    associatedtype Effect: Sendable = Never

    static func step(_ record: Record, _ facts: Facts, in pass: inout Pass) -> Step<Record, Effect>

    /// Decides what it means that the reading, an effect or the step has failed. By default the pass fails.
    static func step(_ record: Record, after error: any Error, in pass: inout Pass) -> Step<Record, Never>

    /// Notes that an effect has succeeded, for a step that is asked again.
    static func note(_ effect: Effect, in facts: inout Facts)
}

extension Stage {
    package static func step(_ record: Record, after error: any Error, in _: inout Pass) -> Step<Record, Never> {
        Step(record, failing: error)
    }

    package static func note(_: Effect, in _: inout Facts) {}
}

extension Stage where Facts: RoundFacts, Facts.Effect == Effect {
    package static func note(_ effect: Effect, in facts: inout Facts) { facts.done.append(effect) }
}
