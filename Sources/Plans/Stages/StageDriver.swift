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

    private var state: StageState = .reading
    /// The state after the effects.
    private var sequel: StageState = .deciding
    /// Nil until they are read, and while the caller has them; facts can be large, so they are moved and not copied.
    private var facts: Decider.Facts?
    /// The effects that are still to be done.
    private var effects: [Decider.Effect] = []
    /// The step whose record and events wait for these effects.
    private var waiting: Step<Decider.Record, Decider.Effect>?

    package init() {}

    /// Decides as far as possible without the caller; only this changes the record.
    package mutating func next(_ record: inout Decider.Record, _ pass: inout Decider.Pass) -> Turn {
        switch state {
        case .reading: .read
        case .deciding: decide(&record, &pass)
        case .performing: perform(&record, &pass)
        case .failing(let error): decide(&record, after: error, &pass)
        case .ended(let end): .end(end)
        }
    }

    // A generic function looks up the types of all its branches at each call, so each state has a function of its own.

    @inline(never)
    private mutating func decide(_ record: inout Decider.Record, _ pass: inout Decider.Pass) -> Turn {
        guard let known = facts.take() else { return .read }
        let step: Step<Decider.Record, Decider.Effect> = Decider.step(record, known, in: &pass)
        facts = known
        effects = step.effects
        sequel = Self.state(after: step)
        state = effects.isEmpty ? sequel : .performing
        guard step.countsIfEffectFails || effects.isEmpty else {
            waiting = step
            return next(&record, &pass)
        }
        record = step.record
        return step.events.isEmpty ? next(&record, &pass) : .record(step.events)
    }

    @inline(never)
    private mutating func perform(_ record: inout Decider.Record, _ pass: inout Decider.Pass) -> Turn {
        if !effects.isEmpty, let known = facts.take() { return .perform(effects[0], known) }
        state = sequel
        guard let step = waiting.take() else { return next(&record, &pass) }
        record = step.record
        return step.events.isEmpty ? next(&record, &pass) : .record(step.events)
    }

    @inline(never)
    private mutating func decide(_ record: inout Decider.Record, after error: any Error, _ pass: inout Decider.Pass)
        -> Turn
    {
        let step: Step<Decider.Record, Never> = Decider.step(record, after: error, in: &pass)
        state = .ended(step.failure.map { .failure($0) } ?? .success(step.next))
        record = step.record
        return step.events.isEmpty ? next(&record, &pass) : .record(step.events)
    }

    /// Completes the turn `read` or `perform`.
    package mutating func take(_ answer: consuming Decider.Facts) {
        if case .performing = state { Decider.note(effects.remove(at: 0), in: &answer) }
        if case .reading = state { state = .deciding }
        facts = consume answer
    }

    /// Completes the turn `read` or `perform` with an error; the remaining effects are left out.
    package mutating func fail(with error: any Error) { state = .failing(error) }

    private static func state(after step: Step<Decider.Record, Decider.Effect>) -> StageState {
        if let failure = step.failure { return .failing(failure) }
        return step.isAskedAgain && step.next == nil ? .deciding : .ended(.success(step.next))
    }
}

private enum StageState {
    case reading
    case deciding
    case performing
    case failing(any Error)
    case ended(Result<Outcome?, any Error>)
}
