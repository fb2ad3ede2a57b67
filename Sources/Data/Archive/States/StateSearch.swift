package import Model

extension StorageContents {
    /// The contents by the manifests and the names of the segments of one incarnation.
    package init(_ manifests: [BackupManifest], segments names: some Sequence<LogSegmentName>) {
        self.init()
        let replacing: [BackupManifest] = manifests.filter { $0.replaced?.log != nil }
        backups = manifests.map { manifest in
            var backup: Backup = Backup(
                manifest.name, revision: manifest.content.revision, started: manifest.started,
                finished: manifest.finished)
            backup.etcdVersion = manifest.etcdVersion
            // After a replacement of the data, the log has the former history up to some revision, and then the new one.
            let former: Int64? = replacing.filter { manifest.isEarlier(than: $0) }.compactMap { $0.replaced?.log }.min()
            backup.logLimit = manifest.replaced?.log == nil ? former ?? .max : manifest.content.revision
            return backup
        }
        segments = names.map(\.revisions)
    }
}

/// Finds the backup and the revision of a point in one incarnation, by its `RestoreMap`; it reads nothing.
struct StateSearch {
    typealias Step = StateCatalog.Step

    let cluster: ClusterIncarnation
    let catalog: StateCatalog
    /// The backup that is used if it gives the point.
    let named: BackupManifest?
    let recorded: RecordedHistory
    let segments: SegmentIndex
    /// The backups with a readable manifest, oldest first.
    let manifests: [BackupManifest]
    /// The backups whose manifests cannot be read.
    let unread: [BackupListing.Unusable]
    /// The segments whose bytes were bad, in order.
    let damaged: [(name: LogSegmentName, error: ArchiveError)]
    /// The backups from which the state may start.
    private let bases: [BackupManifest]
    private let errors: [BackupID: ArchiveError]
    private let map: RestoreMap

    var log: LogListing { catalog.listing.log(of: cluster) }

    /// Prepares the search; with `trustsChecks`, the log ends where the last check of the storage has found damage.
    init(
        _ cluster: ClusterIncarnation, in catalog: StateCatalog, from named: BackupManifest? = nil,
        insists: Bool = false, trustsChecks: Bool = false
    ) {
        self.cluster = cluster
        self.catalog = catalog
        self.named = named
        recorded = catalog.recorded(cluster.incarnation)
        segments = catalog.segments(of: cluster)
        manifests = catalog.manifests(of: cluster)
        bases = (insists ? named.map { [$0] } : nil) ?? manifests
        let unusable: [BackupListing.Unusable] = catalog.listing.unusable.filter { $0.id.cluster == cluster }
        unread = unusable.filter { $0.manifest == nil }
        let errors: [BackupID: ArchiveError] = catalog.badBackups.merging(unusable.map { ($0.id, $0.error) }) { $1 }
        self.errors = errors
        damaged = catalog.badSegments.values.compactMap { error in error.segment.map { (name: $0, error: error) } }
            .sorted { $0.name < $1.name }

        let apart: [BackupManifest] = [named].compactMap(\.self).filter { $0.isWithdrawn || catalog.isForeign($0) }
        var contents: StorageContents = StorageContents(manifests + apart, segments: segments.names)
        contents.version = catalog.version
        contents.faults = manifests.compactMap { backup in
            errors[backup.id].map {
                RestoreGap($0.gapCause, $0.detail, ofBackup: backup.name, revision: backup.content.revision)
            }
        }
        if trustsChecks { contents.faults += recorded.lostChanges }
        map = RestoreMap(contents)
    }

    /// The highest revision that a usable backup and the log give.
    var reach: Int64 { manifests.filter { error(of: $0) == nil }.map(reach(behind:)).max() ?? 0 }

    func reach(behind backup: BackupManifest) -> Int64 { map.reach(behind: backup.name) ?? backup.content.revision }

    /// Why a backup cannot be used; nil if it can.
    func error(of backup: BackupManifest) -> ArchiveError? {
        errors[backup.id]
            ?? map.fault(of: backup.name).map {
                ArchiveError(
                    .unsupportedForm, catalog.subject, $0.message, remedy: "restore it with that version of etcd")
            }
    }

    /// The key of a backup that the given keys lack; a user who has given none must be asked for them instead.
    func missingKey(of backup: BackupManifest) -> String? {
        backup.stored.encryption.flatMap { catalog.trust.keys?.contains($0.keyID) == false ? $0.keyID : nil }
    }

    /// Finds a point; without one, the state of the named backup itself.
    func find(_ target: PointInTime?) throws(ArchiveError) -> Step {
        if let named, target == nil {
            if let error = error(of: named) { throw error }
            return .found(try choice(named, named.content.revision, for: nil))
        }
        if let named, named.isWithdrawn || catalog.isForeign(named) {
            let why: String = named.isWithdrawn ? "it was \(named.doubt)" : FolderWriters.reason
            throw refusal(
                "the change log does not continue the backup \(named.name), because \(why)",
                remedy: "restore the point without naming a backup, or this backup without a point")
        }
        switch target {
        case .revision(let revision):
            // If the data was replaced by an older state, revisions were used twice, and the log behind the first backups
            // after that has the former ones.
            let earlier: [BackupManifest] = bases.filter {
                $0.content.revision == revision || $0.content.revision < revision && $0.replaced?.log == nil
            }.sorted { ($0.content.revision, $0.finished) < ($1.content.revision, $1.finished) }
            guard let newest = earlier.last else { throw tooEarly(.revision(revision)) }
            return .found(try choose(revision, upTo: newest, preferring: named, for: .revision(revision)))
        case .time(let time):
            do {
                return try find(at: time)
            } catch  where error.code == .incomplete {
                guard let shown = shown(at: time), self.error(of: shown) == nil else { throw error }
                var choice: StateChoice = try choice(shown, shown.content.revision, for: .time(time))
                choice.remarks.append(
                    "no change log places \(time) exactly, so the backup of that second is used, with revision "
                        + "\(choice.revision)")
                return .found(choice)
            }
        case .latest, nil: return try findLatest()
        }
    }

    /// The state at a revision from a backup, with all that a user must know about it.
    func choice(_ backup: BackupManifest, _ revision: Int64, for target: PointInTime?) throws(ArchiveError)
        -> StateChoice
    {
        guard let route = LogRoute(from: backup.content.revision, to: revision, in: segments) else {
            throw refusal("the change log does not reach revision \(revision)", remedy: "restore an earlier revision")
        }
        var choice: StateChoice = StateChoice(backup: backup, revision: revision, route: route)
        choice.omissions = OmissionSearch(search: self, base: backup, revision: revision, target: target).all
        choice.remarks = catalog.listing.warnings(about: backup, followedBy: route.segments)
        choice.remarks += [catalog.writers[cluster]?.warning, catalog.marks[cluster]?.warning(about: backup, route)]
            .compactMap(\.self)
        if catalog.isForeign(backup) {
            choice.remarks.append("the backup \(backup.name) is not of this cluster: \(FolderWriters.reason)")
        }
        if let copy = catalog.copy {
            let lag: String = target == .latest ? ", which may lack the last changes" : ""
            choice.remarks.append("the first storage does not give this state, so the copy \(copy) is read\(lag)")
        }
        if recorded.suspects.contains(backup.name) {
            choice.remarks.append("the backup \(backup.name) has failed its last check")
        }
        guard target == .latest else { return choice }
        choice.idleTime = stretch(behind: backup).idleTime(at: revision)
        if recorded.overallRevision > revision, !isReplaced {
            choice.remarks.append(
                "this storage ends at revision \(revision), but another one has held revision \(recorded.overallRevision)"
            )
        }
        return choice
    }

    /// Whether the data was replaced by an older state, so that a higher revision need not be a later one.
    private var isReplaced: Bool { manifests.contains { $0.replaced != nil } }

    private func stretch(behind backup: BackupManifest) -> TimeSearch.Stretch {
        var stretch: TimeSearch.Stretch = TimeSearch.Stretch(
            index: segments, start: backup.content.revision, end: reach(behind: backup),
            backups: manifests.filter { $0.replaced == backup.replaced }, recorded: recorded)
        // The revisions that the cluster reports may belong to the history that replaced this one.
        if manifests.contains(where: { backup.isEarlier(than: $0) && $0.replaced != backup.replaced }) {
            stretch.recorded.progress = nil
            stretch.recorded.checked = nil
        }
        return stretch
    }

    private func find(at time: Timestamp) throws(ArchiveError) -> Step {
        // The member took the snapshot at an unknown time between the start and the end of the backup.
        guard let base = bases.prefix(while: { $0.finished <= time }).last else { throw tooEarly(.time(time)) }
        let newest: BackupManifest? = manifests.prefix { $0.finished <= time }.last { $0.replaced == base.replaced }
        let stretch: TimeSearch.Stretch = stretch(behind: newest ?? base)
        guard let placement = catalog.placement else { return .place(time, stretch, of: cluster) }
        // A segment that was damaged, and has no substitute, ends the log.
        if case .beyond(let end, _) = placement, let error = damage(after: end) { throw error }
        let revision: Int64 = try stretch.revision(at: time, by: placement, subject: catalog.subject)
        return .found(try choose(revision, upTo: base, preferring: named(beside: base), for: .time(time)))
    }

    /// The backup whose start or end a report shows as this time, in whole seconds; the newest one of several.
    private func shown(at time: Timestamp) -> BackupManifest? {
        bases.filter {
            [$0.started.wholeSeconds, $0.finished.wholeSeconds, $0.finished.nextWholeSecond].contains(time)
        }
        .max { $0.isEarlier(than: $1) }
    }

    /// The named backup, unless it is of another history, which has other data under the same revision.
    private func named(beside backup: BackupManifest) -> BackupManifest? {
        named?.replaced == backup.replaced ? named : nil
    }

    private func findLatest() throws(ArchiveError) -> Step {
        guard let newest = bases.last else { throw tooEarly(.latest) }
        let own: Int64 = newest.content.revision
        let logged: Int64 = log.segments.end ?? 0
        // Changes that were stored before the backup was made belong to data that was replaced.
        let end: Int64 = logged > newest.replaced?.log ?? own ? logged : own
        let choice: StateChoice = try choose(end, upTo: newest, preferring: named(beside: newest), for: .latest)
        let remedy: String = "to restore the older state, name revision \(end) or the backup \(choice.backup.name)"
        if recorded.storedRevision > end, !isReplaced {
            throw refusal(
                "it has held revision \(recorded.storedRevision), but now ends at revision \(end)", remedy: remedy)
        }
        let later: BackupDirectory? = catalog.directories.last { directory in
            directory.mayFollow(newest) && unread.contains { $0.id == directory.id }
        }
        guard let later, let error = errors[later.id] else { return .found(choice) }
        // Its revision is unknown, so only a log that continues after its time replaces it.
        var complete: Timestamp? = recorded.progress.flatMap { $0.revision == end ? $0.time : nil }
        if complete == nil, let last = segments.names.last(where: { $0.through == end }) {
            guard let times = catalog.times[last] else { return .date(last, in: segments, of: cluster) }
            complete = times.covered
        }
        guard let complete, complete > later.created + .seconds(1) else {
            throw ArchiveError(
                error.code, catalog.subject,
                "the newer backup \(later.id.name) cannot be read (\(error.detail)), and may have later changes than "
                    + "revision \(end)", remedy: remedy)
        }
        return .found(choice)
    }

    /// The best backup from which the log reaches a revision: `newest`, or an older one of the same history.
    ///
    /// A backup in doubt is a late choice, because replaying changes does not correct its data.
    private func choose(
        _ revision: Int64, upTo newest: BackupManifest, preferring named: BackupManifest?, for target: PointInTime
    ) throws(ArchiveError) -> StateChoice {
        let history: [BackupManifest] = bases.prefix { !newest.isEarlier(than: $0) }.reversed()
            .prefix { $0.replaced == newest.replaced }.map(\.self)
        let usable: [BackupManifest] = history.filter { error(of: $0) == nil }
        let opened: [BackupManifest] = usable.filter {
            missingKey(of: $0) == nil && !recorded.suspects.contains($0.name)
        }
        let ordered: [BackupManifest] = [named].compactMap(\.self) + opened.filter(\.doubt.isEmpty) + opened + usable
        let found: BackupManifest? = ordered.first {
            error(of: $0) == nil && $0.content.revision <= revision && reach(behind: $0) >= revision
        }
        if let found { return try choice(found, revision, for: target) }
        let passed: ArchiveError? = named.flatMap(error(of:)) ?? error(of: newest)
        guard let base = usable.first else { throw passed ?? tooEarly(.revision(revision)) }
        let end: Int64 = reach(behind: base)
        let cause: ArchiveError? = passed ?? damage(after: end)
        var failure: ArchiveError = ArchiveError(
            cause?.code ?? .incomplete, catalog.subject,
            "revision \(revision) cannot be restored: \(cause.map { "\($0.subject): \($0.detail); " } ?? "")\(base.name) "
                + "has revision \(base.content.revision), and \(stretch(behind: base).ending)",
            remedy: "restore revision \(end) or an earlier one")
        failure.segment = cause?.segment
        throw failure
    }

    /// The error of the damaged segment that has the change after a revision.
    private func damage(after revision: Int64) -> ArchiveError? {
        damaged.first { $0.name.after <= revision && revision < $0.name.through }?.error
    }

    private func tooEarly(_ point: PointInTime) -> ArchiveError {
        let which: String = bases.count < manifests.count ? "named" : "oldest"
        let oldest: String? = bases.first.map {
            ": the \(which) one has revision \($0.content.revision), from \($0.finished.nextWholeSecond)"
        }
        return refusal(
            "it has no \(unread.isEmpty ? "" : "readable ")backup from before \(point)\(oldest ?? "")"
                + catalog.otherIncarnations(than: cluster.incarnation), remedy: "choose a later point in time")
    }

    private func refusal(_ detail: String, remedy: String) -> ArchiveError {
        ArchiveError(.incomplete, catalog.subject, detail, remedy: remedy)
    }
}
