import Model

/// Judges the objects of a listing by the keys of its reader, and keeps what it has found.
///
/// Restores, the checks of a storage, `backup verify`, copies and sealing all go by it.
package struct ListingProof: Sendable, Equatable {
    /// The backups whose manifests are proven.
    package private(set) var authenticated: Set<BackupID> = []
    /// What was taken out of the listing.
    package private(set) var unproven: [UnprovenObject] = []
    /// The marks that exist and count, by their paths below the incarnation.
    private(set) var marks: [ClusterIncarnation: [String]] = [:]
    /// The manifests that count although the keys do not prove them; none without keys.
    package private(set) var unauthenticated: [BackupManifest] = []
    private var expectsEncryption: Bool = false

    init() {}

    /// Marks the withdrawn backups and segments, and takes out the unencrypted ones that do not count.
    ///
    /// - Parameters:
    ///   - manifests: The manifests that can be read.
    ///   - logs: The change logs.
    ///   - authenticated: The backups whose manifests are proven.
    ///   - objects: All other objects.
    ///   - trust: What the reader knows.
    init(
        judging manifests: inout [BackupManifest], _ logs: inout [ClusterIncarnation: LogListing],
        authenticated: Set<BackupID>, objects: [ObjectKey], by trust: StorageTrust
    ) {
        self.authenticated = authenticated
        expectsEncryption = trust.expectsEncryption
        let clusters: [ClusterIncarnation] = Set(manifests.map(\.id.cluster)).union(logs.keys).sorted {
            $0.incarnation < $1.incarnation
        }
        for cluster in clusters {
            let own: [ObjectKey] = objects.filter { BackupID(objectKey: $0)?.cluster == cluster }
            withdraw(&manifests, &logs[cluster], of: cluster, objects: own, keys: trust.keys)
        }
        let unencrypted: UnencryptedObjects = UnencryptedObjects(among: manifests, authenticated: authenticated, trust)
        unproven += manifests.filter(unencrypted.rejects).map {
            UnprovenObject(cluster: $0.id.cluster, kind: .backup($0.name))
        }
        manifests.removeAll(where: unencrypted.rejects)
        for cluster in clusters {
            let rejected: [SegmentIndex.Element] = unencrypted.rejected(in: logs[cluster] ?? LogListing(), of: cluster)
            guard !rejected.isEmpty else { continue }
            logs[cluster]?.setAside(Set(rejected.map(\.object.key)))
            let runs: [StorageContents.Segment] = StorageContents.Segment.runs(of: rejected.map(\.name.revisions))
            unproven += runs.map { UnprovenObject(cluster: cluster, kind: .segments($0)) }
        }
        guard trust.keys != nil else { return }
        unauthenticated = manifests.filter {
            !authenticated.contains($0.id) && (expectsEncryption || $0.stored.encryption != nil)
        }
    }

    private mutating func withdraw(
        _ manifests: inout [BackupManifest], _ log: inout LogListing?, of cluster: ClusterIncarnation,
        objects: [ObjectKey], keys: BackupKeyring?
    ) {
        let proven: [BackupManifest] = manifests.filter { $0.id.cluster == cluster && authenticated.contains($0.id) }
        let found: WithdrawalMarks = WithdrawalMarks(
            among: objects + (log?.marks.map(\.object.key) ?? []),
            listed: Set(proven.flatMap { $0.authentication?.marks ?? [] }), keys: keys)
        var counting: Set<String> = []
        var ignored: Set<String> = []
        func judge(_ path: String, needsProof: Bool) -> Bool {
            let counts: Bool = found.counts(path, needsProof: needsProof)
            guard found.present.contains(path) else { return counts }
            if counts { counting.insert(path) } else { ignored.insert(path) }
            return counts
        }
        for index in manifests.indices where manifests[index].id.cluster == cluster {
            let id: BackupID = manifests[index].id
            if judge("\(id.name)/\(WithdrawalMarks.ofBackup)", needsProof: authenticated.contains(id)) {
                manifests[index].noteWithdrawal()
            }
        }
        let allowsUnencrypted: Bool = !expectsEncryption
        // Earlier releases have marked segments without a proof, but they have authenticated no backup either.
        let first: Int64 = proven.map(\.content.revision).min() ?? .max
        log?.withdraw(marked: found.ofSegments) { name, mark, isUnencrypted in
            judge(
                "\(ChangeLog.place)/\(mark)", needsProof: name.through > first && !(isUnencrypted && allowsUnencrypted))
        }
        marks[cluster] = counting.sorted()
        if !ignored.isEmpty { unproven.append(UnprovenObject(cluster: cluster, kind: .marks(ignored.sorted()))) }
    }

    /// Why the backup with a name is not used; nil if nothing is held against one of that name.
    package func refusal(ofBackup isNamed: (String) -> Bool) -> ArchiveError? {
        unproven.last { if case .backup(let name) = $0.kind { isNamed(name) } else { false } }?.error
    }

    /// What is not authenticated about a state, and the marks that are ignored, as clauses.
    func warnings(about backup: BackupManifest, unencrypted segments: [LogSegmentName]) -> [String] {
        var warnings: [String] = unauthenticated.contains { $0.id == backup.id } ? [Self.caveat(about: backup)] : []
        if expectsEncryption, let first = segments.first, let last = segments.last {
            let revisions: String = StorageContents.Segment(after: first.after, through: last.through).text
            warnings.append("the change log has unencrypted segments with \(revisions), which nothing authenticates")
        }
        // A changed manifest can claim any revision and time, but the data of a backup is encrypted for its name.
        let later: [String] = unauthenticated.filter { other in
            let isLater: Bool =
                other.id.cluster == backup.id.cluster
                ? other.reached >= backup.reached : other.finished > backup.finished
            let hasLaterName: Bool = BackupChoice.time(in: other.name) ?? other.finished > backup.finished
            return other.id != backup.id && (isLater || hasLaterName || other.replaced != nil)
        }.map(\.name)
        if warnings.isEmpty, let name = later.min() {
            warnings.append("the choice relies on the manifest of the backup \(name), which is not authenticated")
        }
        // A plan names the backups and the segments that it leaves out.
        return warnings + unproven.filter(\.isMark).map(\.warning)
    }

    /// What the user of a backup must know whose manifest is not proven, as a clause.
    package static func caveat(about backup: BackupManifest) -> String {
        backup.stored.encryption == nil
            ? "the backup \(backup.name) is not encrypted, so nothing authenticates it"
            : "the data of the backup \(backup.name) is authenticated, but not its manifest, which has its times, "
                + "members and settings"
    }
}
