import ControllerRuntime
import Model
import Plans

/// Performs the effects of a step that is decided in rounds (see `RoundFacts`); it changes no status.
protocol RoundExecutor: Sendable {
    associatedtype Facts: RoundFacts

    var events: EventRecorder { get }

    /// Performs one effect or reading, and notes its answer.
    func perform(_ effect: Facts.Effect, for cluster: EtcdCluster, noting facts: inout Facts) async throws
}

extension RoundExecutor {
    /// Asks the step until it needs nothing more, and then takes its record and its events.
    ///
    /// - Returns: The end of the pass; nil if it continues.
    /// - Throws: The first error of an effect, or the failure of the step.
    func rounds(
        _ cluster: inout EtcdCluster, from first: Facts,
        _ decide: (EtcdCluster, Facts) -> Step<EtcdCluster, Facts.Effect>
    ) async throws -> Outcome? {
        var facts = first
        var step = decide(cluster, facts)
        while let effect = step.effects.first {
            try await perform(effect, for: cluster, noting: &facts)
            facts.done.append(effect)
            step = decide(cluster, facts)
        }
        cluster = step.record
        events.record(step.events, for: cluster)
        if let failure = step.failure { throw failure }
        return step.next
    }
}
