package import Model

/// The pass over a Secret that may follow Secrets of Kubernetes (``FollowStep``); the loop keeps its finding.
package enum FollowedSecretStage: TimedStage {
    package typealias Record = Finding?

    package enum Facts {
        /// The Secret is gone, or follows nothing.
        case unfollowed
        /// Its pool has not connected yet; `PoolProblem` reports one that cannot.
        case unconnected(interval: Duration)
        case read(
            Secret, SecretOrigin, [String: FollowStep.Reading], interval: Duration, certificates: (String) -> String)
    }

    package enum Effect: Sendable {
        case store(Secret)
    }

    package static func step(_ finding: Finding?, _ facts: Facts, now _: Timestamp) -> Step<Finding?, Effect> {
        var step: Step<Finding?, Effect> = Step(finding)
        switch facts {
        case .unfollowed: step.record = nil
        case .unconnected(let interval): step.next = .again(after: interval, because: "the pool is not connected")
        case .read(let secret, let origin, let readings, let interval, let certificates):
            let decision: FollowStep = FollowStep(secret, origin, readings, certificates: certificates)
            if let renewed = decision.renewed { step.effects = [.store(renewed)] }
            step.record = decision.finding
            step.countsIfEffectFails = false
            step.next = .again(after: interval, because: "Secrets of Kubernetes have no watch")
        }
        return step
    }
}
