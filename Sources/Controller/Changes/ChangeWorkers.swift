import ControllerRuntime
import Etcd
import Members
import Model
import Observers
import Plans
import Store

extension OperationStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws -> Facts {
        cluster.waitingRequest == nil ? [] : try await parts.store.list(EtcdBackup.self, in: cluster.metadata.namespace)
    }
}

extension ActionStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async -> Facts {
        let job: JobState<Never, ChangeResult> = await parts.changes.peek(ClusterActuator.name, for: cluster)
        guard case .failed(let error as EtcdError) = job,
            [.unhealthyCluster, .learnerNotReady, .notEnoughMembers].contains(error.code)
        else { return (job, .now) }
        return (.failed(YoungMembership()), .now)
    }
}

extension DecisionStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws
        -> DecisionFacts
    {
        var facts: DecisionFacts = DecisionFacts(
            installed: await parts.installed.versions(for: cluster),
            upgrade: try await upgradeEvidence(of: cluster, from: parts),
            oldClients: parts.oldClients.board.verdict(on: cluster, at: pass.now),
            placement: parts.local.hosts.placement(for: cluster, at: pass.now))
        if PacedChange(of: cluster) != nil { facts.rollouts = try await parts.store.readable(EtcdRollout.self).objects }
        return facts
    }

    /// Collects what is known for a change of the etcd version.
    private static func upgradeEvidence(of cluster: EtcdCluster, from parts: ClusterParts) async throws
        -> UpgradeEvidence
    {
        var evidence = UpgradeEvidence(watch: parts.installed.watch)
        guard let rollout = cluster.status.rollout, rollout.completionTime == nil, rollout.startTime != nil else {
            return evidence
        }
        if case .succeeded(let result) = await parts.changes.peek(RolloutChecker.name, for: cluster) {
            evidence.check = result.check
        }
        guard rollout.backup.isEmpty, rollout.readMicroseconds != nil else { return evidence }
        evidence.backups = try await parts.store.list(
            EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name])
        return evidence
    }
}

extension ChangeStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, from parts: ClusterParts) async throws
        -> ChangeFacts
    {
        var facts: ChangeFacts = ChangeFacts()
        switch pass.decision {
        case .configure: facts.areUsersChanging = await parts.users.isWorking(on: cluster)
        case .act(let action) where action.type == .defragment:
            facts.backups = try await parts.store.list(EtcdBackup.self, in: cluster.metadata.namespace)
            facts.migrations = try await parts.store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        default: break
        }
        return facts
    }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting facts: inout ChangeFacts, with parts: ClusterParts
    ) async throws {
        switch effect {
        case .planMember:
            facts.newMember = try await parts.local.planner.planMember(
                of: cluster, for: .size, among: try await parts.store.readable(EtcdCluster.self).objects)
        case .planLearner: facts.newMember = try await parts.local.planner.planLearner(of: cluster)
        case .change(let effect): try await effect.perform(for: cluster, with: parts)
        }
    }
}

extension ChangeEffect: SharedEffect {
    func perform(for cluster: EtcdCluster, with parts: ClusterParts) async throws {
        switch self {
        case .make(let action): await parts.changes.start(parts.actuator(cluster, action), for: cluster)
        case .conclude:
            parts.observer.board.invalidate(cluster.displayName)
            parts.finder.refresh(cluster.displayName)
            _ = await parts.changes.collect(ClusterActuator.name, for: cluster)
        case .retirePorts(let member): try await parts.local.executor.perform(.retirePorts(member), for: cluster)
        case .proposeNothing: await parts.membership.proposeNothing(in: cluster)
        case .compare(let before, let versions):
            _ = await parts.changes.collect(RolloutChecker.name, for: cluster)
            await parts.changes.start(parts.checker(cluster, before, versions), for: cluster)
        case .backUp(let backup): try await parts.store.request(backup)
        }
    }
}
