import Model

/// The facts of a step that is decided in rounds, because its status may be written only after its effects succeeded.
///
/// A round that needs an effect or a reading returns the record unchanged, with that one effect. The worker performs
/// it and notes the answer here, and the step is asked again. The round without an effect has the new record and the
/// events. If an effect fails, the record therefore stays as it was, and the next pass starts with empty facts.
package protocol RoundFacts: Sendable {
    associatedtype Effect: Equatable, Sendable

    /// The effects that have succeeded in this pass.
    var done: [Effect] { get set }
}

/// Ends a round: the decision continues after this effect.
struct Awaited<Effect: Sendable>: Error {
    let effect: Effect

    /// The step of such a round.
    func step<Record>(_ record: Record) -> Step<Record, Effect> {
        var step = Step<Record, Effect>(record)
        step.effects = [effect]
        step.isAskedAgain = true
        return step
    }
}

extension RoundFacts {
    /// Continues only after these effects have succeeded, in this order; their answers are then among the facts.
    func after(_ effects: Effect...) throws(Awaited<Effect>) {
        if let effect = effects.first(where: { !done.contains($0) }) { throw Awaited(effect: effect) }
    }
}
