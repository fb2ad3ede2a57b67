import Archive
import ControllerRuntime
import Members
import Model
import Hosts
import Observers
import Plans
import Store

/// Does the long work of a recovery: it gathers what `QuorumCheck` and `RecoveryEvidence` judge.
struct RecoveryJob: Job {
    let work: RecoveryWork
    let cluster: EtcdCluster
    let store: RecordStore
    let local: LocalProvider
    let sources: RestoreSources
    let origins: BackupOrigins
    /// Asks the members for their health, with a new member list.
    let observe: @Sendable (EtcdCluster) async throws -> HealthObservation

    var name: String { work.rawValue }

    @concurrent func run(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        if work == .check, cluster.recoveredChoice?.isPast == true { return try await prepareSetBack(handle) }
        let remains = try await requireLostQuorum(handle.clock)
        if work == .survey { return try await survey(remains, handle.clock) }
        // The restore checks the size of a backup. After a loss of memory, it also waits for the storage.
        if let choice = cluster.recoveredChoice, !choice.isBackup {
            let size = cluster.hostedMembers.first { $0.name == choice.name }?.dbSize
            try await local.staging.requireRoom(for: cluster, backupSize: Int(size?.bytes ?? 0), isReplayed: true)
        } else if cluster.status.operation?.automatic != true {
            try await requireStorage()
        }
        return RestoreResult()
    }

    /// Checks the storage, so that no member is given up for a restore that would wait or fail.
    private func requireStorage() async throws {
        do {
            try await sources.read(for: RebuildStage.restored(cluster)) { _ in }
        } catch  where !Task.isCancelled {
            var failure: RestoreFailure = RestoreFailure(error)
            failure.description = "the backup cannot be read, so nothing was changed: \(failure)"
            throw failure
        }
    }

    /// Builds the earlier state once, so that no member stops for a state that the storage does not give.
    private func prepareSetBack(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        try await requireExpendableMembers(handle.clock)
        let fetch: RestoreFetch = RestoreFetch(
            cluster: RebuildStage.restored(cluster), restore: ClusterRestoreStatus(), local: local, sources: sources,
            origins: origins, report: { handle.report(RestoreProgress(part: $0, message: $1)) })
        do {
            let built: RestoreResult = try await fetch.stage()
            try await local.executor.perform(.removeStaging, for: cluster)
            let size: Int64 = (built.replayed ?? built.backup?.figures)?.size ?? 0
            try await local.staging.requireRoom(for: cluster, backupSize: Int(size), isReplayed: true)
        } catch {
            // Otherwise the next restore of the cluster removes it.
            try? await local.executor.perform(.removeStaging, for: cluster)
            throw error
        }
        // The build can take minutes.
        try await requireExpendableMembers(handle.clock)
        return RestoreResult()
    }

    /// Members may be given up if their state is backed up, or if they have lost their quorum.
    private func requireExpendableMembers(_ clock: any JobClock) async throws {
        guard let name = cluster.status.operation?.backup else {
            _ = try await requireLostQuorum(clock)
            return
        }
        let namespace: String = cluster.metadata.namespace
        let facts: SetBack.Facts = SetBack.Facts(
            present: try await store.find(EtcdBackup.self, named: name, in: namespace),
            migrations: try await store.list(EtcdMigration.self, in: namespace),
            silentHosts: local.hosts.silentHosts(for: cluster))
        if let refusal = SetBack.refusal(of: cluster, facts) { throw refusal }
    }

    /// Rejects a recovery while a quorum serves or can serve again; it stops no process.
    ///
    /// - Returns: What is left of the members.
    /// - Throws: `ChangeRefusal`.
    private func requireLostQuorum(_ clock: any JobClock) async throws -> [MemberRemains] {
        var check = QuorumCheck(of: cluster)
        var start: ContinuousClock.Instant = clock.instant
        while true {
            let seen = try await observation()
            switch try check.judge(seen, after: clock.instant - start) {
            case .lost(let remains): return remains
            case .open(examining: let members):
                for member in members {
                    do {
                        check.note(try await examine(member), of: member.name)
                    } catch {
                        check.noteFailure("\(error)", of: member.name)
                    }
                    try await local.executor.perform(.removeStaging, for: cluster)
                    start = clock.instant
                }
                try await clock.sleep(for: .milliseconds(300))
            }
        }
    }

    private func observation() async throws -> QuorumCheck.Observation {
        var seen = QuorumCheck.Observation(try await observe(cluster))
        guard seen.serving.isEmpty else { return seen }
        seen.remains = try await local.remains.remains(of: cluster)
        (seen.found, seen.silentHosts) = (try await foundHomes(), local.hosts.silentHosts(for: cluster))
        return seen
    }

    private func foundHomes() async throws -> [FoundHome] {
        cluster.isRecoveryBegun ? [] : try await local.hosts.foundMembers(of: cluster)
    }

    private func survey(_ remains: [MemberRemains], _ clock: any JobClock) async throws -> RestoreResult {
        try await local.executor.perform(.stopReachable, for: cluster)
        try await local.executor.perform(.removeStaging, for: cluster)
        let findings = try await withThrowingTaskGroup(of: RecoveryEvidence.Finding.self) { group in
            for member in remains { group.addTask { try await examine(member) } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        let silent = local.hosts.silentHosts(for: cluster)
        let labels = [EtcdCluster.label: cluster.metadata.name]
        let backups = try await store.list(EtcdBackup.self, in: cluster.metadata.namespace, labels: labels)
        let served = try await local.remains.servedIncarnations(of: cluster)
        var evidence = RecoveryEvidence(of: cluster, findings, found: try await foundHomes(), silentHosts: silent)
        // If no storage answers, the status still shows a part of the log.
        evidence.add(backups, of: cluster, served: served, at: clock.now)
        // The newest backup may be only in a first storage that is gone.
        let copied = backups.filter { backup in cluster.backupCopies.contains { $0.lastBackup == backup.storedName } }
        for candidates in [backups, copied] where !candidates.isEmpty {
            var tried = evidence
            tried.add(candidates, of: cluster, served: served, at: clock.now)
            guard let backup = backups.first(where: { $0.metadata.name == tried.backupName }) else { continue }
            do {
                let reach: Int64 = try await sources.lastRevision(of: backup, for: cluster)
                tried.noteLog(reaching: reach)
                evidence = tried
                break
            } catch {
                evidence.storageProblem = evidence.storageProblem ?? RestoreSources.problem(in: error)
            }
        }
        if let incarnation = evidence.searchedIncarnation(of: cluster, among: backups, served: served) {
            do {
                let latest = try await sources.newestBackup(of: incarnation, for: cluster)
                if let copy = latest.copy, evidence.storageProblem == nil {
                    evidence.storageProblem = "only its copy \(copy) gave a backup"
                }
                if backups.allSatisfy({ $0.storedName != latest.backup.name || BackupPresence.wasMissing($0) }) {
                    evidence.add(
                        unrecorded: latest.backup.name, of: latest.backup.cluster.incarnation, searched: incarnation,
                        DataFigures(latest.backup), reaching: latest.reach, finished: latest.backup.finished)
                }
            } catch {
                evidence.storageProblem = evidence.storageProblem ?? RestoreSources.problem(in: error)
            }
        }
        let comparer: SurvivorComparer = SurvivorComparer(
            cluster: cluster, remains: local.remains, sources: sources,
            backup: backups.first { $0.metadata.name == evidence.backupName })
        evidence.isShared = try await comparer.answers(to: evidence.questions)
        if let best = evidence.fullest, let member = cluster.hostedMembers.first(where: { $0.name == best.name }) {
            let revisions = evidence.comparedRevisions.sorted()
            let counts = try await local.remains.changedKeys(
                of: member, in: cluster, after: revisions, through: best.data.revision)
            evidence.changedKeys = Dictionary(uniqueKeysWithValues: zip(revisions, counts))
        }
        try await local.executor.perform(.removeStaging, for: cluster)
        return evidence.result(for: remains)
    }

    private func examine(_ remains: MemberRemains) async throws -> RecoveryEvidence.Finding {
        guard remains.hasData, let member = cluster.hostedMembers.first(where: { $0.name == remains.name }) else {
            return .loss(of: remains)
        }
        do {
            return .data(try await local.remains.survey(member, of: cluster), of: remains)
        } catch NodeError.dataLost {
            return .loss(of: remains, "its data is missing")
        } catch let error as NodeError {
            // Other reasons, such as a full disk or another version, say nothing about the data.
            guard case .replayFailed(_, let reason, _) = error, reason.origin == .data else { throw error }
            return .loss(of: remains, "its data cannot be used: \(reason.explanation)")
        } catch let error as ArchiveError where error.code == .damaged {
            return .loss(of: remains, "its data is damaged: \(error)")
        }
    }
}
