import ControllerRuntime
import Etcd
import Members
import Model
import Observers
import Plans
import Store

/// Gathers the facts for the stages of a pass over a cluster; it reads only what the cluster's state makes necessary.
struct ClusterReader: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let finder: MemberFinder
    let observer: ClusterObserver
    let hosts: HostBoard
    let processes: MemberProcesses
    let planner: MemberPlanner
    let installed: InstalledEtcd
    let oldClients: OldClientBoard
    let restores: JobBoard<RestoreProgress, RestoreResult>
    let changes: JobBoard<Never, ChangeResult>
    let users: UserKeeper
    let budget: DisruptionKeeper
    let autopilot: AutopilotReader

    func facts(for stage: ClusterStage, of cluster: EtcdCluster, in pass: ClusterPass) async throws -> ClusterFacts {
        switch stage {
        case .disposal:
            let hasJobs = await !(restores.jobs(of: cluster) + changes.jobs(of: cluster)).isEmpty
            return .disposal(hasJobs: hasJobs, silentHosts: hosts.silentHosts(for: cluster))
        case .run where !cluster.spec.paused:
            if let plan = try await planner.replan(cluster) {
                return .run(.portsTaken(plan.taken, members: plan.members))
            }
            return .run(.peers(await peers(of: cluster)))
        case .inspections: return .inspections(try await inspections(of: cluster))
        case .evidence:
            let evidence = await evidence(of: cluster, at: pass.now)
            if case .running = evidence { return .evidence(evidence) }
            return .evidence(
                evidence, processes: cluster.spec.provider == .local ? try await processes.views(of: cluster) : [:])
        case .placement:
            let mayBeLost = pass.observed.processes.values.contains { $0.trouble == .dataLost }
            return .placement(
                hosts.placement(for: cluster, at: pass.now),
                migrations: mayBeLost ? try await store.list(EtcdMigration.self, in: cluster.metadata.namespace) : [])
        case .autopilot: return .autopilot(try await autopilot.facts(of: cluster, in: pass))
        case .operation:
            return .operation(backups: cluster.waitingRequest == nil ? [] : try await backups(near: cluster))
        case .action:
            let job = await changes.peek(ClusterActuator.name, for: cluster)
            guard case .failed(let error as EtcdError) = job,
                [.unhealthyCluster, .learnerNotReady, .notEnoughMembers].contains(error.code)
            else { return .action(job, at: .now) }
            return .action(.failed(YoungMembership()), at: .now)
        case .decision:
            return .decision(
                DecisionFacts(
                    installed: await installed.versions(for: cluster), upgrade: try await upgradeEvidence(of: cluster),
                    oldClients: oldClients.verdict(on: cluster, at: pass.now),
                    placement: hosts.placement(for: cluster, at: pass.now)))
        case .budget:
            guard let request = pass.request else { return .none }
            return .budget(await budget.ask(request, for: cluster))
        case .change: return .change(try await facts(for: pass.decision, of: cluster))
        case .hibernation:
            guard let name = cluster.status.hibernation?.backup, !name.isEmpty else { return .hibernation(backup: nil) }
            return .hibernation(
                backup: try await store.find(EtcdBackup.self, named: name, in: cluster.metadata.namespace))
        default: return .none
        }
    }

    /// The members with which a new one is started; empty if none joins, or if they are unknown.
    private func peers(of cluster: EtcdCluster) async -> [MemberPeer] {
        guard cluster.hostedMembers.contains(where: { $0.isJoining && $0.mayRun }),
            let target = try? await access.target(for: cluster)
        else { return [] }
        // Mostly the list of the last observation.
        let membership = await finder.members(of: target, named: cluster.displayName, timeout: .milliseconds(500))
        return cluster.peers(in: (membership.members + membership.learners).map { (id: $0.id, peerURLs: $0.peerURLs) })
    }

    private func inspections(of cluster: EtcdCluster) async throws -> [InspectionType: EtcdInspection] {
        var found: [InspectionType: EtcdInspection] = [:]
        for type in InspectionType.allCases {
            let name = EtcdCluster.inspectionName(type, of: cluster.metadata.name)
            found[type] = try await store.find(EtcdInspection.self, named: name, in: cluster.metadata.namespace)
        }
        return found
    }

    /// Returns the newest observation of the members, or starts one if it is too old or the members changed since.
    private func evidence(of cluster: EtcdCluster, at now: Timestamp) async -> ClusterEvidence {
        let target: ClusterTarget
        do {
            target = try await access.target(for: cluster)
        } catch {
            return .none(error as? AccessProblem ?? AccessProblem(reason: "StoreUnavailable", description: "\(error)"))
        }
        let (key, reader, board) = (cluster.displayName, cluster.metadata.uid, observer.board)
        board.expect(cluster.metadata.generation, of: key)
        // An observation that this record has not received yet is used even if the pass started late.
        let isNew = board.newHealth(of: key, by: reader) != nil
        let age = isNew ? ClusterEvidence.longestAge : ClusterEvidence.longestAge(for: cluster, at: now)
        if let seen = board.health(of: key, notOlderThan: age) { return .seen(seen) }
        // The inspection judges the same observation, so that both records show the same state.
        let inspection = RecordID(
            EtcdInspection.kind, namespace: cluster.metadata.namespace,
            name: EtcdCluster.inspectionName(.health, of: cluster.metadata.name))
        let hasEnded = await observer.observeMembers(
            target, named: key, timeout: cluster.spec.inspections.health.timeout ?? .seconds(5),
            for: RecordID(of: cluster), alsoWaking: inspection)
        if hasEnded, let seen = board.health(of: key, notOlderThan: ClusterEvidence.longestAge) {
            _ = board.newHealth(of: key, by: reader)
            return .seen(seen)
        }
        return ClusterEvidence(awaitedFor: cluster, controllerStart: board.creationTime, at: now)
    }

    /// Collects what is known for a change of the etcd version.
    private func upgradeEvidence(of cluster: EtcdCluster) async throws -> UpgradeEvidence {
        var evidence = UpgradeEvidence(watch: installed.watch)
        guard let rollout = cluster.status.rollout, rollout.completionTime == nil, rollout.startTime != nil else {
            return evidence
        }
        if case .succeeded(let result) = await changes.peek(RolloutChecker.name, for: cluster) {
            evidence.check = result.check
        }
        guard rollout.backup.isEmpty, rollout.readMicroseconds != nil else { return evidence }
        evidence.backups = try await store.list(
            EtcdBackup.self, in: cluster.metadata.namespace, labels: [EtcdCluster.label: cluster.metadata.name])
        return evidence
    }

    private func facts(for decision: ClusterPlan.Decision, of cluster: EtcdCluster) async throws -> ChangeFacts {
        var facts = ChangeFacts()
        switch decision {
        case .extend:
            facts.newMember = try await planner.planMember(
                of: cluster, for: .size, among: try await store.readable(EtcdCluster.self).objects)
        case .learner(.extend): facts.newMember = try await planner.planLearner(of: cluster)
        case .configure: facts.areUsersChanging = await users.isWorking(on: cluster)
        case .act(let action) where action.type == .defragment:
            facts.backups = try await backups(near: cluster)
            facts.migrations = try await store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        default: break
        }
        return facts
    }

    private func backups(near cluster: EtcdCluster) async throws -> [EtcdBackup] {
        try await store.list(EtcdBackup.self, in: cluster.metadata.namespace)
    }
}
