import Admission
import Archive
import ControllerRuntime
import Members
import Model
import Observers
import Plans
import Store

/// Reads what the storages of a new cluster have of its name, for `BootstrapStage`; it writes nothing there.
struct BootstrapSurveyor: Sendable {
    private struct SurveyJob: Job {
        let name: String
        let surveyor: BootstrapSurveyor
        let cluster: EtcdCluster

        func run(_: JobHandle<Never>) async throws -> BootstrapSurvey { try await surveyor.read(for: cluster) }
    }

    /// How long a survey without backups serves a cluster that waits for hosts.
    private static let blankAge: Duration = .seconds(60)

    let store: RecordStore
    @Box var access: ClusterAccess
    let reach: ReachControl
    @Box var archives: BackupArchives
    let remains: RemainsFinder
    let jobs: JobBoard<Never, BootstrapSurvey>

    /// The survey for the present spec; nil while a job makes it, which this starts.
    func survey(for cluster: EtcdCluster) async throws -> BootstrapSurvey? {
        let name: String = "survey \(cluster.metadata.generation ?? 0)"
        let state: JobState<Never, BootstrapSurvey> = await jobs.peek(name, for: cluster)
        if state.isUnderway { return nil }
        if case .succeeded(let survey) = state, survey.isBlank, .now - survey.time < Self.blankAge { return survey }
        switch await jobs.collect(name, for: cluster) {
        case .succeeded(let survey): return survey
        case .failed(let error): throw error
        default: break
        }
        if cluster.status.bootstrap == nil, await hasOnlyEmptyOwnFolder(cluster) { return BootstrapSurvey(at: .now) }
        await jobs.start(SurveyJob(name: name, surveyor: self, cluster: cluster), for: cluster)
        return nil
    }

    /// Whether the backups go only to the controller's own directory, which has none; such a cluster needs no job.
    private func hasOnlyEmptyOwnFolder(_ cluster: EtcdCluster) async -> Bool {
        guard let policy = cluster.spec.backup, policy.copies.isEmpty, policy.storage == BackupStorageSpec() else {
            return false
        }
        return (try? await incarnations(of: cluster, in: policy.storage))?.isEmpty ?? false
    }

    private func incarnations(of cluster: EtcdCluster, in place: BackupStorageSpec) async throws
        -> [StoredIncarnations.Found]
    {
        try await StoredIncarnations.read(
            of: cluster.metadata.name, namespace: cluster.metadata.namespace,
            in: try await archives.storage(place, with: access.secrets(of: cluster)))
    }

    private func read(for cluster: EtcdCluster) async throws -> BootstrapSurvey {
        var survey: BootstrapSurvey = BootstrapSurvey(at: .now)
        guard let policy = cluster.spec.backup else { return survey }
        let barred: BarredAddresses = try await reach.require(cluster)
        var all: [StoredIncarnations.Found] = []
        for (copy, place) in zip([""] + policy.copies.map(\.name), policy.storages) {
            let location: String = archives.resolved(place.storage).argument
            do {
                for var found in try await incarnations(of: cluster, in: place.storage) {
                    found.incarnation.copy = copy
                    found.incarnation.location = location
                    all.append(found)
                }
                survey.locations.append(location)
            } catch  where !Task.isCancelled {
                survey.failures.append(BootstrapSurvey.Failure(field: "\(place.field)", problem: "\(error)"))
            }
        }
        guard !all.isEmpty else { return survey }
        let known: Set<String> = try await known(among: Set(all.map(\.incarnation.name)), of: cluster.metadata)
        let answering: [String: String] =
            cluster.spec.bootstrap == .restoreOrEmpty ? try await answering(all.compactMap(\.manifest), barred) : [:]
        let keys: BackupKeyring? = try await keys(of: cluster)
        survey.found = all.map { found in
            var incarnation: StoredIncarnation = found.incarnation
            incarnation.isKnown = known.contains(incarnation.name)
            incarnation.answering = answering[incarnation.name]
            if let key = found.manifest?.stored.encryption?.keyID, keys?.contains(key) != true {
                incarnation.missingKey = key
            }
            return incarnation
        }
        return survey
    }

    /// The keys of the spec; nil if their Secret is missing or invalid.
    ///
    /// Its next change wakes the record.
    private func keys(of cluster: EtcdCluster) async throws -> BackupKeyring? {
        guard let name = cluster.spec.backup?.encryption?.secretRef.name else { return nil }
        return try await access.secrets(of: cluster).find(name).flatMap { try? BackupKeyring($0) }
    }

    /// The incarnations that the records of backups name, which outlive their cluster, or a record in quarantine.
    private func known(among stored: Set<String>, of cluster: ObjectMeta) async throws -> Set<String> {
        let backups: [EtcdBackup] = try await store.list(EtcdBackup.self, in: cluster.namespace)
        var known: Set<String> = Set(
            backups.filter { $0.spec.clusterRef.name == cluster.name }.map(\.status.incarnation))
        guard !stored.isSubset(of: known) else { return known }
        for deleted in await remains.deletedClusters()
        where deleted.namespace == cluster.namespace && deleted.name == cluster.name {
            let status: EtcdClusterStatus? = (try? EtcdCluster(document: deleted.record))?.status
            known.formUnion([status?.incarnation, status?.bootstrap?.incarnation].compactMap(\.self))
        }
        return known
    }

    /// A client URL for each incarnation whose members still run.
    private func answering(_ backups: [BackupManifest], _ barred: BarredAddresses) async throws -> [String: String] {
        // A member of this controller may have got the port of a former one.
        let own: Set<String> = Set(
            try await store.list(EtcdCluster.self).filter { $0.spec.provider == .local }
                .flatMap { $0.hostedMembers.map(\.endpoint) })
        let probe: FormerMemberProbe = FormerMemberProbe(engine: archives.engine) {
            own.contains($0) || barred.contains($0)
        }
        return await withTaskGroup(of: (incarnation: String, url: String?).self) { group in
            for backup in backups { group.addTask { (backup.cluster.incarnation, await probe.answering(of: backup)) } }
            var urls: [String: String] = [:]
            for await (incarnation, url) in group { urls[incarnation] = urls[incarnation] ?? url }
            return urls
        }
    }
}

extension BootstrapStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws
        -> BootstrapFacts
    {
        let migrations: [EtcdMigration] = try await parts.store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        return BootstrapFacts(isDestination: CopySource.migration(to: cluster, among: migrations) != nil)
    }

    static func perform(
        _ effect: BootstrapEffect, for cluster: EtcdCluster, noting facts: inout BootstrapFacts,
        with parts: ClusterParts
    ) async throws {
        switch effect {
        case .survey: facts.survey = try await parts.bootstrap.survey(for: cluster)
        case .requireNoLeftovers: try await parts.local.planner.requireNoLeftovers(of: cluster)
        }
    }
}
