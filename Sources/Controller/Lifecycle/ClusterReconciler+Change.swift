import ControllerRuntime
import Etcd
import Members
import Model
import Observers
import Plans
import Store

/// How the members of a Local cluster follow its spec and are repaired.
///
/// A change is decided from an observation, stored, and made by a job in a later pass. A change that was stored but not
/// made is decided again, so a restarted controller repeats nothing.
extension ClusterReconciler {
    private static let job: String = ClusterActuator.name
    static let changeInterval = Duration.seconds(1)

    /// Gives members of earlier versions of Lodestone the settings with which they run.
    func adoptSettings(_ cluster: inout EtcdCluster) {
        for index in cluster.status.members.indices {
            let member = cluster.status.members[index]
            // Until the cluster has formed, its members follow the spec at once; also adopted ones whose version is
            // unknown because none of them ran. The destination of a migration is not inspected, but it has formed.
            let isUnproven =
                cluster.status.clusterID.isEmpty
                || cluster.status.revision == nil && member.version.isEmpty
                    && cluster.spec.restore?.migrationRef == nil
            if isUnproven, let version = cluster.spec.version {
                cluster.status.members[index].settings?.version = version
                cluster.status.members[index].settings?.quota = cluster.spec.storage.quota
                cluster.status.members[index].settings?.args = cluster.spec.args
            }
            guard !member.peerURL.isEmpty, member.settings == nil else { continue }
            var settings = MemberSettings(of: cluster.spec)
            if EtcdVersion(member.version) != nil { settings.version = member.version }
            cluster.status.members[index].settings = settings
            if member.host.isEmpty { cluster.status.members[index].host = HostName.own }
        }
    }

    /// Takes the next step of the cluster's changes.
    ///
    /// - Returns: When the following step is due; nil if the members match the spec.
    func change(_ cluster: inout EtcdCluster, _ builder: ClusterStatusBuilder) async throws -> Duration? {
        rememberRevision(&cluster, at: builder.now)
        if try await beginOperation(&cluster, at: builder.now) { return .zero }
        guard cluster.spec.provider == .local || cluster.isCaredFor, !cluster.status.clusterID.isEmpty else {
            return nil
        }
        guard !cluster.spec.paused else {
            endMaintenance("Paused", "spec.paused is true", &cluster, at: builder.now)
            cluster.status.observedGeneration = cluster.metadata.generation
            return nil
        }
        if let wait = await followAction(&cluster, at: builder.now) { return wait }
        let situation = try await situation(of: cluster, builder)
        cluster.status.maintenance?.sizeAtAlarm = situation.sizeAtAlarm
        if situation.needsProposal { await services.membership.proposeNothing(in: cluster) }
        return try await carryOut(ClusterPlan(situation: situation).next(), &cluster, at: builder.now)
    }

    private func situation(
        of cluster: EtcdCluster, _ builder: ClusterStatusBuilder
    ) async throws -> ClusterSituation {
        let suspicion = Suspicion(of: builder.inspections.filter { $0.spec.type == .consistency })
        // An accusation from before the last start may be about data that was replaced.
        let compared = builder.inspections.first { $0.spec.type == .consistency }?.status.lastRunTime
        let accused = cluster.status.members.filter { member in
            guard let compared, let start = member.startTime, compared > start else { return false }
            return suspicion.doubt == nil
                && suspicion.culprits.contains {
                    $0.isAbout(id: member.id, name: member.name, endpoint: member.endpoint)
                }
        }
        let voters = (builder.health?.members ?? []).filter { !$0.isLearner }
        var situation = ClusterSituation(
            spec: cluster.spec, generation: cluster.metadata.generation, status: cluster.status,
            health: builder.health, now: builder.now)
        (situation.processes, situation.accused) = (builder.processes, Set(accused.map(\.name)))
        situation.isUndecided = voters.count > 1 && voters.allSatisfy(suspicion.accuses)
        situation.installed = await InstalledEtcd(services).versions(for: cluster)
        situation.upgrade = try await upgradeEvidence(of: cluster)
        situation.oldClients = services.oldClients.verdict(on: cluster, at: builder.now)
        situation.placement = services.local.hosts.placement(for: cluster, at: builder.now)
        situation.metadata = cluster.metadata
        return situation
    }

    // MARK: The stored change

    /// Follows the job of the stored change; nil if no job is running.
    private func followAction(_ cluster: inout EtcdCluster, at now: Timestamp) async -> Duration? {
        guard var action = cluster.status.action else { return await followAbandoned(cluster) }
        switch await services.changes.state(of: Self.job, for: cluster) {
        case nil: return nil
        case .waiting, .running: return Self.changeInterval
        case .finished: break
        }
        // The members have changed, whatever the result is.
        services.observations.invalidate(cluster.displayName)
        services.members.refresh(cluster.displayName)
        switch await services.changes.takeResult(of: Self.job, for: cluster) {
        case .success(let result):
            await settle(action, result, &cluster)
            // The process of a removed member ends a moment later, which is no failure. The next action is its retirement.
            cluster.status.action = action.type == .remove ? action : nil
        case .failure(let error as EtcdError) where error.isOfYoungMembership:
            // etcd accepts the next change a few seconds after the last one.
            action.message = "waiting until etcd accepts the next change"
            action.retryTime = now + .seconds(1)
            cluster.status.action = action
        case .failure(let error) where !(error is CancellationError):
            action.failures += 1
            action.message = "\(error)"
            // A refusal changed nothing, and its cause, such as a slow read, may be over soon.
            let longest = error is ChangeRefusal ? Duration.seconds(10) : .seconds(60)
            action.retryTime = now + min(longest, .seconds(1 << min(action.failures, 6)))
            cluster.status.action = action
            if action.failures == 3 {
                services.events.warning(cluster, "\(action.type.rawValue)Failed", "\(action.member): \(error)")
            }
        default: break
        }
        return .zero
    }

    /// Waits for the job of a change that was given up, for example by a pause, and drops its result.
    ///
    /// Otherwise the next change would run beside it, or take its result for the own one.
    private func followAbandoned(_ cluster: EtcdCluster) async -> Duration? {
        switch await services.changes.state(of: Self.job, for: cluster) {
        case nil: return nil
        case .waiting, .running: return Self.changeInterval
        case .finished: break
        }
        _ = await services.changes.takeResult(of: Self.job, for: cluster)
        services.observations.invalidate(cluster.displayName)
        services.members.refresh(cluster.displayName)
        return .zero
    }

    /// Stores what a change has done.
    private func settle(
        _ action: ClusterAction, _ result: ChangeResult, _ cluster: inout EtcdCluster
    ) async {
        services.events.normal(cluster, (action.member.isEmpty ? "" : "Member") + action.type.event, result.message)
        continueOperation(action, result.message, &cluster)
        noteMaintenance(action, &cluster, at: .now)
        guard let index = cluster.status.members.firstIndex(where: { $0.name == action.member }) else { return }
        let member = cluster.status.members[index]
        switch action.type {
        case .join: cluster.status.members[index].id = result.memberID
        case .promote: cluster.status.members[index].joiningFor = nil
        case .retire where action.cause == .size || action.cause == .placement:
            cluster.status.members.remove(at: index)
            try? await services.local.executor.perform(.retirePorts(member), for: cluster)
        // A replacement has the name and the addresses of the member, so clients keep their endpoints.
        case .retire:
            cluster.status.members[index] = member.joining(for: .repair)
            cluster.status.members[index].settings = cluster.settingsOfNewMember(member.settings)
        case .restart:
            cluster.status.members[index].unhealthyTime = nil
            if member.formerSettings != nil { cluster.status.rollout?.memberTime = Timestamp.now.wholeSeconds }
        case .changePeerURL: cluster.status.members[index].move()
        default: break
        }
    }

    // MARK: Decisions

    private func carryOut(
        _ decision: ClusterPlan.Decision, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Duration? {
        switch decision {
        case .done:
            finish(&cluster, at: now)
            return nil
        case .wait(let reason, let message):
            progress(&cluster, reason, message, at: now)
            return Self.changeInterval * 2
        case .hold(let reason, let message):
            progress(&cluster, reason, message, at: now)
            return nil
        case .stop(let reason, let message):
            cluster.status.action = nil
            let condition = Condition(.progressing, .false, reason: reason, message: message)
            if cluster.status.conditions[.progressing]?.reason != reason {
                services.events.warning(cluster, reason, message)
                cluster.status.lastErrors.record(RecordedError(code: reason, description: message, at: now))
            }
            cluster.status.conditions.set(condition, at: now, generation: cluster.metadata.generation)
            note("Error", message, &cluster, at: now)
            return nil
        case .extend(let reason):
            var member = try await services.local.planner.planMember(
                of: cluster, for: .size, among: try await services.store.readable(EtcdCluster.self).objects)
            member.settings = cluster.settingsOfNewMember(member.settings)
            cluster.status.members.append(member)
            begin(.size, &cluster, "adding \(member.name): \(reason)", at: now)
        case .requireTLS(let reason):
            cluster.requireTLS()
            begin(.certificates, &cluster, "the members get TLS before one runs on another machine: \(reason)", at: now)
        case .configure(let name, let settings, let cause):
            if cause == .version, await UserKeeper(services: services).isWorking(on: cluster) {
                progress(&cluster, "UsersChanging", "\(name) gets its version when the users are applied", at: now)
                return Self.changeInterval
            }
            configure(name, settings, cause, &cluster, at: now)
        case .endMaintenance(let reason, let message): endMaintenance(reason, message, &cluster, at: now)
        case .complete(let state, let message): endOperation(state, message, &cluster, at: now)
        case .accept(let name): update(name, &cluster) { $0.formerSettings = nil }
        case .revert(let name, let reason, let message): revert(name, reason, message, &cluster, at: now)
        case .rollout(let step): return try await carryOut(step, &cluster, at: now)
        case .act(let action):
            if action.type == .defragment, let reader = try await reader(of: cluster) {
                progress(&cluster, "MembersBusy", reader, at: now)
                return Self.changeInterval * 2
            }
            return await act(action, &cluster, at: now)
        }
        return .zero
    }

    /// Stores a new change, or makes the one that is stored.
    private func act(_ action: ClusterAction, _ cluster: inout EtcdCluster, at now: Timestamp) async -> Duration {
        guard let stored = cluster.status.action, stored.isSame(as: action) else {
            var action = action
            action.startTime = now.wholeSeconds
            cluster.status.action = action
            begin(action.cause, &cluster, action.reason, at: now)
            if action.cause == .maintenance { beginMaintenance(&cluster, at: now) }
            return .zero
        }
        if let retry = stored.retryTime, now < retry {
            progress(&cluster, stored.cause.rawValue, "\(stored.reason); \(stored.message)", at: now)
            return min(retry - now, Self.changeInterval * 5)
        }
        await services.changes.start(services.actuator(for: cluster, stored), for: cluster)
        return Self.changeInterval
    }

    func update(_ name: String, _ cluster: inout EtcdCluster, _ change: (inout MemberStatus) -> Void) {
        guard let index = cluster.status.members.firstIndex(where: { $0.name == name }) else { return }
        change(&cluster.status.members[index])
    }

    // MARK: Status

    func begin(
        _ cause: ClusterAction.Cause, _ cluster: inout EtcdCluster, _ message: String, at now: Timestamp
    ) {
        progress(&cluster, cause.rawValue, message, at: now)
        note("Processing", message, &cluster, type: cause.rawValue, at: now)
    }

    func progress(_ cluster: inout EtcdCluster, _ reason: String, _ message: String, at now: Timestamp) {
        cluster.status.conditions.set(
            Condition(.progressing, .true, reason: reason, message: message), at: now,
            generation: cluster.metadata.generation)
    }

    private func finish(_ cluster: inout EtcdCluster, at now: Timestamp) {
        cluster.status.action = nil
        cluster.status.observedGeneration = cluster.metadata.generation
        if cluster.status.rollout != nil, cluster.status.rollout?.completionTime == nil {
            cluster.status.rollout?.completionTime = now.wholeSeconds
            if cluster.status.rollout?.stopReason.isEmpty ?? false { cluster.status.rollout?.message = "" }
        }
        let former = cluster.status.conditions[.progressing]
        let message = "the members match the spec"
        cluster.status.conditions.set(
            Condition(.progressing, .false, reason: "UpToDate", message: message), at: now,
            generation: cluster.metadata.generation)
        guard let former, former.reason != "UpToDate" else { return }
        note("Succeeded", cluster.status.lastOperation?.description ?? message, &cluster, at: now)
        services.events.normal(cluster, "UpToDate", message)
    }

    private func note(
        _ state: String, _ message: String, _ cluster: inout EtcdCluster, type: String? = nil, at now: Timestamp
    ) {
        let last = cluster.status.lastOperation
        guard last?.description != message || last?.state != state else { return }
        cluster.status.lastOperation = LastOperation(
            type: type ?? last?.type ?? "", state: state, description: message, at: now)
    }
}

extension EtcdCluster {
    /// The settings with which a planned member joins: the version, the flags and the quota of those that serve.
    ///
    /// It gets what the spec changes together with them. They can return to their former settings if etcd rejects the new
    /// ones, but a new member could never start.
    func settingsOfNewMember(_ planned: MemberSettings?) -> MemberSettings? {
        let present = plannedMembers.filter { !$0.isJoining }.compactMap { member in
            member.settings.flatMap { settings in EtcdVersion(settings.version).map { ($0, settings) } }
        }
        guard var settings = planned, let model = present.min(by: { $0.0 < $1.0 })?.1 else { return planned }
        (settings.version, settings.args, settings.quota) = (model.version, model.args, model.quota)
        return settings
    }
}

extension EtcdError {
    /// Whether etcd rejects a change of the member list only because the last one was a moment ago.
    fileprivate var isOfYoungMembership: Bool {
        [.unhealthyCluster, .learnerNotReady, .notEnoughMembers].contains(code)
    }
}

extension ClusterAction.Kind {
    /// The end of the event's reason: `MemberJoined`.
    fileprivate var event: String {
        switch self {
        case .join: "Joined"
        case .promote: "Promoted"
        case .moveLeader: "SteppedDown"
        case .remove: "Removed"
        case .retire: "Retired"
        case .restart: "Restarted"
        case .changePeerURL: "Moved"
        case .disarm: "Disarmed"
        case .compact: "Compacted"
        case .defragment: "Defragmented"
        case .stop: "Stopped"
        }
    }
}
