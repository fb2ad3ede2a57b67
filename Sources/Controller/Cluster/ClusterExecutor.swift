import Archive
import ControllerRuntime
import Members
import Model
import Observers
import Plans
import Store

/// Performs the effects of a pass over a cluster.
struct ClusterExecutor: EffectExecutor {
    let store: RecordStore
    let events: EventRecorder
    let connections: ClusterConnections
    let members: MemberExecutor
    let processes: MemberProcesses
    let membership: MembershipReader
    let finder: MemberFinder
    let observations: ObservationBoard
    let restores: JobBoard<RestoreProgress, RestoreResult>
    let changes: JobBoard<Never, ChangeResult>
    let logs: JobBoard<ChangeLogPlan.Progress, Int64>
    let actuator: @Sendable (EtcdCluster, ClusterAction) -> ClusterActuator
    let checker: @Sendable (EtcdCluster, _ before: Int64?, _ versions: [String]) -> RolloutChecker

    func perform(_ effect: ClusterEffect, for cluster: EtcdCluster) async throws {
        switch effect {
        case .members(let effect): try await members.perform(effect, for: cluster)
        case .change(let effect): try await change(effect, of: cluster)
        case .reviewConnections: await connections.review(RecordID(of: cluster))
        case .cancelJobs: if await restores.forget(cluster) { _ = await changes.forget(cluster) }
        case .endChangeLog: _ = await logs.forget(cluster)
        case .forgetCertificates: processes.use([:], for: cluster)
        case .apply(let inspection): _ = try await store.apply(inspection)
        case .delete(let inspection): try await store.delete(inspection)
        case .announce(let reason, let message): events.normal(cluster, reason, message)
        }
    }

    private func change(_ effect: ChangeEffect, of cluster: EtcdCluster) async throws {
        switch effect {
        case .make(let action): await changes.start(actuator(cluster, action), for: cluster)
        case .conclude:
            observations.invalidate(cluster.displayName)
            finder.refresh(cluster.displayName)
            _ = await changes.collect(ClusterActuator.name, for: cluster)
        case .retirePorts(let member): try await members.perform(.retirePorts(member), for: cluster)
        case .proposeNothing: await membership.proposeNothing(in: cluster)
        case .compare(let before, let versions):
            _ = await changes.collect(RolloutChecker.name, for: cluster)
            await changes.start(checker(cluster, before, versions), for: cluster)
        case .backUp(let backup):
            do {
                try await store.create(backup)
            } catch {
                guard case .alreadyExists = error else { throw error }
            }
        }
    }
}
