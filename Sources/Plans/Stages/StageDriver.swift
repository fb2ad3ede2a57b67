package import Model

/// Takes a record through one stage: it says what comes next, and its caller does it.
///
/// It waits for nothing, so the controller and the simulation run the same code.
package struct StageDriver<Decider: Stage> {
    package enum Turn {
        /// Read the facts, and pass them to ``take(_:)``.
        case read
        /// Perform the effect, note its answer in the facts, and pass them to ``take(_:)``.
        case perform(Decider.Effect, Decider.Facts)
        case record([StepEvent])
        /// The stage is over. An outcome or an error ends the pass too.
        case end(Result<Outcome?, any Error>)
    }

    private enum State {
        case reading
        case deciding
        /// The step has the effects that are still to be done; `isTaken` says whether the record is already its own.
        case performing(Step<Decider.Record, Decider.Effect>, isTaken: Bool)
        case failing(any Error)
        case ended(Result<Outcome?, any Error>)
    }

    private var state: State = .reading
    private var facts: Decider.Facts?

    package init() {}

    /// Decides as far as possible without the caller; only this changes the record.
    package mutating func next(_ record: inout Decider.Record, _ pass: inout Decider.Pass) -> Turn {
        while true {
            switch (state, facts) {
            case (.ended(let end), _): return .end(end)
            case (.failing(let error), _):
                let step: Step<Decider.Record, Never> = Decider.step(record, after: error, in: &pass)
                record = step.record
                state = .ended(step.failure.map { .failure($0) } ?? .success(step.next))
                if !step.events.isEmpty { return .record(step.events) }
            case (.reading, _), (_, nil): return .read
            case (.deciding, let facts?): state = .performing(Decider.step(record, facts, in: &pass), isTaken: false)
            case (.performing(let step, false), _) where step.countsIfEffectFails || step.effects.isEmpty:
                record = step.record
                state = .performing(step, isTaken: true)
                if !step.events.isEmpty { return .record(step.events) }
            case (.performing(let step, _), let facts?):
                if let effect = step.effects.first { return .perform(effect, facts) }
                state = Self.state(after: step)
            }
        }
    }

    /// Completes the turn `read` or `perform`.
    package mutating func take(_ answer: Decider.Facts) {
        var answer: Decider.Facts = answer
        if case .performing(var step, let isTaken) = state {
            Decider.note(step.effects.removeFirst(), in: &answer)
            state = .performing(step, isTaken: isTaken)
        } else {
            state = .deciding
        }
        facts = answer
    }

    /// Completes the turn `read` or `perform` with an error; the remaining effects are left out.
    package mutating func fail(with error: any Error) { state = .failing(error) }

    private static func state(after step: Step<Decider.Record, Decider.Effect>) -> State {
        if let failure = step.failure { return .failing(failure) }
        return step.isAskedAgain && step.next == nil ? .deciding : .ended(.success(step.next))
    }
}
