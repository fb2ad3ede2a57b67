package import Model

/// Performs the effects of a step; it decides nothing and changes no status.
package protocol EffectExecutor<Record, Effect>: Sendable {
    associatedtype Record: Resource
    associatedtype Effect: Sendable

    /// Performs one effect, or starts it as a job.
    func perform(_ effect: Effect, for record: Record) async throws
}

extension EffectExecutor {
    /// Takes a step: replaces the record, records the events, and performs the effects in their order.
    ///
    /// - Returns: The end of the pass; nil if it continues.
    /// - Throws: The first error of an effect, or the failure of the step.
    package func take(
        _ step: Step<Record, Effect>, _ record: inout Record, events: EventRecorder
    ) async throws -> Outcome? {
        record = step.record
        events.record(step.events, for: record)
        for effect in step.effects { try await perform(effect, for: record) }
        if let failure = step.failure { throw failure }
        return step.next
    }
}
