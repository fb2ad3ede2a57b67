package import Model

/// The order of a pass over a pool: it connects, makes the writes of a ``PoolStep``, and shows how they ended.
package enum PoolStage: TimedStage {
    package typealias Record = EtcdHostPool

    package enum Facts: Sendable {
        /// The pool has no usable credentials.
        case inaccessible(AccessProblem)
        /// The pool has no connection with its present credentials.
        case unconnected
        /// Why the objects in Kubernetes are unknown.
        case unknown(AccessProblem)
        case known(PoolFacts)
        /// The answer to ``Effect/write(_:)``, with the errors of the writes that failed.
        case written(PoolStep, refusals: [String])
    }

    package enum Effect: Sendable {
        /// Begins to watch Kubernetes; answers with new facts.
        case connect
        case disconnect
        /// Makes all writes of the step, also after one has failed.
        case write(PoolStep)
        /// Shows the status of the pool in the report of the fleet.
        case publish
    }

    package static func step(_ pool: EtcdHostPool, _ facts: Facts, now: Timestamp) -> Step<EtcdHostPool, Effect> {
        var step: Step<EtcdHostPool, Effect>
        switch facts {
        case .unconnected: return Awaited<Effect>(effect: .connect).step(pool)
        case .known(let known): return Awaited<Effect>(effect: .write(PoolStep(pool, known, now: now))).step(pool)
        case .inaccessible(let problem):
            step = Step(adopting: PoolStep.status(of: pool, without: problem, now: now))
            step.effects.append(.disconnect)
        case .unknown(let problem): step = Step(adopting: PoolStep.status(of: pool, without: problem, now: now))
        case .written(let plan, let refusals): step = Step(adopting: plan.status(refusals: refusals))
        }
        step.effects.append(.publish)
        return step
    }
}
