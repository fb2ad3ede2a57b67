import Admission
import Archive
import ControllerRuntime
import Etcd
import Model
import Past
import Plans
import Services
import Store

/// Finds the storages that a record names, and makes the plan of its restore in them.
///
/// A restore reads the copies of its source if the first storage does not give what it needs. They are named by the
/// record of the source, and only in its own namespace, which has their Secrets. A trial restore never reads them.
struct RestoreSources: Sendable {
    typealias Source = RestoreLook.Source

    /// The first look of a restore at its storages, which no pass waits for.
    private struct LookJob: Job {
        static let name: String = "look"

        let name: String = Self.name
        let sources: RestoreSources
        let cluster: EtcdCluster

        func run(_: JobHandle<Never>) async throws -> RestoreLook { try await sources.read(for: cluster) { $0 } }
    }

    /// The reasons of failures that another storage may not have.
    private static let faults: Set<String> = [
        "BackupMissing", "BackupUnusable", "BackupDamaged", "LogDamaged", "NotRecoverable", "StorageUnavailable",
    ]
    /// How long the first look serves the fetch; a restore that has waited longer must see the newer changes.
    private static let lookAge: Duration = .seconds(30)

    let store: RecordStore
    @Box var access: ClusterAccess
    let reach: ReachControl
    @Box var archives: BackupArchives
    let places: PastPlaces
    let events: EventRecorder
    let looks: JobBoard<Never, RestoreLook>

    // MARK: Looks

    /// The plan of a record; nil while a job makes it, which this starts.
    ///
    /// - Throws: The error of that job, once: `RestoreFailure`, `ArchiveError`, `AccessProblem`, `StoreError`.
    func firstLook(for cluster: EtcdCluster) async throws -> RestoreLook? {
        let state: JobState<Never, RestoreLook> = await looks.peek(LookJob.name, for: cluster)
        if state.isUnderway { return nil }
        if case .succeeded(let look) = state, look.order == RestoreLook.Order(cluster) { return look }
        if case .failed(let error) = await looks.collect(LookJob.name, for: cluster) { throw error }
        await looks.start(LookJob(sources: self, cluster: cluster), for: cluster)
        return nil
    }

    /// Takes the first look off its board; nil if there is none, or if it is outdated.
    func takeLook(for cluster: EtcdCluster) async -> RestoreLook? {
        guard case .succeeded(let look) = await looks.collect(LookJob.name, for: cluster) else { return nil }
        return look.order == RestoreLook.Order(cluster) && .now - look.listed < Self.lookAge ? look : nil
    }

    /// Gives `body` the plan in one storage after the other, until it succeeds.
    ///
    /// The stored choice in `status` keeps its incarnation, and the storage of the look `known` is not listed again.
    ///
    /// - Throws: `RestoreFailure`, and the errors of `body`.
    func read<Answer>(
        for cluster: EtcdCluster, following status: ClusterRestoreStatus? = nil, _ known: RestoreLook? = nil,
        _ body: (RestoreLook) async throws -> Answer
    ) async throws -> Answer {
        let copies: CopyFallback = try await copies(for: cluster)
        do {
            return try await copies.read(isFinal: {
                !($0 is AccessProblem || Self.faults.contains(RestoreFailure($0).reason))
            }) { copy in
                if let known, known.source.copy == copy?.name { return try await body(known) }
                let stored: Source? = status.flatMap { $0.copy == copy?.name ?? "" ? Source($0, of: cluster) : nil }
                let source: Source = if let stored { stored } else { try await find(for: cluster, in: copy) }
                let look = try await RestoreLook(
                    for: cluster, in: source, with: try await reader(of: source, for: cluster))
                if copy == nil, source.backup == nil, cluster.spec.restore?.latest == true {
                    try copies.requireLatest(look.choice.revision, of: look.choice.backup.id.cluster)
                }
                return try await body(look)
            }
        } catch let all as CopyFallback.Failure {
            var failure: RestoreFailure = RestoreFailure(all.first)
            failure.description += all.notes
            if all.copies.contains(where: { RestoreFailure($0.error).course != .over }) { failure.course = .again }
            throw failure
        }
    }

    /// The last revision that a backup restores: in the first storage that has it, or a later one in a copy.
    func lastRevision(of backup: EtcdBackup, for cluster: EtcdCluster) async throws -> Int64 {
        var wish: StateWish = StateWish(PastPoint(backup: backup.storedName, incarnation: backup.status.incarnation))
        wish.continuesBackup = true
        func reach(above known: Int64) async throws -> Int64 {
            let point: PastPoint = PastPoint(backup: backup.metadata.name)
            return try await places.read(cluster.metadata.name, in: cluster.metadata.namespace, at: point) { place, _ in
                if let refusal = place.refusal { throw refusal }
                var reader: StateReader = place.reader
                try await reader.list(for: wish)
                let reach: Int64 = try reader.catalog.backup(namedIn: wish.point).map(reader.catalog.reach) ?? .min
                guard reach > known else { throw RestoreFailure("NotRecoverable", "it ends at \(reach)", .over) }
                return reach
            }
        }
        let found: Int64 = try await reach(above: .min)
        guard cluster.backupCopies.contains(where: { $0.revision ?? 0 > found }) else { return found }
        // If no copy gives more, the recovery states the loss.
        return (try? await reach(above: found)) ?? found
    }

    /// The newest backup of an incarnation or its continuation, and the last revision that it restores.
    ///
    /// It needs no record, and is from the first storage that has one; `copy` names that storage if it is a copy.
    func newestBackup(of incarnation: String, for cluster: EtcdCluster) async throws
        -> (backup: BackupManifest, reach: Int64, copy: String?)
    {
        let wish: StateWish = StateWish(PastPoint(incarnation: incarnation))
        let (name, namespace): (String, String) = (cluster.metadata.name, cluster.metadata.namespace)
        return try await places.read(name, in: namespace, at: wish.point) { place, _ in
            if let refusal = place.refusal { throw refusal }
            var reader: StateReader = place.reader
            try await reader.list(for: wish, isWhole: true)
            let last: String = BackupChoice.continuation(
                of: incarnation, created: cluster.metadata.creationTimestamp ?? .now,
                among: reader.catalog.listing.manifests)
            let found: ClusterIncarnation = try reader.catalog.incarnation(for: StateWish(PastPoint(incarnation: last)))
            guard let newest = reader.catalog.manifests(of: found).last else {
                throw RestoreFailure("BackupMissing", "it has no backup of the incarnation \(incarnation)", .over)
            }
            return (newest, reader.catalog.reach(behind: newest), reader.catalog.copy)
        }
    }

    /// What has kept a search for backups from reading; nil if each storage has answered that it has none.
    static func problem(in error: any Error) -> String? {
        if let all = error as? CopyFallback.Failure {
            if let first = problem(in: all.first) { return first + all.notes }
            let hasUnreadCopy: Bool = all.copies.contains { problem(in: $0.error) != nil }
            return hasUnreadCopy ? "the first storage has no such backup\(all.notes)" : nil
        }
        if let refusal = error as? KeyReadingError { return refusal.reason == .notFound ? nil : refusal.message }
        if let failure = error as? RestoreFailure, failure.reason == "BackupMissing" { return nil }
        if let failure = error as? ArchiveError, failure.code == .notFound { return nil }
        return "\(error)"
    }

    /// The last writes of a backup and its change log up to a revision, from the first storage that reaches it.
    func lastWrites(of backup: EtcdBackup, for cluster: EtcdCluster, upTo revision: Int64) async throws -> [WritePrint]
    {
        var wish: StateWish = StateWish(PastPoint(backup: backup.storedName, incarnation: backup.status.incarnation))
        wish.continuesBackup = true
        let point: PastPoint = PastPoint(backup: backup.metadata.name)
        return try await places.read(cluster.metadata.name, in: cluster.metadata.namespace, at: point) { place, _ in
            if let refusal = place.refusal { throw refusal }
            var reader: StateReader = place.reader
            try await reader.list(for: wish)
            guard let found = try reader.catalog.backup(namedIn: wish.point),
                reader.catalog.reach(behind: found) >= revision
            else { throw RestoreFailure("NotRecoverable", "it ends before revision \(revision)", .over) }
            let archive: BackupArchive = BackupArchive(
                storage: reader.storage, scratch: archives.scratchDirectory, trust: reader.catalog.trust)
            return try await archive.lastWrites(
                upTo: revision, of: found, reader.catalog.segments(of: found.id.cluster))
        }
    }

    /// Opens a storage, with what the records of the source know about it.
    private func reader(of source: Source, for cluster: EtcdCluster) async throws -> StateReader {
        let owner: EtcdCluster? = try await owner(of: source, for: cluster)
        let trust: StorageTrust = try await trust(of: source, owner, for: cluster)
        let storage: any BackupStorage = try await archives.storage(source.storage, with: access.secrets(of: cluster))
        var reader: StateReader = StateReader(
            of: source.owner.name, namespace: source.namespace, in: storage, trust: trust)
        reader.memory = archives.memory(of: storage)
        reader.catalog.copy = source.copy
        guard let owner else { return reader }
        let records: [EtcdBackup] = try await store.list(
            EtcdBackup.self, in: source.namespace, labels: [EtcdCluster.label: source.owner.name])
        reader.catalog.consult(owner, records, about: source.storage)
        return reader
    }

    /// What the objects must prove; the change log, and other backups, may need those of other Secrets of the same cluster.
    private func trust(of source: Source, _ owner: EtcdCluster?, for cluster: EtcdCluster) async throws -> StorageTrust
    {
        let namespace: String = cluster.metadata.namespace
        let own: BackupKeyring? = try await BackupKeys(store: store).keyring(source.encryption, in: namespace)
        guard source.namespace == namespace else { return StorageTrust(keys: own) }
        var trust: StorageTrust = try await ClusterKeyring(store: store).trust(
            of: source.owner.name, in: namespace, and: source.encryption)
        let wish: ClusterRestore? = cluster.spec.restore
        let readsLog: Bool = wish?.latest == true || wish?.revision != nil || wish?.time != nil
        if !readsLog || owner == nil { trust.keys = own }
        // Only a policy shows that encryption is off; a key that the restore names must otherwise prove all.
        if source.encryption != nil, owner?.spec.backup == nil { trust.allowsUnencrypted = false }
        return trust
    }

    /// The record of the cluster that has made the backups; a new cluster with the same name is not that one.
    private func owner(of source: Source, for cluster: EtcdCluster) async throws -> EtcdCluster? {
        let found: EtcdCluster? = try await store.find(EtcdCluster.self, named: source.owner.name, in: source.namespace)
        let isNew: Bool =
            found?.metadata.uid == cluster.metadata.uid && found?.status.backup?.lastBackup.isEmpty != false
        return isNew ? nil : found
    }

    // MARK: Records

    /// The copies of the storage that a record names.
    private func copies(for cluster: EtcdCluster) async throws -> CopyFallback {
        let namespace: String = cluster.metadata.namespace
        let none: CopyFallback = CopyFallback(of: nil) { _ in throw CancellationError() }
        guard let wish = cluster.spec.restore, !cluster.isDrill, wish.cluster?.namespace ?? namespace == namespace
        else { return none }
        var backup: EtcdBackup?
        if let name = wish.backupRef?.name {
            backup = try await store.find(EtcdBackup.self, named: name, in: namespace)
        }
        guard let name = backup?.spec.clusterRef.name ?? wish.cluster?.name,
            let first = (backup?.status.storage ?? wish.storage).map(archives.resolved),
            let owner = try await store.find(EtcdCluster.self, named: name, in: namespace),
            let policy = owner.spec.backup, !policy.copies.isEmpty,
            backup != nil || first.isSamePlace(as: archives.resolved(policy.storage))
        else { return none }
        try await reach.require(cluster)
        do {
            try await reach.require(owner)
        } catch is AccessProblem {
            return none
        }
        return CopyFallback(of: owner) {
            try await archives.storage($0?.storage ?? first, with: access.secrets(of: cluster))
        }
    }

    /// Finds the backups that a record names, in its storage or in a copy.
    ///
    /// - Throws: `RestoreFailure`, `AccessProblem`, `StoreError`.
    func find(for cluster: EtcdCluster, in copy: BackupCopyStatus? = nil) async throws -> Source {
        try await reach.require(cluster)
        if let reference = cluster.spec.restore?.backupRef { return try await find(reference, of: cluster, in: copy) }
        guard let wish = cluster.spec.restore, let storage = copy?.storage ?? wish.storage, var owner = wish.cluster
        else {
            throw RestoreFailure("NothingToRestore", "the record names no backup", .over)
        }
        owner.namespace = owner.namespace ?? cluster.metadata.namespace
        return Source(
            storage: archives.resolved(storage), copy: copy?.name, owner: owner, backup: wish.backup,
            encryption: wish.encryption)
    }

    private func find(_ reference: LocalReference, of cluster: EtcdCluster, in copy: BackupCopyStatus?) async throws
        -> Source
    {
        guard
            let backup = try await store.find(
                EtcdBackup.self, named: reference.name, in: cluster.metadata.namespace)
        else {
            throw RestoreFailure(
                "BackupMissing",
                "EtcdBackup \"\(reference.name)\" does not exist in namespace \"\(cluster.metadata.namespace)\"; the "
                    + "restore waits for it",
                .again)
        }
        switch backup.status.phase {
        case .succeeded: break
        case .lost where copy != nil: break
        case .pending, .running:
            throw RestoreFailure(
                "BackupNotDone", "EtcdBackup \"\(reference.name)\" is not complete yet; the restore waits for it",
                .again)
        default:
            // The reason must not depend on whether a check of the storage or this restore finds the harm first.
            let stored: Condition? = backup.status.phase == .lost ? backup.status.conditions[.stored] : nil
            throw RestoreFailure(
                stored.map { $0.reason == "Damaged" ? "BackupDamaged" : "BackupMissing" } ?? "BackupUnusable",
                "EtcdBackup \"\(reference.name)\" is \(backup.status.phase.rawValue): "
                    + "\(stored?.message ?? backup.status.message); "
                    + "create a new EtcdCluster that names another backup",
                .over)
        }
        guard let storage = copy.map({ archives.resolved($0.storage) }) ?? backup.status.storage else {
            throw RestoreFailure(
                "BackupUnusable", "EtcdBackup \"\(reference.name)\" has no storage in its status", .over)
        }
        return Source(
            storage: storage, copy: copy?.name, owner: backup.owner, backup: backup.storedName,
            encryption: cluster.spec.restore?.encryption ?? backup.status.encryption,
            sha256: backup.status.sha256.isEmpty ? nil : backup.status.sha256)
    }
}
