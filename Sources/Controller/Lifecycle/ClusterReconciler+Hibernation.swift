import ControllerRuntime
import Members
import Model
import Plans
import Store

/// How a cluster is hibernated: after a verified backup its members are stopped, until `spec.hibernated` is false.
extension ClusterReconciler {
    /// How long a failed backup stops the hibernation before another one is made.
    private static let backupRetry = Duration.seconds(300)

    /// Keeps the members of a hibernated cluster stopped, or starts them again; nil if the members run.
    func rest(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Outcome? {
        switch HibernationPlan(cluster: cluster).early {
        case .rest:
            try await services.local.executor.perform(.reserve, for: cluster)
            await ChangeLogKeeper(services: services).end(cluster)
            let isNews = cluster.status.phase != .hibernated
            cluster.status.showHibernation(at: now, generation: cluster.metadata.generation)
            // The inspections are suspended first, so that they do not report the missing members.
            _ = try await ownInspections(of: cluster)
            try await services.local.executor.perform(.stop(), for: cluster)
            if isNews {
                services.events.normal(
                    cluster, "Hibernated", cluster.status.conditions[.ready]?.message ?? "the members are stopped")
            }
            return .settled
        case .wake:
            cluster.status.showAwakening(at: now)
            services.events.normal(cluster, "Awakening", "the members are started because spec.hibernated is false")
            return .again(after: .zero, because: "the members are started")
        default: return nil
        }
    }

    /// Makes the backup before a hibernation, and ends one when the members serve again.
    ///
    /// - Returns: When the next step is due; nil if there is none.
    func hibernate(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Duration? {
        guard cluster.spec.provider == .local, cluster.spec.hibernated || cluster.status.hibernation != nil else {
            return nil
        }
        var state = cluster.status.hibernation ?? ClusterHibernationStatus()
        let backup =
            state.backup.isEmpty
            ? nil : try await services.store.find(EtcdBackup.self, named: state.backup, in: cluster.metadata.namespace)
        let step = HibernationPlan(cluster: cluster, backup: backup).late
        switch step {
        case .none, .rest, .wake: return nil
        case .finish:
            cluster.status.hibernation = nil
            guard state.time != nil else { return nil }
            services.events.normal(
                cluster, "Awake", "the members serve again, with revision \(cluster.status.revision ?? 0)")
            return nil
        case .backUp:
            state.backup = try await makeBackup(of: cluster, before: "hibernation", at: now)
            state.message = "making backup \(state.backup)"
        case .stop:
            // The members are stopped in the next pass, after this is stored.
            (state.time, state.revision, state.message) = (now.wholeSeconds, cluster.status.revision, "")
        case .wait(let message): state.message = message
        case .refuse(let message), .complain(let message):
            if state.message != message {
                services.events.warning(cluster, "NotHibernated", message)
                cluster.status.lastErrors.record(
                    RecordedError(code: "NotHibernated", description: message, at: now))
            }
            state.message = message
            // Another backup may succeed.
            let isOld = backup?.status.completionTime.map { now - $0 > Self.backupRetry } ?? false
            if isOld, backup?.status.phase != .succeeded { state.backup = "" }
        }
        cluster.status.hibernation = state
        return step == .stop ? .zero : nil  // The end of the backup wakes the cluster.
    }
}

extension EtcdClusterStatus {
    /// Shows a cluster whose members are stopped on request: nothing about it is known or missing.
    fileprivate mutating func showHibernation(at now: Timestamp, generation: Int64?) {
        phase = .hibernated
        (leader, readyMembers, inspections) = ("", 0, [])
        for index in members.indices {
            (members[index].phase, members[index].role) = (.stopped, .unknown)
            (members[index].pid, members[index].unhealthyTime, members[index].message) = (nil, nil, "")
        }
        let since = hibernation?.time.map { " since \($0)" } ?? ""
        let message = "the members are stopped\(since) because spec.hibernated is true"
        conditions.removeAll { $0.type != .ready && $0.type != .restored }
        conditions.set(
            Condition(.ready, .false, reason: "Hibernated", message: message), at: now, generation: generation)
        backup?.nextTime = nil
        drill?.nextTime = nil
        observedGeneration = generation
    }

    /// Shows a cluster whose members are started again, like a new one.
    fileprivate mutating func showAwakening(at now: Timestamp) {
        phase = .creating
        observedTime = nil
        for index in members.indices {
            (members[index].phase, members[index].startTime, members[index].restarts) = (.pending, nil, 0)
        }
        lastOperation = LastOperation(type: "Start", state: "Processing", description: "starting the members", at: now)
    }
}
