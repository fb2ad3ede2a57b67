import ControllerRuntime
import Members
import Model
import Nodes
import Plans
import Store

extension ClusterRestorer {
    /// Does what the migration that fills the cluster requires; nil if the stored phase simply continues.
    func followMigration(
        _ restore: inout ClusterRestoreStatus, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Outcome? {
        guard let name = cluster.spec.restore?.migrationRef?.name else { return nil }
        let migration = try await migration(named: name, of: cluster)
        if restore.replacesData {
            let why = cluster.isRaised(restore) ? "its revision is raised" : migration?.status.reseedReason ?? ""
            try await services.local.executor.perform(
                .quarantineData(reason: "refilled by EtcdMigration \(name): \(why)", isComplete: true), for: cluster)
            restore.replacesData = false
            return .again(after: .zero, because: "the data of the former copy is quarantined")
        }
        guard !cluster.isRaised(restore) else {
            guard try await FailoverRaise(services: services).abandon(&restore, cluster) else { return nil }
            return try await enter(.succeeded, &restore, &cluster, nil, at: now)
        }
        var order = MigrationOrder.next(restore, migration)
        // Members that are stopped now could not start at private addresses until all machines answer.
        if order == .close, try await services.local.processes.views(of: cluster).values.contains(where: \.isUnknown) {
            order = .stayOpen
        }
        switch order {
        case .proceed: return nil
        case .wait(let why):
            show(restore, in: &cluster, "WaitingForMigration", why, at: now)
            return .again(after: .seconds(5), because: "a change of the migration wakes the cluster")
        case .begin(let seeding):
            try await begin(seeding, &restore, cluster, at: now)
            show(restore, in: &cluster, restore.phase.rawValue, restore.message, at: now)
            return .again(after: .zero, because: "the phase is stored before its work starts")
        case .startOver(let why):
            guard await services.restores.forget(cluster) else {
                return .again(after: .milliseconds(200), because: "the jobs of the former filling are stopping")
            }
            try await services.local.executor.perform(
                .quarantineData(
                    reason: "refilled by EtcdMigration \(name): \(why)",
                    isComplete: [.following, .opening].contains(restore.phase)), for: cluster)
            try await services.local.executor.perform(.releaseFence(restore.fence), for: cluster)
            let former = restore.seeding
            restore = ClusterRestoreStatus()
            restore.seeding = former
            cluster.status.clusterID = ""
            show(restore, in: &cluster, "FilledAnew", why, at: now)
            return .again(after: .zero, because: "the cluster is refilled")
        case .rest:
            try await rest(cluster)
            let why = "waiting until the migration records the source's changes; the former copy is kept"
            show(restore, in: &cluster, "WaitingForMigration", why, at: now)
            return .again(after: .seconds(5), because: "a change of the migration wakes the cluster")
        case .replace(let seeding): return try await replace(&restore, &cluster, with: seeding, at: now)
        case .follow:
            // A refill that was abandoned for this copy may still be running.
            guard await services.restores.forget(cluster) else {
                return .again(after: .milliseconds(200), because: "the jobs of another filling are stopping")
            }
            if let members = StandbySettings.renewed(cluster),
                try await !services.local.processes.views(of: cluster).values.contains(where: \.isUnknown)
            {
                try await services.local.executor.perform(.stop(), for: cluster)
                cluster.status.members = members
                return .again(after: .zero, because: "the new settings are stored before the members start")
            }
            try await services.local.executor.perform(.runFenced(restore.fence), for: cluster)
            restore.message = "following \(migration?.spec.sourceRef.name ?? "") at private addresses"
            show(restore, in: &cluster, "Following", restore.message, at: now)
            let views = try await services.local.processes.views(of: cluster)
            cluster.status.readyMembers = views.values.count { $0.pid != nil && !$0.isUnknown }
            return .again(after: .seconds(5), because: "members that exited are restarted")
        case .open:
            restore.phase = .opening
            restore.message = "restarting the members at their final addresses"
            show(restore, in: &cluster, "Opening", restore.message, at: now)
            return .again(after: .zero, because: "the phase is stored before its work starts")
        case .close:
            try await services.local.executor.perform(.stop(), for: cluster)
            restore.fence = try await services.local.planner.planFence(of: cluster)
            restore.isOpen = false
            restore.phase = .starting
            restore.message = "restarting the members at private addresses"
            show(restore, in: &cluster, "Starting", restore.message, at: now)
            return .again(after: .zero, because: "the phase is stored before its work starts")
        case .stayOpen:
            try await services.local.executor.perform(.run(), for: cluster)
            restore.message = "waiting for the cut-over"
            show(restore, in: &cluster, "Opening", restore.message, at: now)
            return .again(after: .seconds(5), because: "members that exited are restarted")
        case .serve:
            if let migration,
                let outcome = try await FailoverRaise(services: services).begin(&restore, cluster, after: migration)
            {
                return outcome
            }
            return try await enter(.succeeded, &restore, &cluster, nil, at: now)
        case .giveUp(let why):
            guard await services.restores.forget(cluster) else {
                return .again(after: .milliseconds(200), because: "the jobs of the migration are stopping")
            }
            let failure = RestoreFailure("MigrationOver", why, .over)
            return try await perform(.giveUp(failure), &restore, &cluster, (.none, nil, nil), at: now)
        }
    }

    /// Stops the members.
    ///
    /// A member without its replication would let leases expire.
    private func rest(_ cluster: EtcdCluster) async throws {
        let views = try await services.local.processes.views(of: cluster)
        if views.values.contains(where: { $0.pid != nil }) {
            try await services.local.executor.perform(.stop(), for: cluster)
        }
    }

    /// Fetches the snapshot of the next filling, and only then gives up the present copy.
    private func replace(
        _ restore: inout ClusterRestoreStatus, _ cluster: inout EtcdCluster, with seeding: Int64, at now: Timestamp
    ) async throws -> Outcome {
        try await rest(cluster)
        let job = "refill-\(seeding)"
        var next = ClusterRestoreStatus()
        next.seeding = seeding
        next.startTime = now.wholeSeconds
        next.phase = .fetching
        next.fence = restore.fence
        switch await services.restores.state(of: job, for: cluster) {
        case nil:
            let work = RestoreWork(services: services, cluster: cluster, restore: next)
            await services.restores.start(job, for: cluster) { handle in
                try await work.run { part, message in handle.report(RestoreProgress(part: part, message: message)) }
            }
        case .waiting: break
        case .running(let progress):
            restore.progress = progress.map { RestorePlan.percent(.fetching, $0.part) } ?? restore.progress
            restore.message = progress?.message ?? restore.message
        case .finished:
            switch await services.restores.takeResult(of: job, for: cluster) {
            case .success(let result):
                next.fence = next.fence.isEmpty ? try await services.local.planner.planFence(of: cluster) : next.fence
                next.replacesData = true
                cluster.status.clusterID = ""
                restore = next
                return try await enter(.restoring, &restore, &cluster, result, at: now)
            case .failure(let error):
                restore.message = "\(RestoreFailure(error)); the former copy is kept"
                show(restore, in: &cluster, "FilledAnew", restore.message, at: now)
                return .again(after: .seconds(5), because: "the snapshot is fetched again")
            case nil: break
            }
        }
        show(restore, in: &cluster, "FilledAnew", restore.message, at: now)
        return .again(after: .milliseconds(500), because: "the snapshot of the next filling is being fetched")
    }

    private func begin(
        _ seeding: Int64, _ restore: inout ClusterRestoreStatus, _ cluster: EtcdCluster, at now: Timestamp
    ) async throws {
        guard cluster.status.clusterID.isEmpty else {
            throw RestoreFailure("AlreadyFormed", "the cluster has already formed", .over)
        }
        restore.startTime = now.wholeSeconds
        restore.seeding = seeding
        restore.fence = restore.fence.isEmpty ? try await services.local.planner.planFence(of: cluster) : restore.fence
        restore.phase = .fetching
        restore.message = "taking a snapshot of the source"
        services.events.normal(cluster, "RestoreBegun", restore.message)
    }

    private func migration(named name: String, of cluster: EtcdCluster) async throws -> EtcdMigration? {
        let found = try await services.store.find(EtcdMigration.self, named: name, in: cluster.metadata.namespace)
        return found.flatMap { $0.spec.destinationRef.name == cluster.metadata.name ? $0 : nil }
    }
}
