package import Model

/// All that is known about one cluster in one storage; ``plan(_:)`` is the pure function behind every way back.
///
/// It gives exactly the state that was asked for and names what that leaves out, or it fails and names the states that
/// can be restored. ``StateReader`` reads what it asks for.
package struct StateCatalog: Sendable {
    enum Step {
        case found(StateChoice)
        /// The plan needs the `placement` of a time in a stretch of a log.
        case place(Timestamp, TimeSearch.Stretch, of: ClusterIncarnation)
        /// The plan needs the `times` of a segment.
        case date(LogSegmentName, in: SegmentIndex, of: ClusterIncarnation)
    }

    /// How many backups may fail without being damaged, before the whole storage counts as failing.
    private static let mostUnreadable: Int = 3

    /// The cluster and the storage, as errors name them.
    let subject: String
    /// What the objects must prove.
    package var trust: StorageTrust
    package internal(set) var listing: BackupListing = BackupListing() {
        didSet { directories = BackupDirectory.all(among: listing.objects) }
    }
    private(set) var directories: [BackupDirectory] = []
    /// The clusters against which a person has chosen.
    package internal(set) var abandoned: Set<ClusterID> = []
    /// Which backups another cluster with the same ID has stored.
    var writers: [ClusterIncarnation: FolderWriters] = [:]
    /// The marks that the last segments name.
    var marks: [ClusterIncarnation: MarkPrints] = [:]

    /// The uid of the cluster's record; nil without a record.
    private(set) var record: String?
    /// The incarnation that the record of the cluster accepts; nil without a record.
    package var present: String?
    /// What the records know about an incarnation.
    package var recorded: @Sendable (String) -> RecordedHistory = { _ in RecordedHistory() }
    /// The etcd that must read the data; nil if any version will do.
    package var version: EtcdVersion?
    /// The name of the storage among the copies; nil for the first storage.
    package var copy: String?

    /// The backups whose bytes were bad when they were read.
    package private(set) var badBackups: [BackupID: ArchiveError] = [:]
    /// The same for the objects of segments.
    private(set) var badSegments: [ObjectKey: ArchiveError] = [:]
    /// The times of the segments that were read.
    var times: [LogSegmentName: SegmentTimes] = [:]
    /// Where the log has the wanted time; nil before it was read.
    package internal(set) var placement: TimeSearch.Answer?

    package var hasFaults: Bool { !badBackups.isEmpty || !badSegments.isEmpty }

    init(subject: String, trust: StorageTrust) {
        self.subject = subject
        self.trust = trust
    }

    /// Takes what the records of the cluster and of its backups know about the storage.
    package mutating func consult(_ cluster: EtcdCluster, _ backups: [EtcdBackup], about storage: BackupStorageSpec) {
        record = cluster.metadata.uid.isEmpty ? nil : cluster.metadata.uid
        recorded = { [copy] in RecordedHistory(of: cluster, $0, in: storage, isCopy: copy != nil, among: backups) }
    }

    // MARK: The plan

    /// The state for a wish, or what must be read first.
    ///
    /// - Throws: `ArchiveError`: `notFound` if the storage has no such backup or a person must choose the incarnation,
    ///   `incomplete` if it lacks the point, `unsupportedForm` if the version of etcd cannot read it, or the code of the
    ///   object that cannot be read.
    func plan(_ wish: StateWish) throws(ArchiveError) -> Step {
        let named: BackupManifest? = try backup(namedIn: wish.point)
        let cluster: ClusterIncarnation = if let named { named.id.cluster } else { try incarnation(for: wish) }
        let search: StateSearch = StateSearch(cluster, in: self, from: named, insists: wish.insists)
        do {
            return try search.find(wish.target)
        } catch  where error.code == .incomplete {
            throw ArchiveError(error.code, error.subject, explaining(error.detail, in: cluster), remedy: error.remedy)
        }
    }

    /// The state at a revision from one backup, which may be later if it has not compacted that revision.
    package func choice(of backup: BackupManifest, at revision: Int64) throws(ArchiveError) -> StateChoice {
        try StateSearch(backup.id.cluster, in: self, from: backup).choice(backup, revision, for: .revision(revision))
    }

    /// The last revision that a backup and the log restore, without the segments that a check has found unusable.
    package func reach(behind backup: BackupManifest) -> Int64 {
        StateSearch(backup.id.cluster, in: self, trustsChecks: true).reach(behind: backup)
    }

    /// The backups with a readable manifest that the cluster itself has stored, oldest first.
    package func manifests(of cluster: ClusterIncarnation) -> [BackupManifest] {
        listing.manifests.filter { $0.id.cluster == cluster && !isForeign($0) }.sorted { $0.isEarlier(than: $1) }
    }

    func isForeign(_ backup: BackupManifest) -> Bool {
        writers[backup.id.cluster]?.foreign.contains(backup.name) ?? false
    }

    /// The segments that a plan can use.
    package func segments(of cluster: ClusterIncarnation) -> SegmentIndex {
        var index: SegmentIndex = listing.log(of: cluster).segments
        if !badSegments.isEmpty { index.remove { badSegments[$0.object.key] != nil } }
        return index
    }

    /// What may hold a state that seems not to be stored, as sentences; none if all can be used.
    package func leftOut(of cluster: ClusterIncarnation) -> [String] {
        let search: StateSearch = StateSearch(cluster, in: self)
        return Omission.sentences(
            of: OmissionSearch(search: search, base: nil, revision: search.reach, target: .latest).all)
    }

    /// The problem of a refusal, followed by what is left out.
    package func explaining(_ problem: String, in cluster: ClusterIncarnation) -> String {
        ([problem] + leftOut(of: cluster)).joined(separator: "; ")
    }

    // MARK: Faults

    /// Notes that the bytes of a backup are bad, so that the next plan passes it by.
    ///
    /// - Throws: The error, if other backups would fail in the same way.
    package mutating func reject(_ backup: BackupID, because error: ArchiveError) throws(ArchiveError) {
        let unreadable: Int = badBackups.values.count { !$0.gapCause.isLoss }
        guard error.mayBeOfOneObject, unreadable < Self.mostUnreadable else { throw error }
        badBackups[backup] = error
    }

    /// Notes the damaged segment that an error names, so that the next plan reads its revisions from other objects.
    ///
    /// - Throws: The error, if it names none; with `needsSubstitute`, also if no other object has any of its revisions.
    package mutating func rejectSegment(
        of cluster: ClusterIncarnation, because error: ArchiveError, needsSubstitute: Bool = true
    ) throws(ArchiveError) {
        let index: SegmentIndex = segments(of: cluster)
        guard error.code == .contradiction, let name = error.segment, let key = index.object(of: name)?.key else {
            throw error
        }
        let hasSubstitute: Bool =
            index.containing(name).count > 1 || index.names.contains { $0 != name && name.contains($0) }
        guard hasSubstitute || !needsSubstitute else { throw error }
        badSegments[key] = error
    }

    // MARK: Backups and incarnations

    /// The backup that a point names, the newest one of several; nil if it names none.
    package func backup(namedIn point: PastPoint) throws(ArchiveError) -> BackupManifest? {
        guard let name = point.backup else { return nil }
        func isMeant(_ id: BackupID) -> Bool { point.admits(id) && BackupChoice.isNamed(id.name, name) }
        let named: [BackupManifest] = (listing.manifests + listing.withdrawn).filter { isMeant($0.id) }
        if let newest = named.max(by: { $0.finished < $1.finished }) { return newest }
        throw listing.unusable.last { isMeant($0.id) }?.error
            ?? listing.proof.refusal(ofBackup: { BackupChoice.isNamed($0, name) })
            ?? ArchiveError(.notFound, subject, "it has no backup \"\(name)\"")
    }

    /// The incarnation in which a point without a named backup lies.
    package func incarnation(for wish: StateWish) throws(ArchiveError) -> ClusterIncarnation {
        let point: PastPoint = wish.point
        if wish.isImplied, let name = point.incarnation, BackupChoice.isAbandoned(name, abandoned) {
            throw ambiguity(
                .notFound, "the record follows the incarnation \(name), which a person has abandoned",
                remedy: "accept the right cluster with the annotation \(EtcdCluster.acceptedClusterID), or use "
                    + "--incarnation")
        }
        let all: [BackupManifest] = listing.manifests.filter { point.admits($0.id) }
        let unread: [BackupListing.Unusable] = listing.unusable.filter { $0.manifest == nil && point.admits($0.id) }
        let chosen: String? =
            point.incarnation ?? BackupChoice.incarnation(at: point, present: present, among: all, abandoned: abandoned)
        guard let cluster = all.first(where: { $0.cluster.incarnation == chosen })?.id.cluster else {
            if let own = unread.last(where: { all.isEmpty || $0.id.cluster.incarnation == present }) { throw own.error }
            throw all.isEmpty ? absence(at: point) : unclear(all)
        }
        func isRival(_ other: ClusterIncarnation) -> Bool {
            other.incarnation != chosen && other.isAccepted && !BackupChoice.isAbandoned(other.incarnation, abandoned)
        }
        // Only a change log shows that a time belongs to an incarnation; for other points, the choice would be a guess.
        if point.time == nil, chosen != present, let other = unread.last(where: { isRival($0.id.cluster) }) {
            throw ambiguity(
                other.error.code,
                "it also has the incarnation \(other.id.cluster.incarnation), whose backup \(other.id.name) cannot "
                    + "be read (\(other.error.detail))",
                remedy: "make that backup readable, or choose \(cluster.incarnation) with --incarnation")
        }
        return cluster
    }

    /// Names the newest other incarnations as the end of a refusal, because a guess could give the wrong cluster.
    func otherIncarnations(than own: String?) -> String {
        var seen: Set<String?> = [own]
        let others: [String] = directories.filter { $0.hasManifest && seen.insert($0.id.cluster.incarnation).inserted }
            .suffix(3).map { "\($0.id.cluster.incarnation) (since \($0.created.wholeSeconds))" }
        return others.isEmpty
            ? "" : "; other incarnations have backups, which --incarnation selects: \(others.joined(separator: ", "))"
    }

    private func absence(at point: PastPoint) -> ArchiveError {
        let what: String = point.incarnation.map { " of incarnation \($0)" + otherIncarnations(than: $0) } ?? ""
        let last: BackupDirectory? = directories.last { point.admits($0.id) }
        return ArchiveError(
            .notFound, subject,
            last.map { explaining("it has no usable backup\(what)", in: $0.id.cluster) } ?? "it has no backup\(what)")
    }

    private func unclear(_ backups: [BackupManifest]) -> ArchiveError {
        let newest = Dictionary(backups.map { ($0.cluster.incarnation, $0) }) { $0.finished < $1.finished ? $1 : $0 }
        let list: [String] = newest.values.sorted { $0.finished < $1.finished }.map {
            let mark: String = BackupChoice.isAbandoned($0.cluster.incarnation, abandoned) ? ", abandoned" : ""
            return
                "\($0.cluster.incarnation) (\($0.content.liveKeys.counted("key")) at \($0.finished.wholeSeconds)\(mark))"
        }
        return ambiguity(
            .notFound, "its backups belong to the incarnations \(list.joined(separator: ", "))",
            remedy: "choose one with --incarnation")
    }

    private func ambiguity(_ code: ArchiveError.Code, _ detail: String, remedy: String) -> ArchiveError {
        var error: ArchiveError = ArchiveError(code, subject, detail, remedy: remedy)
        error.needsIncarnation = true
        return error
    }
}

extension PastPoint {
    /// Whether a backup is of the incarnation that the point names, if it names one.
    func admits(_ id: BackupID) -> Bool { id.cluster.incarnation == incarnation ?? id.cluster.incarnation }
}
