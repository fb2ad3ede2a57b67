import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Store
import System

/// Keeps an Imported cluster from the objects of another cluster with the same ID, in one folder of one storage.
///
/// Backups and the checks of the storage judge the folder with the listings that they make anyway. All other work uses
/// the last result.
struct FolderGuard: Sendable {
    /// What a job is about to do.
    enum Work {
        /// It adds an object that is whole by itself, or deletes one of its own by name.
        case backUp
        /// It adds to the change log.
        case record
        /// It deletes or rewrites objects that a listing shows.
        case remove
    }

    @Box private var cluster: EtcdCluster
    private let id: ClusterIncarnation
    private let place: BackupStorageSpec
    private let origins: BackupOrigins
    private let archives: BackupArchives

    // Swift 6.3 crashes when it inlines this into an async function, and removes the copy of the record (see `Box`).
    @inline(never)
    init(
        of cluster: EtcdCluster, _ incarnation: String, in place: BackupStorageSpec, _ origins: BackupOrigins,
        _ archives: BackupArchives
    ) {
        self._cluster = Box(wrappedValue: cluster)
        self.id = ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: incarnation)
        self.place = archives.resolved(place)
        self.origins = origins
        self.archives = archives
    }

    /// The incarnation of a Local cluster is a random token, and only the present history can be compared with data.
    private var applies: Bool { cluster.spec.provider == .imported && id.incarnation == cluster.backupIncarnation }
    private var known: FolderStanding? { archives.standings.standing(of: cluster, id.incarnation, in: place) }

    /// What the last judgement means for the record; nil if there is none.
    var fact: FolderFact? {
        guard applies else { return .usable }
        switch known?.state {
        case nil: return nil
        case .empty, .own, .unchecked: return .usable
        case .shared(let reason): return .shared("\(subject): \(reason)")
        case .taken(let reason): return .taken("\(subject): \(reason)")
        case .succeeded(let time): return .succeeded(time)
        }
    }

    /// Permits some work by the last judgement; the folder is listed only if there is none, or if `isFresh`.
    ///
    /// - Returns: The stamp for new objects; nil if the cluster needs none.
    /// - Throws: `ArchiveError`, with the code `fenced` if another cluster is in the way; the errors of the members.
    @discardableResult
    func require(_ work: Work, in storage: any BackupStorage, isFresh: Bool = false) async throws -> WriterStamp? {
        guard applies else { return nil }
        if !isFresh, let known, known.isSettled { return try permit(work, by: known).stamp }
        var archive: BackupArchive = archives.archive(in: storage)
        archive.trust = try await trust()
        let listing: BackupListing = try await archive.backupsAlone(of: id)
        return try await require(work, in: storage, FolderContents(of: id, in: listing))?.stamp
    }

    /// Judges the folder by a new listing, and permits some work.
    @discardableResult
    func require(_ work: Work, in storage: any BackupStorage, _ folder: FolderContents) async throws -> FolderStanding?
    {
        guard applies else { return nil }
        // One comparison of the data serves all jobs that wait for it.
        let standing: FolderStanding = try await archives.judgements.run("\(cluster.metadata.uid) \(place.location)") {
            let standing: FolderStanding = try await judge(storage).standing(in: folder)
            note(standing)
            return standing
        }
        return try permit(work, by: standing)
    }

    /// Judges the folder for a check of the storage, which must also work while the members are down.
    ///
    /// - Throws: `ArchiveError` with the code `fenced` if the backups are not those of this cluster.
    func review(_ listing: BackupListing, in storage: any BackupStorage) async throws {
        // Each attempt of a backup compares a refused folder again.
        if case .taken? = fact, let known { try permit(.backUp, by: known) }
        do {
            try await require(.backUp, in: storage, FolderContents(of: id, in: listing))
        } catch  where (error as? ArchiveError)?.code != .fenced && !Task.isCancelled {
            // The next check tries again.
        }
    }

    /// Compares a segment with the cluster if another writer has stored it; an error leaves the standing as it is.
    func review(_ times: LogSegment, at key: ObjectKey?, in log: ChangeLog) async {
        guard applies, let known, known.suspects(times), let key,
            let segment = try? await log.read(times.name, at: key),
            let standing = try? await judge(log.storage).standing(known, with: segment, of: id), standing.state != .own
        else { return }
        note(standing)
    }

    private func note(_ standing: FolderStanding) {
        let former: FolderFact? = fact
        archives.standings.note(standing, of: cluster, id.incarnation, in: place)
        let wasBlamed: Bool = FolderFact.problem(of: cluster) != nil
        if fact != former ?? .usable || former == nil && wasBlamed { origins.wakeups.wake(cluster) }
    }

    private var subject: String { "the folder \(id.namespace)/\(id.name)/\(id.incarnation) in \(place.location)" }

    @discardableResult
    private func permit(_ work: Work, by standing: FolderStanding) throws(ArchiveError) -> FolderStanding {
        switch standing.state {
        case .taken(let reason): throw refusal(reason)
        case .shared(let reason) where work != .backUp: throw refusal(reason)
        case .unchecked(let reason) where work == .remove:
            throw ArchiveError(.incomplete, subject, reason, remedy: "nothing is removed there until that succeeds")
        case .succeeded:
            throw ArchiveError(
                .incomplete, subject, "this cluster continues a later incarnation", remedy: "the next attempt uses it")
        case .empty, .own, .shared, .unchecked: return standing
        }
    }

    private func refusal(_ reason: String) -> ArchiveError {
        let isFirst: Bool = cluster.spec.backup.map { archives.resolved($0.storage).isSamePlace(as: place) } ?? false
        let apart: String = place.apart(for: cluster.metadata).argument
        let remedy: String =
            isFirst
            ? "give this cluster a folder of its own: import it under another name, or with --to \(shell: apart)"
            : "use another place, such as \(apart)"
        return ArchiveError(.fenced, subject, reason, remedy: remedy)
    }

    private func trust() async throws -> StorageTrust {
        try await ClusterKeyring(store: origins.store).trust(of: id.name, in: id.namespace)
    }

    private func judge(_ storage: any BackupStorage) async throws -> FolderJudge {
        let created: Timestamp = cluster.metadata.creationTimestamp ?? .now
        // The backups of a deleted record keep their records, and may be of another cluster.
        let backups: [EtcdBackup] = try await origins.store.list(
            EtcdBackup.self, in: id.namespace, labels: [EtcdCluster.label: id.name]
        ).filter { $0.spec.clusterRef.name == id.name && $0.metadata.creationTimestamp ?? created >= created }
        let stamps: [WriterStamp] = archives.standings.stamps(of: cluster, id.incarnation)
        var applicant: FolderApplicant = FolderApplicant(
            stamp: WriterStamp(record: cluster.metadata.uid).inheriting(from: stamps), created: created)
        applicant.made = Set(backups.map(\.storedName))
        applicant.isNew = id.incarnation == cluster.status.incarnation && backups.allSatisfy(\.status.clusterID.isEmpty)
        applicant.former = known
        let proof: DataProof = DataProof(
            in: storage, trust: try await trust(), scratch: archives.scratchDirectory,
            addresses: cluster.spec.endpoints + cluster.spec.endpointMap.map(\.advertised)
                + cluster.status.members.map(\.endpoint)
        ) { try await origins.members(of: cluster, incarnation: cluster.status.incarnation).endpoints }
        return FolderJudge(applicant, proof: proof, at: .now)
    }
}
