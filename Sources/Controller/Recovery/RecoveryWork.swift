import Archive
import Members
import Model
import Nodes
import Observers
import Plans
import Store

/// The work of a recovery that takes long; it can be repeated from the start at any time.
struct RecoveryWork: Sendable {
    let services: ControllerServices
    let cluster: EtcdCluster

    /// Rejects a recovery while a quorum serves or can serve again.
    ///
    /// - Returns: What is left of the members.
    /// - Throws: `ChangeRefusal`.
    private func requireLostQuorum() async throws -> [MemberRemains] {
        try await QuorumCheck(services: services, cluster: cluster).requireLostQuorum { member in
            // Data that cannot be examined now is not known to be damaged.
            let finding = try? await examine(member)
            try await services.local.executor.perform(.removeStaging, for: cluster)
            guard case .survivor(let survivor) = finding else { return finding != nil }
            return survivor.data.isLogDamaged
        }
    }

    /// Checks that a recovery is necessary, and that the disk has enough space for it.
    func check(_ choice: RecoveryChoice?) async throws {
        _ = try await requireLostQuorum()
        guard let choice, !choice.isBackup else { return }  // The restore checks the size of a backup.
        let size = cluster.plannedMembers.first { $0.name == choice.name }?.dbSize
        try await services.local.staging.requireRoom(for: cluster, backupSize: Int(size?.bytes ?? 0), isReplayed: true)
    }

    /// Compares the data that is left; the members are stopped meanwhile.
    func survey() async throws -> RestoreResult {
        let remains = try await requireLostQuorum()
        try await services.local.executor.perform(.stopReachable, for: cluster)
        try await services.local.executor.perform(.removeStaging, for: cluster)
        var evidence = RecoveryEvidence()
        try await withThrowingTaskGroup(of: Finding.self) { group in
            for member in remains { group.addTask { try await examine(member) } }
            for try await finding in group {
                switch finding {
                case .survivor(let survivor): evidence.survivors.append(survivor)
                case .loss(let loss): evidence.losses.append(loss)
                }
            }
        }
        evidence.voters = remains.count
        evidence.silentMachines = services.local.hosts.silentHosts
        evidence.see(cluster)
        evidence.backup = try await newestBackup()
        if !(cluster.status.recovery?.isBegun ?? false) {
            let found = try await services.local.hosts.foundMembers(of: cluster)
            evidence.unrecorded = UnrecordedMembers(of: cluster, among: found).all.map { member in
                RecoveryEvidence.Loss(
                    name: "\(member.host)/\(member.name)",
                    reason: "the record does not know this member; its data was not compared: \(member.path)")
            }
        }
        if let best = evidence.fullest, let member = cluster.plannedMembers.first(where: { $0.name == best.name }) {
            let revisions = evidence.comparedRevisions.sorted()
            let counts = try await services.local.remains.changedKeys(
                of: member, in: cluster, after: revisions, through: best.data.revision)
            evidence.changedKeys = Dictionary(uniqueKeysWithValues: zip(revisions, counts))
        }
        try await services.local.executor.perform(.removeStaging, for: cluster)
        let damaged = remains.filter { $0.isInPlace && !$0.canReturn }.map(\.name)
        return RestoreResult(choices: evidence.choices, damagedMembers: damaged)
    }

    // MARK: Evidence

    private enum Finding {
        case survivor(RecoveryEvidence.Survivor)
        case loss(RecoveryEvidence.Loss)
    }

    private func examine(_ remains: MemberRemains) async throws -> Finding {
        func loss(_ reason: String) -> Finding { .loss(RecoveryEvidence.Loss(name: remains.name, reason: reason)) }
        guard remains.hasData, let member = cluster.plannedMembers.first(where: { $0.name == remains.name }) else {
            return loss(remains.silentMachine.map { "its machine \($0) does not answer" } ?? "its data is missing")
        }
        do {
            let data = try await services.local.remains.survey(member, of: cluster)
            return .survivor(
                RecoveryEvidence.Survivor(
                    name: remains.name, data: data, time: remains.lastWrite, quarantineTime: remains.quarantineTime))
        } catch NodeError.dataLost {
            return loss("its data is missing")
        } catch let error as NodeError {
            guard case .replayFailed(_, let reason, _) = error else { throw error }
            // Other reasons, such as a full disk, say nothing about the data.
            let damages: [ExitReason] = [
                .databaseCorrupt, .logCorrupt, .inconsistentData, .invalidDowngrade, .panicked, .unexplained,
            ]
            guard damages.contains(reason) else { throw error }
            return loss("its data cannot be used: \(reason.explanation)")
        } catch let error as ArchiveError where error.code == .damaged {
            return loss("its data is damaged: \(error)")
        }
    }

    /// The newest good backup of the cluster, of its current incarnation if there is one.
    ///
    /// Backups of a deleted cluster that had the same name are not considered.
    private func newestBackup() async throws -> RecoveryEvidence.StoredBackup? {
        let labels = [ControllerServices.clusterLabel: cluster.metadata.name]
        let backups = try await services.store.list(EtcdBackup.self, in: cluster.metadata.namespace, labels: labels)
        let served = try await services.local.remains.servedIncarnations(of: cluster)
        // The history that was accepted last may have no backup yet.
        let isCurrent = served.first == cluster.status.incarnation && cluster.history != nil
        let incarnations =
            (isCurrent ? [cluster.acceptedIncarnation] : [])
            + served.flatMap { ClusterIdentity.histories(of: $0, among: backups) }
        let good = incarnations.lazy.compactMap { incarnation in
            BackupSchedulePlan(backups, incarnation: incarnation, at: .now).good.first
        }.first
        guard let good, let revision = good.status.revision else { return nil }
        var backup = RecoveryEvidence.StoredBackup(
            name: good.metadata.name, revision: revision, keys: good.status.keys, hashKV: good.status.hashKV,
            logged: cluster.loggedRevision(behind: good))
        (backup.time, backup.loggedTime) = (good.status.completionTime, cluster.status.backup?.log?.time)
        backup.isFormer = good.status.incarnation != incarnations.first
        return backup
    }
}
