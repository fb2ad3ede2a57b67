import ControllerRuntime
import Model
import Plans

/// Gives clusters and gateways the hosts that they need of a pool, and each host its Pod.
struct PoolReconciler: StageReconciler {
    typealias Decider = PoolStage
    typealias Object = EtcdHostPool

    let reader: PoolReader
    let executor: PoolExecutor
    let board: PoolBoard
    let events: EventRecorder

    func facts(of pool: EtcdHostPool, in _: Timestamp) async throws -> PoolStage.Facts {
        try await reader.facts(of: pool)
    }

    func perform(_ effect: PoolStage.Effect, for pool: EtcdHostPool, noting facts: inout PoolStage.Facts) async throws {
        let name: String = pool.metadata.name
        do {
            switch effect {
            case .connect:
                let connection: PoolConnection = board.connect(name, to: try await reader.target(of: pool))
                facts = try await reader.facts(of: pool, through: connection)
            case .disconnect: board.disconnect(name)
            case .write(let step):
                guard let connection = board.connection(of: name) else { throw TerminalError("the pool was deleted") }
                facts = .written(step, refusals: try await executor.perform(step, through: connection))
            case .publish: board.note(pool)
            }
        } catch let problem as AccessProblem {
            facts = .unknown(problem)
        }
    }
}
