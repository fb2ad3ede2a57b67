import Archive
import ControllerRuntime
import Members
import Model
import Nodes
import Plans
import Store

/// Makes trial restores: restores the newest backup of a cluster into a new cluster of one member, and removes it
/// again.
///
/// The new cluster is an ordinary record with `spec.restore`, whose restore verifies everything. Each step is stored
/// before it is taken, so that a restarted controller continues. The original cluster is not contacted: it may be down,
/// and then its backups matter most.
struct DrillRunner {
    /// The interval between two steps of a trial restore.
    static let pollInterval = Duration.seconds(1)
    private static let turnRetryDelay = Duration.seconds(5)

    let services: ControllerServices

    /// Takes the next step of the cluster's trial restores; returns when the following one is due.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Timestamp? {
        guard !cluster.isDrill else { return nil }
        let policy = cluster.spec.backup?.drill
        let next = try await step(&cluster, policy, at: now)
        let plan = DrillPlan(policy, cluster.status.drill)
        cluster.status.drill?.staleTime = plan.staleTime?.wholeSeconds
        if let condition = plan.condition(at: now) {
            cluster.status.conditions.set(condition, at: now, generation: cluster.metadata.generation)
        } else {
            cluster.status.conditions.removeAll { $0.type == .drilled }
        }
        return next
    }

    private func step(_ cluster: inout EtcdCluster, _ policy: DrillPolicy?, at now: Timestamp) async throws
        -> Timestamp?
    {
        if var run = cluster.status.drill?.running {
            services.drillTurns.keep(cluster.metadata.uid)
            let isOver = try await follow(&run, &cluster, at: now)
            cluster.status.drill?.running = isOver ? nil : run
            if isOver { services.drillTurns.release(cluster.metadata.uid) }
            return isOver ? now : now + Self.pollInterval
        }
        let asked = cluster.metadata.annotations[EtcdCluster.drillKey]
        let request = asked == cluster.status.drill?.request ? nil : asked
        guard policy != nil || request != nil else {
            cluster.status.drill?.nextTime = nil
            return nil
        }
        let newest = try await newestBackup(of: cluster)
        // While the cluster is paused, only requested trial restores start.
        let due =
            cluster.spec.paused ? nil : DrillPlan(policy, cluster.status.drill).due(newest: newest, at: now)
        var status = cluster.status.drill ?? ClusterDrillStatus()
        // While it waits for its turn, the due time stays the same.
        if let known = status.nextTime, known <= now, let due, due <= now {
            status.nextTime = known
        } else {
            status.nextTime = due?.wholeSeconds
        }
        cluster.status.drill = status
        guard request != nil || due.map({ $0 <= now }) ?? false else { return due }
        return try await begin(&cluster, newest, request, at: now)
    }

    // MARK: Steps

    /// Chooses the backup and the etcd version, and stores the choice.
    private func begin(
        _ cluster: inout EtcdCluster, _ newest: EtcdBackup?, _ request: String?, at now: Timestamp
    ) async throws -> Timestamp? {
        var run = DrillRun()
        run.startTime = now.wholeSeconds
        run.request = request ?? ""
        guard let newest else {
            conclude(
                run, .unknown, "NoBackup",
                "no good backup exists; run \(cluster.metadata.command("backup \(cluster.metadata.name)"))", nil,
                &cluster,
                at: now)
            return now
        }
        guard try await takeTurn(cluster) else { return now + Self.turnRetryDelay }
        let stamp = now.description.filter { $0.isNumber }
        run.cluster = "\(cluster.metadata.name.prefix(220))-drill-\(stamp)"
        run.backup = newest.metadata.name
        let installed = await services.local.hosts.installedVersions()
        guard
            let version = DrillVersion.choose(
                cluster: cluster.spec.version, backup: newest.status.etcdVersion, installed: installed)
        else {
            services.drillTurns.release(cluster.metadata.uid)
            let known = installed.isEmpty ? "none" : installed.joined(separator: ", ")
            conclude(
                run, .unknown, "VersionMissing",
                "\(run.backup) needs etcd \(newest.status.etcdVersion) or newer, which is not installed (installed: "
                    + "\(known)); install it in the directory of --etcd-dir",
                nil, &cluster, at: now)
            return now + Self.pollInterval
        }
        run.version = version
        run.revision = cluster.loggedRevision(behind: newest)
        run.message = "restoring \(run.backup) into \(run.cluster)"
        cluster.status.drill?.running = run
        cluster.status.drill?.nextTime = nil
        services.events.normal(cluster, "DrillBegun", run.message)
        return now
    }

    /// Whether this cluster has the turn; clusters that an earlier controller created for trial restores count too.
    private func takeTurn(_ cluster: EtcdCluster) async throws -> Bool {
        guard services.drillTurns.take(cluster.metadata.uid) else { return false }
        let copies = try await services.store.list(EtcdCluster.self, labels: [EtcdCluster.drillKey: "true"])
        guard copies.allSatisfy({ !$0.isDrill }) else {
            services.drillTurns.release(cluster.metadata.uid)
            return false
        }
        return true
    }

    /// Takes the next step of a trial restore; returns true once everything is removed.
    private func follow(_ run: inout DrillRun, _ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Bool {
        let copy = try await record(EtcdCluster.self, run.cluster, in: cluster)
        guard let copy else { return try await proceed(without: &run, &cluster, at: now) }
        guard copy.isDrill, copy.metadata.ownerReferences.contains(where: { $0.uid == cluster.metadata.uid }) else {
            conclude(
                run, .unknown, "NameTaken", "another EtcdCluster is called \"\(run.cluster)\"", nil,
                &cluster, at: now)
            return true
        }
        switch run.step {
        case .preparing:
            run.step = .restoring
            run.recordTime = copy.metadata.creationTimestamp ?? now
        case .restoring: try await observe(copy, &run, &cluster, at: now)
        case .cleaning:
            // An error that stops the removal is more important than the removal itself.
            if let operation = copy.status.lastOperation, operation.type == "Delete", operation.state == "Error" {
                run.message = operation.description
            }
            if copy.metadata.deletionTimestamp == nil { try await services.store.delete(copy) }
        }
        return false
    }

    /// Continues if the cluster of the trial restore does not exist.
    private func proceed(
        without run: inout DrillRun, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Bool {
        switch run.step {
        case .cleaning: return true
        case .restoring:
            conclude(
                run, .unknown, "Interrupted", "EtcdCluster \"\(run.cluster)\" was deleted before it was restored", nil,
                &cluster, at: now)
            return true
        case .preparing:
            guard let backup = try await record(EtcdBackup.self, run.backup, in: cluster),
                let copy = Self.copy(for: run, of: backup, cluster)
            else {
                conclude(
                    run, .unknown, "BackupRemoved", "\(run.backup) was removed before it was restored", nil, &cluster,
                    at: now)
                return true
            }
            // If the name was taken in this moment, the next pass reports it.
            do throws(StoreError) {
                try await services.store.create(copy)
            } catch {
                guard case .alreadyExists = error else { throw error }
                return false
            }
            run.step = .restoring
            run.recordTime = .now
            return false
        }
    }

    private func observe(
        _ copy: EtcdCluster, _ run: inout DrillRun, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws {
        let phase = copy.status.restore?.phase ?? .pending
        if run.phases[phase.rawValue] == nil, phase != .pending {
            run.phases[phase.rawValue] = now
            run.troubleTime = nil
        }
        if DrillJudge.hasFailed(copy) { run.troubleTime = run.troubleTime ?? now }
        run.progress = copy.status.restore?.progress ?? 0
        let condition = copy.status.restore == nil ? copy.status.conditions[.ready] : copy.status.conditions[.restored]
        run.message = "\(phase.rawValue): \(condition?.message ?? "not started yet")"
        let backup = try await record(EtcdBackup.self, run.backup, in: cluster)
        let present = backup.flatMap { $0.metadata.deletionTimestamp == nil ? $0 : nil }
        guard case .over(let verdict, let reason, let message) = DrillJudge.judge(copy, present, run, at: now) else {
            return
        }
        conclude(run, verdict, reason, message, copy, &cluster, at: now)
        run.step = .cleaning
        run.message = "removing \(run.cluster)"
        run.progress = 100
    }

    // MARK: Status and events

    private func conclude(
        _ run: DrillRun, _ verdict: DrillVerdict, _ reason: String, _ message: String, _ copy: EtcdCluster?,
        _ cluster: inout EtcdCluster, at now: Timestamp
    ) {
        let result = DrillJudge.result(verdict, reason, message, of: run, copy, at: now)
        var status = cluster.status.drill ?? ClusterDrillStatus()
        status.record(result)
        if !run.request.isEmpty { status.request = run.request }
        cluster.status.drill = status
        switch verdict {
        case .passed:
            let took = result.recoveryTime.map { ", in \($0.goText)" } ?? ""
            services.events.normal(cluster, "DrillPassed", message + took)
        case .failed:
            cluster.status.lastErrors.record(RecordedError(code: "DrillFailed", description: message, at: now))
            services.events.warning(cluster, "DrillFailed", message)
        case .unknown: services.events.warning(cluster, "DrillNotMade", message)
        }
    }

    // MARK: Records

    /// The record of a cluster with one member that starts from the backup and serves no clients.
    static func copy(for run: DrillRun, of backup: EtcdBackup, _ cluster: EtcdCluster) -> EtcdCluster? {
        guard let storage = backup.status.storage else { return nil }
        var copy = EtcdCluster()
        copy.metadata = ObjectMeta(name: run.cluster, namespace: cluster.metadata.namespace)
        copy.metadata.labels[EtcdCluster.drillKey] = "true"
        copy.metadata.ownerReferences = [OwnerReference(to: cluster)]
        copy.spec.provider = .local
        copy.spec.version = run.version
        copy.spec.size = 1
        // The record names no user: the member's file is the proof, and a changed password says nothing about the
        // backup.
        if cluster.spec.tls != nil {
            copy.spec.tls = ClusterTLS()
            copy.spec.tls?.automatic = true
        }
        copy.spec.deletionPolicy = .delete
        copy.spec.inspections.health.enabled = false
        copy.spec.inspections.consistency.enabled = false
        copy.spec.inspections.checkup.enabled = false
        var restore = ClusterRestore()
        let identity = backup.storedID
        var owner = BackedUpCluster()
        owner.namespace = identity.cluster.namespace
        owner.name = identity.cluster.name
        owner.incarnation = identity.cluster.incarnation
        restore.storage = storage
        restore.cluster = owner
        restore.backup = identity.name
        restore.revision = run.revision
        restore.encryption = backup.status.encryption
        copy.spec.restore = restore
        return copy
    }

    private func newestBackup(of cluster: EtcdCluster) async throws -> EtcdBackup? {
        let labels = [ControllerServices.clusterLabel: cluster.metadata.name]
        let backups = try await services.store.list(EtcdBackup.self, in: cluster.metadata.namespace, labels: labels)
        return BackupSchedulePlan(backups, incarnation: cluster.acceptedIncarnation, at: .now).good.first
    }

    private func record<Object: Resource>(
        _ type: Object.Type, _ name: String, in cluster: EtcdCluster
    ) async throws -> Object? {
        try await services.store.find(type, named: name, in: cluster.metadata.namespace)
    }
}
