public import ControllerRuntime
import Members
public import Model
import Observers
import Plans
import Store

/// Brings one etcd cluster to its spec, in this order: finalize, plan, run, observe, inspect, back up, report.
public struct ClusterReconciler: Reconciler {
    /// The finalizer that keeps a Local cluster's record until its members are stopped and their data is quarantined.
    static let finalizer = "lodestone.dev/members"
    /// The shortest wait before the next pass while work is in progress.
    private static let pollInterval = Duration.seconds(1)

    let services: ControllerServices

    /// Creates the reconciler.
    public init(services: ControllerServices) {
        self.services = services
    }

    /// Takes the cluster one step towards its spec and writes the observed state into the status.
    public func reconcile(_ cluster: inout EtcdCluster) async throws -> Outcome {
        if cluster.metadata.deletionTimestamp != nil { return try await finalize(&cluster) }
        await services.connections.review(RecordID(of: cluster))
        // The record keeps its spec; only this pass sees the TLS that other machines need.
        let declared = cluster.spec.tls
        cluster.spec.tls = cluster.appliedTLS
        defer { cluster.spec.tls = declared }
        let before = cluster.status.phase
        var builder = ClusterStatusBuilder(now: .now)
        if let outcome = try await ClusterRecovery(services: services).advance(&cluster, at: builder.now) {
            return outcome
        }
        if cluster.spec.provider == .local {
            if let outcome = try await plan(&cluster, &builder) { return outcome }
            adoptSettings(&cluster)
            try await finishUndeletion(&cluster)
            if let outcome = try await Succession(services: services).follow(&cluster) { return outcome }
            try await CertificateKeeper(services: services).advance(&cluster, at: builder.now)
            if let outcome = try await ClusterRestorer(services: services).advance(&cluster, at: builder.now) {
                return outcome
            }
            // The cluster of a trial restore ends here: it never serves clients.
            if cluster.isDrill { return .settled }
            if let outcome = try await rest(&cluster, at: builder.now) { return outcome }
            if let outcome = try await run(&cluster, &builder) { return outcome }
        }
        let nextDrill = try await DrillRunner(services: services).advance(&cluster, at: builder.now)
        builder.inspections = try await ownInspections(of: cluster)
        let evidence = await evidence(of: cluster, &builder)
        if evidence == .running {
            return Self.sooner(
                .again(
                    after: (cluster.spec.inspections.health.timeout ?? .seconds(5)) + .seconds(1),
                    because: "the members have not answered yet; the end of the observation wakes the cluster"),
                nextDrill, builder.now)
        }
        if cluster.spec.provider == .local { try await observeProcesses(cluster, &builder) }
        let work = PlannedWork(on: cluster, at: builder.now)
        judge(&cluster, by: evidence, &builder)
        let nextBackup = try await BackupScheduler(services: services).advance(&cluster, at: builder.now)
        builder.update(&cluster)
        if await MemberSearch(services: services).advance(&cluster, builder) {
            return .again(after: .zero, because: "the members that were found are stored before they are observed")
        }
        notePlacement(&cluster, at: builder.now)
        let hasNextStep = try await secure(&cluster, at: builder.now)
        var nextChange = try await change(&cluster, builder) ?? (hasNextStep ? .zero : nil)
        // Clients write as soon as a cluster is awake, so the end of a hibernation is noted during changes too.
        if nextChange == nil || !cluster.spec.hibernated {
            let next = try await hibernate(&cluster, at: builder.now)
            nextChange = nextChange ?? next
        }
        report(&cluster, since: before, during: work, at: builder.now)
        if let nextChange { return .again(after: nextChange, because: "the members are being changed") }
        return Self.sooner(outcome(cluster, nextBackup, builder.now), nextDrill, builder.now)
    }

    // MARK: Steps

    /// Plans a new Local cluster.
    ///
    /// The plan is stored before any member starts, so that a restarted controller finds it.
    private func plan(_ cluster: inout EtcdCluster, _ builder: inout ClusterStatusBuilder) async throws -> Outcome? {
        let hasFinalizer = cluster.metadata.finalizers.contains(Self.finalizer)
        guard !hasFinalizer || cluster.status.incarnation.isEmpty || cluster.status.members.isEmpty else { return nil }
        guard !services.local.hosts.expectsAnswers else {
            return .again(after: .milliseconds(200), because: "the machines are asked what they have")
        }
        if !hasFinalizer { cluster.metadata.finalizers.append(Self.finalizer) }
        if cluster.status.incarnation.isEmpty || cluster.status.members.isEmpty {
            do {
                try await services.reach.require(cluster)
                if try await planUndeletion(&cluster, at: builder.now) {
                    return .again(after: .zero, because: "the members are stored before their data is moved")
                }
                if try await planAdoption(&cluster, at: builder.now) {
                    return .again(after: .zero, because: "the adoption is stored before it is made")
                }
                if let outcome = try await Succession(services: services).prepare(&cluster, at: builder.now) {
                    return outcome
                }
                let plan = try await services.local.planner.plan(cluster)
                cluster.status.incarnation = plan.incarnation
                cluster.status.members = plan.members
            } catch let problem as AccessProblem {
                builder.obstacle = .init(reason: problem.reason, message: problem.description)
                builder.update(&cluster)
                if problem.reason == Placement.waiting {
                    return .again(after: .seconds(2), because: problem.description)
                }
                throw problem
            }
            let count = cluster.status.members.count
            let members = "\(count) \(count == 1 ? "member" : "members")"
            cluster.status.phase = .creating
            cluster.status.lastOperation = LastOperation(
                type: cluster.spec.restore == nil ? "Create" : "Restore", state: "Processing",
                description: "starting \(members) of etcd \(cluster.spec.version ?? "")",
                at: builder.now)
            services.events.normal(
                cluster, "Planned", "\(members) with cluster token \(cluster.status.incarnation)")
        }
        return .again(after: .zero, because: "the plan is stored before members start")
    }

    private func run(_ cluster: inout EtcdCluster, _ builder: inout ClusterStatusBuilder) async throws -> Outcome? {
        do {
            try await finishAdoption(&cluster)
            if cluster.spec.paused {
                try await services.local.executor.perform(.leaveAlone, for: cluster)
            } else if let plan = try await services.local.planner.replan(cluster) {
                let old = plan.taken.map { String($0) }.joined(separator: ", ")
                cluster.status.members = plan.members
                services.events.warning(
                    cluster, "PortsTaken",
                    "another process listens on \(old); the cluster has not formed yet, so its members get other ports")
                return .again(after: .zero, because: "the plan is stored before members start")
            } else {
                try await services.local.executor.perform(.run(joining: peers(of: cluster)), for: cluster)
            }
        } catch let problem as AccessProblem {
            builder.obstacle = .init(reason: problem.reason, message: problem.description)
        }
        return nil
    }

    private func observeProcesses(_ cluster: EtcdCluster, _ builder: inout ClusterStatusBuilder) async throws {
        builder.processes = try await services.local.processes.views(of: cluster)
        let failed = builder.processes.sorted { $0.key < $1.key }.filter { $0.value.phase == .failed }
        // If one member fails while others serve, the cluster is degraded. Before the cluster has formed, the failure
        // is an obstacle.
        if builder.obstacle == nil, !cluster.spec.paused, let first = failed.first,
            cluster.status.clusterID.isEmpty || failed.count == builder.processes.count
        {
            builder.obstacle = .init(reason: "MemberFailed", message: "\(first.key): \(first.value.message)")
        }
    }

    static func inspectionName(_ type: InspectionType, of cluster: EtcdCluster) -> String {
        inspectionName(type, ofClusterNamed: cluster.metadata.name)
    }

    static func inspectionName(_ type: InspectionType, ofClusterNamed name: String) -> String {
        "\(name)-\(type.rawValue.lowercased())"
    }

    /// Creates the record of every enabled inspection and deletes those of disabled ones.
    func ownInspections(of cluster: EtcdCluster) async throws -> [EtcdInspection] {
        var inspections: [EtcdInspection] = []
        for type in InspectionType.allCases {
            let name = Self.inspectionName(type, of: cluster)
            let settings = cluster.spec.inspections[type]
            let existing = try await services.store.find(
                EtcdInspection.self, named: name, in: cluster.metadata.namespace)
            let isOwned = existing?.metadata.ownerReferences.contains { $0.uid == cluster.metadata.uid } ?? true
            // A record of this name that another client created is left unchanged.
            guard isOwned else { continue }
            guard settings.enabled else {
                if let existing { try await services.store.delete(existing) }
                continue
            }
            var wanted = existing ?? EtcdInspection()
            if existing == nil {
                wanted.metadata = ObjectMeta(name: name, namespace: cluster.metadata.namespace)
                wanted.metadata.ownerReferences = [OwnerReference(to: cluster)]
                wanted.metadata.labels[ControllerServices.clusterLabel] = cluster.metadata.name
            }
            wanted.spec.clusterRef = LocalReference(name: cluster.metadata.name)
            wanted.spec.type = type
            wanted.spec.interval = settings.interval
            wanted.spec.timeout = settings.timeout
            wanted.spec.thresholds = settings.thresholds
            wanted.spec.checks = type == .checkup ? cluster.spec.inspections.checkup.checks : [:]
            wanted.spec.suspend = cluster.status.phase == .hibernated
            wanted.applyDefaults()
            if wanted != existing { wanted = try await services.store.apply(wanted) }
            inspections.append(wanted)
        }
        return inspections
    }

    private func finalize(_ cluster: inout EtcdCluster) async throws -> Outcome {
        cluster.status.phase = .deleting
        guard cluster.metadata.finalizers.contains(Self.finalizer) else { return .settled }
        cluster.status.lastOperation = LastOperation(
            type: "Delete", state: "Processing", description: "stopping the members", at: .now)
        cluster.status.conditions.set(
            Condition(.ready, .false, reason: "Deleting", message: "the record is being deleted"), at: .now,
            generation: cluster.metadata.generation)
        guard await services.restores.forget(cluster), await services.changes.forget(cluster) else {
            return .again(after: .milliseconds(200), because: "the running work on the members is being cancelled")
        }
        // Without its members the recording would fail.
        await ChangeLogKeeper(services: services).end(cluster)
        do {
            try await services.local.executor.perform(.stop(), for: cluster)
            try await services.local.executor.perform(.removeStaging, for: cluster)
            try await services.local.executor.perform(.disposeOfData, for: cluster)
            services.local.processes.use([:], for: cluster)
        } catch  where !(error is CancellationError) {
            // The status of a record that cannot be deleted yet must show the reason.
            let message = "EtcdCluster \(cluster.displayName) cannot be deleted: \(error)"
            cluster.status.lastOperation = LastOperation(
                type: "Delete", state: "Error", description: message, at: .now)
            cluster.status.lastErrors.record(RecordedError(code: "DeletionBlocked", description: message, at: .now))
            services.events.warning(cluster, "DeletionBlocked", message)
            throw error
        }
        cluster.metadata.finalizers.removeAll { $0 == Self.finalizer }
        return .settled
    }

    // MARK: Status and events

    private func report(
        _ cluster: inout EtcdCluster, since before: ClusterPhase, during work: PlannedWork?, at now: Timestamp
    ) {
        let phase = cluster.status.phase
        if phase == .running, let operation = cluster.status.lastOperation, operation.state == "Processing",
            ["Create", "Restore", "Adopt", "Undelete", "Start"].contains(operation.type)
        {
            cluster.status.lastOperation = LastOperation(
                type: operation.type, state: "Succeeded", description: operation.description, at: now)
        }
        reportPause(cluster, at: now)
        guard phase != before else { return }
        let message = cluster.status.conditions[.ready]?.message ?? ""
        if Self.isExpected(cluster.status, during: work) {
            services.events.normal(cluster, "Phase\(phase.rawValue)", message)
        } else {
            services.events.warning(cluster, "Phase\(phase.rawValue)", message)
            cluster.status.lastErrors.record(RecordedError(code: phase.rawValue, description: message, at: now))
        }
    }

    /// Whether a phase is no problem: it is good, or only the member that the controller works on is missing.
    static func isExpected(_ status: EtcdClusterStatus, during work: PlannedWork?) -> Bool {
        guard status.phase == .degraded, let work else {
            return [.running, .creating, .pending].contains(status.phase)
        }
        let missing = status.members.filter { $0.isVoter && $0.phase != .running }.map(\.name)
        return missing == [work.member] || missing.isEmpty && status.conditions[.ready]?.message == work.message
    }

    private func reportPause(_ cluster: EtcdCluster, at now: Timestamp) {
        let isNews = cluster.status.conditions[.paused]?.lastTransitionTime == now.wholeSeconds
        if cluster.spec.paused, isNews {
            services.events.normal(cluster, "Paused", cluster.status.conditions[.paused]?.message ?? "")
        }
    }

    /// How long to wait before the next pass over a cluster that is not running.
    ///
    /// The wait grows with the time the cluster has been down, so that clusters that stay down cost little.
    static func retryDelay(_ cluster: EtcdCluster, _ now: Timestamp) -> Duration {
        let since = cluster.status.conditions[.ready]?.lastTransitionTime ?? now
        return min(max(pollInterval * 2, (now - since) / 10), pollInterval * 30)
    }

    /// The outcome, or an earlier one if a step of a trial restore is due before it.
    private static func sooner(_ outcome: Outcome, _ nextDrill: Timestamp?, _ now: Timestamp) -> Outcome {
        guard let nextDrill, case .again(let wait, _) = outcome, nextDrill - now < wait else { return outcome }
        return .again(
            after: max(.milliseconds(100), nextDrill - now), because: "the next step of the trial restore is due")
    }

    private func outcome(_ cluster: EtcdCluster, _ nextBackup: Timestamp?, _ now: Timestamp) -> Outcome {
        guard cluster.status.phase == .running else {
            return .again(
                after: Self.retryDelay(cluster, now), because: "the cluster is \(cluster.status.phase.rawValue)")
        }
        // The inspection of the cluster wakes this loop after a change. The status of a quiet cluster must still be
        // recent enough for reports (`ReportBuilder`). Without a health inspection only this loop observes the members.
        let look = max(cluster.lookInterval, Self.pollInterval * 20)
        let untilBackup = nextBackup.map { max(.milliseconds(100), $0 - now) } ?? look
        return .again(after: min(look, untilBackup), because: "the next observation or backup is due")
    }
}
