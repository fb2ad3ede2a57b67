import Archive
import ControllerRuntime
import Members
import Model
import Plans
import Store

/// Creates a new Local cluster from a backup, phase by phase, before it runs like any other cluster.
///
/// Fetches and verifies the backup, creates and verifies each member's data directory, and verifies the members while
/// they run at private addresses. Only then does the cluster serve clients: at these addresses, or at the planned ones
/// after a restart. The original cluster is never contacted; everything about it comes from the manifest.
struct ClusterRestorer {
    /// The result of a phase's work.
    private typealias Progress = RestoreProgress

    private static let pollInterval = Duration.milliseconds(500)

    let services: ControllerServices

    /// Takes the next step of the restore; nil if the cluster has none, or if it is complete.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Outcome? {
        guard cluster.spec.restore != nil, cluster.status.restore?.phase != .succeeded else { return nil }
        if cluster.status.restore == nil, !cluster.status.clusterID.isEmpty {
            // The members have the data of a deleted cluster (`planUndeletion`), which the restore must not replace.
            var restore = ClusterRestoreStatus()
            restore.phase = .succeeded
            restore.message = "nothing is restored, because the members have the data of a deleted cluster"
            cluster.status.restore = restore
            return nil
        }
        if let outcome = try await beginAgain(&cluster) { return outcome }
        var restore = cluster.status.restore ?? ClusterRestoreStatus()
        try await services.local.executor.perform(.reserve, for: cluster)
        if let outcome = try await followMigration(&restore, &cluster, at: now) {
            cluster.status.restore = restore
            return outcome
        }
        if cluster.spec.paused, restore.phase != .failed {
            show(restore, in: &cluster, "Paused", "the restore continues when spec.paused is false", at: now)
            return .again(after: .seconds(30), because: "the cluster is paused")
        }
        if let outcome = try await awaitSnapshot(&restore, &cluster, at: now) {
            cluster.status.restore = restore
            return outcome
        }
        var work = await work(of: restore.phase, for: cluster)
        // After a failover, this is the only copy of the data: it is neither given up nor fetched again.
        if cluster.isRaised(restore), case .failed(let failure) = work.state {
            work.state = .failed(RestoreFailure(failure.reason, failure.description, .again))
        }
        let action = RestorePlan.next(
            in: restore.phase, work.state, failures: restore.failures,
            isMigration: cluster.spec.restore?.migrationRef != nil && !cluster.isRaised(restore),
            opensInPlace: restore.opensInPlace(cluster))
        let outcome = try await perform(action, &restore, &cluster, work, at: now)
        cluster.status.restore = restore
        return outcome
    }

    // MARK: Actions

    func perform(
        _ action: RestorePlan.Action, _ restore: inout ClusterRestoreStatus, _ cluster: inout EtcdCluster,
        _ work: (state: RestorePlan.Work, result: RestoreResult?, progress: RestoreProgress?), at now: Timestamp
    ) async throws -> Outcome {
        switch action {
        case .choose:
            do {
                try await choose(&restore, cluster, at: now)
            } catch  where !(error is CancellationError) {
                let next = RestorePlan.next(
                    in: restore.phase, .failed(RestoreFailure(error)), failures: restore.failures)
                return try await perform(next, &restore, &cluster, work, at: now)
            }
            show(restore, in: &cluster, "Fetching", restore.message, at: now)
            return .again(after: .zero, because: "the chosen backup is stored before it is fetched")
        case .begin:
            await begin(restore, cluster)
            show(restore, in: &cluster, restore.phase.rawValue, restore.message, at: now)
            return .again(after: Self.pollInterval, because: "the restore is running")
        case .wait:
            if let progress = work.progress {
                restore.progress = RestorePlan.percent(restore.phase, progress.part)
                restore.message = progress.message
            }
            show(restore, in: &cluster, restore.phase.rawValue, restore.message, at: now)
            return .again(after: Self.pollInterval, because: "the restore is running")
        case .advance(let phase):
            return try await enter(phase, &restore, &cluster, work.result, at: now)
        case .retry(let failure, let wait):
            restore.failures += 1
            restore.message = "\(failure); retried in \(wait.components.seconds)s"
            fail(restore, in: &cluster, failure, at: now)
            return .again(after: wait, because: "the restore failed and is retried")
        case .giveUp(let failure):
            try await services.local.executor.perform(.stop(), for: cluster)
            try await services.local.executor.perform(.removeStaging, for: cluster)
            restore.phase = .failed
            restore.completionTime = now.wholeSeconds
            restore.message = failure.description
            try await services.local.executor.perform(.releaseFence(restore.fence), for: cluster)
            restore.fence = [:]
            fail(restore, in: &cluster, failure, at: now)
            return .settled
        case .nothing: return .settled
        }
    }

    /// Finds the backup, and stores the choice with the ports of the private addresses.
    private func choose(_ restore: inout ClusterRestoreStatus, _ cluster: EtcdCluster, at now: Timestamp) async throws {
        guard cluster.status.clusterID.isEmpty else {
            throw RestoreFailure(
                "AlreadyFormed", "the cluster has already formed; restore into a new EtcdCluster", .over)
        }
        restore.startTime = restore.startTime ?? now.wholeSeconds
        if let snapshot = cluster.spec.restore?.snapshot { return try await choose(snapshot, &restore, cluster) }
        let source = try await RestoreSource.find(for: cluster, services: services)
        let keys = try await BackupKeys(store: services.store).keyring(
            source.encryption, in: cluster.metadata.namespace)
        let archive = try await services.archives.archive(
            source.storage, with: services.access.secrets(of: cluster), keys: keys)
        let manifest = try await archive.confirm(source.id)
        try Self.requireVersion(of: manifest, cluster)
        if let point = cluster.spec.restore?.point {
            let log = try await services.archives.log(of: source, keys, with: services.access.secrets(of: cluster))
            try await source.requireLog(log, point, behind: manifest)
        }
        try await services.local.staging.requireRoom(
            for: cluster, backupSize: Int(manifest.file.size), isReplayed: cluster.spec.restore?.isRewritten ?? false)
        var owner = BackedUpCluster()
        owner.namespace = source.id.cluster.namespace
        owner.name = source.id.cluster.name
        owner.incarnation = source.id.cluster.incarnation
        restore.storage = source.storage
        restore.cluster = owner
        restore.backup = source.id.name
        restore.encryption = source.encryption
        restore.take(RestoreResult(backup: DataFigures(manifest)), bumpedBy: nil)
        restore.fence = restore.fence.isEmpty ? try await services.local.planner.planFence(of: cluster) : restore.fence
        restore.phase = .fetching
        restore.failures = 0
        restore.message = "fetching \(source.id.name) of \(owner.namespace ?? "")/\(owner.name)"
        services.events.normal(cluster, "RestoreBegun", restore.message)
    }

    /// An older etcd cannot read the data of a newer one.
    private static func requireVersion(of manifest: BackupManifest, _ cluster: EtcdCluster) throws(RestoreFailure) {
        guard let old = EtcdVersion(manifest.etcdVersion), let new = cluster.spec.version.flatMap({ EtcdVersion($0) }),
            (new.major, new.minor) < (old.major, old.minor)
        else { return }
        throw RestoreFailure(
            "VersionTooOld",
            "the backup was taken from etcd \(manifest.etcdVersion), whose data etcd \(new) cannot read; create a new "
                + "EtcdCluster with spec.version \(old.major).\(old.minor) or newer",
            .over)
    }

    /// Stores the next phase; its work starts in the next pass.
    func enter(
        _ phase: RestorePhase, _ restore: inout ClusterRestoreStatus, _ cluster: inout EtcdCluster,
        _ result: RestoreResult?, at now: Timestamp
    ) async throws -> Outcome {
        if let result { restore.take(result, bumpedBy: cluster.spec.restore?.revisionBump) }
        if phase == .restoring, cluster.isRaised(restore) {
            (restore.replacesData, cluster.status.clusterID) = (true, "")
        }
        if let id = result?.clusterID { cluster.status.clusterID = String(id, radix: 16) }
        if phase == .opening {
            try await services.local.executor.perform(.releaseFence(restore.fence), for: cluster)
            (restore.fence, restore.isOpen) = ([:], true)
        }
        if restore.phase == .starting, phase == .succeeded { restore.open(&cluster) }
        restore.phase = phase
        // Fetching again is a step back, so the failures keep counting.
        restore.failures = phase == .fetching ? restore.failures + 1 : phase == .restoring ? restore.failures : 0
        restore.progress = RestorePlan.percent(phase, 0)
        restore.message =
            switch phase {
            case .restoring: "creating the data directories"
            case .starting: "starting the members at private addresses"
            case .proving: "verifying the members' files"
            default: restore.message
            }
        if phase == .restoring, let plan = try await services.local.planner.replan(cluster) {
            cluster.status.members = plan.members
        }
        guard phase == .succeeded else {
            show(restore, in: &cluster, phase.rawValue, restore.message, at: now)
            return .again(after: .zero, because: "the next phase is stored before its work starts")
        }
        try await services.local.executor.perform(.removeStaging, for: cluster)
        try await services.local.executor.perform(.releaseFence(restore.fence), for: cluster)
        restore.fence = [:]
        restore.completionTime = now.wholeSeconds
        let what =
            if cluster.isRaised(restore) {
                "failed over"
            } else if let migration = cluster.spec.restore?.migrationRef {
                "filled by EtcdMigration \(migration.name) and equal to the source; the first snapshot had"
            } else {
                "restored \(restore.backup)\(restore.cluster.map { " of \($0.name)" } ?? "")"
            }
        let took = restore.startTime.map { Duration.seconds((now - $0).components.seconds).goText } ?? ""
        let members = cluster.plannedMembers.count
        restore.message =
            "\(what)\(restore.replayedText): revision \(restore.revision ?? 0), \(restore.keys ?? 0) keys, "
            + "\(restore.leases ?? 0) leases, HashKV \(restore.hashKV ?? 0) on \(members) "
            + "\(members == 1 ? "member" : "members"), in \(took)"
        cluster.status.phase = .creating
        cluster.status.conditions.set(
            Condition(.restored, .true, reason: "Proven", message: restore.message), at: now,
            generation: cluster.metadata.generation)
        services.events.normal(cluster, "Restored", restore.message)
        return .again(after: .zero, because: "the completed restore is stored before the cluster serves")
    }

    // MARK: Jobs

    private func work(
        of phase: RestorePhase, for cluster: EtcdCluster
    ) async -> (state: RestorePlan.Work, result: RestoreResult?, progress: RestoreProgress?) {
        switch await services.restores.state(of: phase.rawValue, for: cluster) {
        case nil: return (.none, nil, nil)
        case .waiting: return (.underway, nil, RestoreProgress(part: 0, message: "waiting for other restores"))
        case .running(let progress): return (.underway, nil, progress)
        case .finished:
            guard let result = await services.restores.takeResult(of: phase.rawValue, for: cluster) else {
                return (.none, nil, nil)
            }
            switch result {
            case .success(let result): return (.done, result, nil)
            case .failure(is CancellationError): return (.interrupted, nil, nil)
            case .failure(let error): return (.failed(RestoreFailure(error)), nil, nil)
            }
        }
    }

    private func begin(_ restore: ClusterRestoreStatus, _ cluster: EtcdCluster) async {
        let work = RestoreWork(services: services, cluster: cluster, restore: restore)
        await services.restores.start(restore.phase.rawValue, for: cluster) { handle in
            try await work.run { part, message in handle.report(RestoreProgress(part: part, message: message)) }
        }
    }

    // MARK: Status and events

    func show(
        _ restore: ClusterRestoreStatus, in cluster: inout EtcdCluster, _ reason: String, _ message: String,
        at now: Timestamp
    ) {
        cluster.status.phase = .restoring
        cluster.status.readyMembers = 0
        let generation = cluster.metadata.generation
        let text = restore.phase == .following ? message : "restoring, \(restore.progress)%: \(message)"
        cluster.status.conditions.set(
            Condition(.ready, .false, reason: "Restoring", message: text), at: now, generation: generation)
        cluster.status.conditions.set(
            Condition(.restored, .false, reason: reason, message: message), at: now, generation: generation)
    }

    private func fail(
        _ restore: ClusterRestoreStatus, in cluster: inout EtcdCluster, _ failure: RestoreFailure, at now: Timestamp
    ) {
        let isNews = cluster.status.conditions[.restored]?.reason != failure.reason || restore.phase == .failed
        cluster.status.phase = .failed
        let generation = cluster.metadata.generation
        cluster.status.conditions.set(
            Condition(.ready, .false, reason: failure.reason, message: restore.message), at: now, generation: generation
        )
        cluster.status.conditions.set(
            Condition(.restored, .false, reason: failure.reason, message: restore.message), at: now,
            generation: generation)
        cluster.status.lastOperation = LastOperation(
            type: "Restore", state: "Error", description: failure.description, at: now)
        guard isNews else { return }
        cluster.status.lastErrors.record(
            RecordedError(code: failure.reason, description: failure.description, at: now))
        services.events.warning(cluster, "RestoreFailed", failure.description)
    }
}
