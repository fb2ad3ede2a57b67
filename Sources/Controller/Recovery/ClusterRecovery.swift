import ControllerRuntime
import Members
import Model
import Nodes
import Observers
import Plans

/// Creates a cluster again whose majority lost its data.
///
/// The data that is left is compared first, and a user approves one choice. The cluster then gets a new incarnation:
/// its members keep their names and addresses, and are created from a snapshot of the chosen data as in every restore,
/// behind a fence and proven before clients reach them. The former data goes to quarantine and stays unchanged.
struct ClusterRecovery {
    private static let check = "check of the quorum"
    private static let survey = "survey"
    private static let pollInterval = Duration.milliseconds(300)

    let services: ControllerServices

    /// Takes the next step of a recovery; nil if the cluster has none, or if its members may run meanwhile.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Outcome? {
        takeRequest(&cluster, at: now)
        guard let recovery = cluster.status.recovery else { return nil }
        switch recovery.phase {
        case .surveying: return try await follow(recovery, &cluster, at: now)
        case .recovering where recovery.isBegun && cluster.status.restore?.isUnderway ?? false:
            return try await restore(recovery, &cluster, at: now)
        case .recovering: return try await approve(recovery, &cluster, at: now)
        // The homes are empty after a failed attempt. Members started there would form an empty cluster.
        case .waiting, .failed: return recovery.isBegun ? .settled : nil
        case .succeeded: return nil
        }
    }

    // MARK: Requests

    private func takeRequest(_ cluster: inout EtcdCluster, at now: Timestamp) {
        // The reconciler reports an invalid request.
        guard let text = cluster.metadata.annotations[EtcdCluster.operationKey],
            var request = try? ClusterOperation(request: text), [.survey, .recover].contains(request.type)
        else { return }
        // A manifest with the annotation may be applied again.
        if !request.id.isEmpty, request.id == cluster.status.operation?.id {
            cluster.metadata.annotations[EtcdCluster.operationKey] = nil
            return
        }
        let running = cluster.status.operation.flatMap { $0.state == .running ? $0 : nil }
        // Without a quorum no other operation ends.
        guard running == nil || [.quorumLost, .failed].contains(cluster.status.phase) else { return }
        cluster.metadata.annotations[EtcdCluster.operationKey] = nil
        request.startTime = now.wholeSeconds
        cluster.status.operation = request
        var recovery = cluster.status.recovery ?? ClusterRecoveryStatus()
        if let problem = cluster.recoveryProblem { return end(.failed, problem, &cluster, at: now) }
        if request.type == .survey {
            let begun = recovery.isBegun ? recovery.startTime : nil
            // A survey stops the members, after which their exits no longer show what is wrong with them.
            let outage = cluster.status.conditions[.ready].flatMap { $0.status == .true ? nil : $0.lastTransitionTime }
            let isSameOutage = recovery.surveyTime.map { $0 >= outage ?? now } ?? false
            let damaged = recovery.phase == .waiting && isSameOutage ? recovery.damagedMembers : []
            recovery = ClusterRecoveryStatus()
            (recovery.startTime, recovery.damagedMembers) = (begun, damaged)
            recovery.message = "comparing the data that is left"
        } else {
            guard [.waiting, .failed].contains(recovery.phase), let name = request.members.first,
                recovery.choices.contains(where: { $0.name == name && $0.revision != nil })
            else {
                let names = recovery.choices.filter { $0.revision != nil }.map(\.name).joined(separator: ", ")
                return end(
                    .failed, "\"\(request.members.first ?? "")\" is no choice; the choices are: \(names)", &cluster,
                    at: now)
            }
            (recovery.approved, recovery.revisionBump) = (name, request.revisionBump)
            recovery.phase = .recovering
            recovery.message = "creating the cluster again from \(name)"
        }
        cluster.status.recovery = recovery
        services.events.normal(cluster, request.type == .survey ? "SurveyStarted" : "RecoveryStarted", recovery.message)
    }

    /// Ends the operation that the user requested.
    private func end(
        _ state: ClusterOperation.State, _ message: String, _ cluster: inout EtcdCluster, at now: Timestamp
    ) {
        guard let type = cluster.status.operation?.type, [.survey, .recover].contains(type) else { return }
        cluster.status.operation?.state = state
        cluster.status.operation?.message = message
        cluster.status.operation?.completionTime = now.wholeSeconds
        let name = type == .survey ? "Survey" : "Recovery"
        guard state == .failed else { return services.events.normal(cluster, "\(name)Succeeded", message) }
        services.events.warning(cluster, "\(name)Failed", message)
        cluster.status.lastErrors.record(RecordedError(code: "\(name)Failed", description: message, at: now))
    }

    // MARK: Survey

    private func follow(
        _ recovery: ClusterRecoveryStatus, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Outcome? {
        if !recovery.isBegun, await services.restores.state(of: Self.survey, for: cluster) == nil,
            await MemberSearch(services: services).takeOver(&cluster, listed: nil)
        {
            return .again(after: .zero, because: "the members that were found are stored before they are compared")
        }
        let work = RecoveryWork(services: services, cluster: cluster)
        let result = await result(of: Self.survey, for: cluster) { try await work.survey() }
        guard let result else { return .again(after: Self.pollInterval, because: "the data is being compared") }
        var recovery = recovery
        switch result {
        case .success(let found):
            recovery.phase = .waiting
            (recovery.choices, recovery.damagedMembers) = (found.choices, found.damagedMembers)
            recovery.surveyTime = now.wholeSeconds
            let usable = found.choices.filter { $0.revision != nil }
            recovery.message =
                usable.first.map { "\($0.name) has the newest data that is left, with revision \($0.revision ?? 0)" }
                ?? "no usable data is left"
            cluster.status.recovery = recovery
            end(.succeeded, recovery.message, &cluster, at: now)
        case .failure(let error):
            (recovery.phase, recovery.message) = (.failed, "\(error)")
            // A cluster that needs no recovery has none.
            cluster.status.recovery = error is ChangeRefusal && !recovery.isBegun ? nil : recovery
            end(.failed, "\(error)", &cluster, at: now)
        }
        return .again(after: .zero, because: "the result of the comparison is stored")
    }

    // MARK: Recovery

    /// Gives up the former members, unless they can serve again.
    private func approve(
        _ recovery: ClusterRecoveryStatus, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Outcome? {
        let work = RecoveryWork(services: services, cluster: cluster)
        let result = await result(of: Self.check, for: cluster) { [cluster] in
            try await work.check(cluster.recoveredChoice)
            return RestoreResult()
        }
        guard let result else { return .again(after: Self.pollInterval, because: "the quorum is being checked") }
        if case .failure(let error) = result {
            cluster.status.recovery = error is ChangeRefusal && !recovery.isBegun ? nil : recovery
            if cluster.status.recovery != nil { cluster.status.recovery?.phase = .waiting }
            end(.failed, "\(error)", &cluster, at: now)
            return .again(after: .zero, because: "the refusal is stored")
        }
        try await services.local.executor.perform(.stopReachable, for: cluster)
        // Data in quarantine is spared from the first attempt on.
        cluster.status.recovery?.startTime = recovery.startTime ?? now.wholeSeconds
        cluster.beginAgain(as: MemberPlanner.newIncarnation(of: cluster.metadata))
        try await services.local.planner.replaceSilentHosts(of: &cluster)
        if let choice = cluster.recoveredChoice, !choice.isBackup {
            var restore = ClusterRestoreStatus()
            restore.phase = .fetching
            restore.startTime = now.wholeSeconds
            restore.backup = choice.name
            restore.fence = try await services.local.planner.planFence(of: cluster)
            cluster.status.restore = restore
        }
        return .again(after: .zero, because: "the new incarnation is stored before the former data is moved")
    }

    /// Takes the next step of the restore that creates the cluster again.
    private func restore(
        _ recovery: ClusterRecoveryStatus, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Outcome? {
        if [.pending, .fetching].contains(cluster.status.restore?.phase) {
            try await services.local.executor.perform(.quarantineFormerData, for: cluster)
        }
        try await CertificateKeeper(services: services).advance(&cluster, at: now)
        var restored = cluster
        restored.spec = cluster.recoveringSpec
        let outcome = try await services.restorer.advance(&restored, at: now)
        restored.spec = cluster.spec
        cluster = restored
        let message = cluster.status.restore?.message ?? ""
        cluster.status.recovery?.message = message
        switch cluster.status.restore?.phase {
        case .succeeded:
            cluster.status.recovery?.phase = .succeeded
            cluster.status.recovery?.completionTime = now.wholeSeconds
            end(.succeeded, message, &cluster, at: now)
        case .failed:
            try await services.local.executor.perform(
                .quarantineData(reason: "the recovery failed: \(message)", isComplete: false), for: cluster)
            cluster.status.clusterID = ""
            cluster.status.recovery?.phase = .failed
            cluster.status.recovery?.completionTime = now.wholeSeconds
            let text =
                "\(message.hasSuffix(".") ? String(message.dropLast()) : message). The former data is unchanged in "
                + "quarantine; choose again with \(cluster.metadata.command("recover \(cluster.metadata.name)"))"
            cluster.status.conditions.set(
                Condition(.ready, .false, reason: "RecoveryFailed", message: text), at: now,
                generation: cluster.metadata.generation)
            end(.failed, text, &cluster, at: now)
        default: break
        }
        return outcome
    }

    /// The result of a job, which is started if it does not exist; nil while it runs.
    private func result(
        of job: String, for cluster: EtcdCluster, _ work: @escaping @Sendable () async throws -> RestoreResult
    ) async -> Result<RestoreResult, any Error>? {
        if let result = await services.restores.takeResult(of: job, for: cluster) {
            guard case .failure(is CancellationError) = result else { return result }
        }
        await services.restores.start(job, for: cluster) { _ in try await work() }
        return nil
    }
}

extension ClusterRestoreStatus {
    fileprivate var isUnderway: Bool { ![.succeeded, .failed].contains(phase) }
}

extension EtcdCluster {
    /// Why the cluster cannot be recovered, whatever is left of it; nil if it can.
    fileprivate var recoveryProblem: String? {
        if spec.provider == .imported { return "Lodestone does not run the members of an Imported cluster" }
        if spec.paused { return "the controller makes no changes because spec.paused is true" }
        if spec.hibernated { return "the members are stopped because spec.hibernated is true" }
        if status.clusterID.isEmpty, !(status.recovery?.isBegun ?? false) { return "the cluster has not formed yet" }
        return nil
    }

    /// The spec with which the members are created again: a restore, and the version and settings that they had.
    fileprivate var recoveringSpec: EtcdClusterSpec {
        var restore = ClusterRestore()
        if let choice = recoveredChoice, choice.isBackup {
            restore.backupRef = LocalReference(name: choice.name)
            restore.latest = true
        }
        restore.revisionBump = recoveredChoice?.revisionBump(wish: status.recovery?.revisionBump)
        var spec = spec
        spec.restore = restore
        spec.version = plannedMembers.compactMap(\.settings?.version).first ?? spec.version
        return spec
    }

    /// Forgets the former members except for their names, addresses and settings.
    fileprivate mutating func beginAgain(as incarnation: String) {
        // All members start with the settings that most of them had: an older etcd cannot read data of a newer one.
        let newest = plannedMembers.compactMap(\.settings).max {
            EtcdVersion($0.version) ?? EtcdVersion(0, 0, 0) < EtcdVersion($1.version) ?? EtcdVersion(0, 0, 0)
        }
        status.members = plannedMembers.map { member in
            var fresh = member.joining(for: .repair)
            fresh.joiningFor = nil
            fresh.settings = newest ?? member.settings
            return fresh
        }
        status.incarnation = incarnation
        (status.clusterID, status.leader, status.readyMembers) = ("", "", 0)
        (status.action, status.rollout, status.restore) = (nil, nil, ClusterRestoreStatus())
        status.observedTime = nil
        metadata.annotations[Self.acceptedClusterID] = nil
    }
}
