import Archive
import Etcd
import Model

/// Finds the backup, the revision and the segments of a point in the past, or says why it is not stored.
///
/// `StateSearch` chooses the backup, as it does for restores, unless the point names one.
struct StateFinder {
    /// A backup to read, and what the user must know about its choice.
    private typealias Base = (backup: BackupManifest, note: String?)

    /// How long a listing of the storage serves requests that name a revision.
    private static let listingAge: Duration = .seconds(60)

    let session: PastSession
    /// Whether the caller needs the backup, so that it is opened while the log is read.
    var opensBackup: Bool = true
    /// The events that `observe` gets.
    var selection: LogSegment.Selection = .times
    /// Receives each segment that is read in the search for a time.
    var observe: (LogSegment) -> Void = { _ in }

    private var catalog: PastCatalog { session.catalog }
    private var place: PastPlace { session.place }

    /// The state at a point.
    ///
    /// - Throws: `KeyReadingError`, `ArchiveError`.
    func state(at point: PastPoint) async throws -> PastState {
        if let revision = point.revision, let listed = session.memory.listed, .now - listed < Self.listingAge,
            let base = try? await base(forRevision: revision, named: point.backup)
        {
            return try await state(from: base, at: revision, of: point)
        }
        try await session.list()
        guard !catalog.backups.isEmpty || point.backup != nil && !session.memory.withdrawn.isEmpty else {
            if let error = session.rejected.first?.error { throw error }
            let other = await otherIncarnations()
            throw KeyReadingError(
                .notFound, "\(place.storage.location) has no backup of \(place.cluster)\(unusable)\(other)")
        }
        if let revision = point.revision {
            if revision > catalog.end { try await session.catchUp() }
            return try await state(
                from: try await base(forRevision: revision, named: point.backup), at: revision, of: point)
        }
        let named = try point.backup.map(backup(named:))
        if let time = point.time {
            do {
                return try await state(at: time, from: named)
            } catch let error as KeyReadingError where error.reason == .compacted {
                let backups: [BackupManifest] = named.map { [$0] } ?? catalog.backups
                guard let shown = BackupChoice.shown(at: time, among: backups) else { throw error }
                return try await state(
                    from: (shown, BackupChoice.note(onTaking: shown, for: time)), at: shown.content.revision)
            }
        }
        guard let named else { return try await latest() }
        return try await state(from: (named, nil), at: named.content.revision)
    }

    private func backup(named name: String) throws -> BackupManifest {
        func isNamed(_ backup: BackupManifest) -> Bool { place.name(of: backup) == name || backup.name == name }
        if let found = catalog.backups.last(where: isNamed) { return found }
        if let bad = session.rejected.first(where: { isNamed($0.backup) }) { throw bad.error }
        if let found = session.memory.withdrawn.last(where: isNamed) { return found }
        let unusable = session.memory.unreadable.first { $0.id.name.contains(name) }.map { ": \($0.error)" } ?? ""
        throw KeyReadingError(.notFound, "\(place.storage.location) has no usable backup \"\(name)\"\(unusable)")
    }

    private func state(from chosen: Base, at revision: Int64, time: Timestamp? = nil) async throws -> PastState {
        let base: BackupManifest = chosen.backup
        guard !base.isWithdrawn || revision <= base.content.revision else {
            throw KeyReadingError(
                .compacted,
                "the change log does not continue the backup \(place.name(of: base)), which was \(base.doubt)")
        }
        if opensBackup { await session.prepare(base) }
        guard let segments = LogRoute(from: base.content.revision, to: revision, in: session.index)?.segments else {
            throw KeyReadingError(.compacted, "the change log does not reach revision \(revision)")
        }
        var source = PastSource()
        (source.backup, source.incarnation) = (place.name(of: base), place.cluster.incarnation)
        (source.revision, source.time) = (revision, time)
        if !base.doubt.isEmpty { source.warning = "the backup \(source.backup) was \(base.doubt)" }
        if let note = chosen.note { source.warn(note) }
        if let copy = place.copy {
            source.warn("the first storage does not give this state, so the copy \(copy) is read")
        }
        if time == nil, let last = try await session.queue(segments.suffix(1)).next() {
            // A change that was caught up happened at an unknown earlier time.
            source.time = last.entries.first { $0.change.revision == revision }?.knownTime
        }
        return PastState(backup: base, segments: segments, source: source)
    }

    // MARK: Revisions

    /// The state at a revision, with a warning if the number alone does not say which state is meant.
    private func state(from base: Base, at revision: Int64, of point: PastPoint) async throws -> PastState {
        var state = try await state(from: base, at: revision)
        if point.backup == nil, revision <= catalog.usedTwice {
            state.source.warn(
                "revision \(revision) may have been used twice, because the data was replaced; choose with --at-time or "
                    + "--from-backup")
        }
        return state
    }

    private func base(forRevision revision: Int64, named name: String?) async throws -> Base {
        if let name {
            let named = try backup(named: name)
            let range = catalog.revisions(from: named)
            guard !range.contains(revision) else { return (named, nil) }
            throw KeyReadingError(
                .compacted,
                "the backup \(name) and the change log after it have \(PastCatalog.text(of: [range])), not \(revision)")
        }
        let holder: BackupManifest? = catalog.holder(of: revision)
        do {
            let choice: StateSearch.Choice = try await session.search.find(.revision(revision))
            if let holder, holder.doubt.isEmpty, !choice.backup.doubt.isEmpty { return (holder, nil) }
            return (choice.backup, choice.note)
        } catch let error as ArchiveError {
            if let holder { return (holder, nil) }
            guard error.code == .incomplete else { throw error }
            throw KeyReadingError(
                .compacted,
                "the backups and the change log have \(catalog.coverage), not revision \(revision)\(unusable)")
        }
    }

    private func latest() async throws -> PastState {
        try await session.catchUp()
        let choice: StateSearch.Choice
        do {
            choice = try await session.search.find(.latest)
        } catch let error as ArchiveError where error.code == .incomplete {
            throw KeyReadingError(.compacted, "the latest state is not stored in \(error.subject): \(error.detail)")
        }
        let (base, end): (BackupManifest, Int64) = (choice.backup, choice.revision)
        var state = try await state(from: (base, choice.note), at: end, time: try await covered(behind: base))
        if session.present.map({ $0.revision > end }) ?? true {
            let now = session.present.map { "has revision \($0.revision)" } ?? "does not confirm its revision"
            let missing = "the stored changes end at revision \(end), and the cluster \(now)"
            state.source.warn(missing)
        }
        return state
    }

    // MARK: Times

    private func state(at time: Timestamp, from named: BackupManifest?) async throws -> PastState {
        guard time <= .now else {
            throw KeyReadingError(.invalid, "\(time) is in the future; the controller's clock shows \(Timestamp.now)")
        }
        // The member took the snapshot at an unknown time between the start and the end of the backup.
        guard let base = named ?? session.search.newest(before: time), base.finished <= time else {
            let first = named ?? catalog.backups[0]
            let other = named == nil ? await otherIncarnations() : ""
            throw KeyReadingError(
                .compacted,
                "\(time) is before the \(named == nil ? "oldest " : "")backup \(place.name(of: first)); use "
                    + "\(first.finished.wholeSeconds + .seconds(1)) or later, or its revision \(first.content.revision)"
                    + unusable + other)
        }
        func choose(_ revision: Int64) throws -> Base {
            if let named { return (named, nil) }
            let choice: StateSearch.Choice = try session.search.find(revision, behind: base)
            return (choice.backup, choice.note)
        }
        if opensBackup { await session.prepare(try choose(base.content.revision).backup) }
        let isLast = catalog.reach(behind: base) >= session.settledEnd
        // An earlier time does not need the last segment, which may be damaged.
        if isLast, (try? await covered(behind: base)).map({ $0 < time }) ?? true { try await session.catchUp() }
        var search: TimeSearch = TimeSearch()
        (search.times, search.selection, search.observe) = (session.memory.times, selection, observe)
        let answer: TimeSearch.Answer = try await session.search.place(time, behind: base, with: &search)
        session.memory.times = search.times
        switch answer {
        case .revision(let revision): return try await state(from: try choose(revision), at: revision, time: time)
        case .doubt(let doubt): throw KeyReadingError(.compacted, "\(doubt); use one of these revisions")
        case .beyond:
            throw KeyReadingError(
                .compacted, "the state at \(time) is not stored: \(try await ending(behind: base))\(unusable)")
        }
    }

    /// The time up to which no change followed the last revision that the log gives from a backup; nil if unknown.
    private func covered(behind base: BackupManifest) async throws -> Timestamp? {
        let end = catalog.reach(behind: base)
        var times: [Timestamp] = [session.search.idleTime(behind: base)].compactMap(\.self)
        if end > base.content.revision, let last = catalog.segments.last(where: { $0.through == end }) {
            if session.memory.times[last] == nil {
                session.memory.times[last] = try await session.queue([last]).next().map(SegmentTimes.init)
            }
            times += session.memory.times[last]?.covered.map { [$0] } ?? []
        }
        return times.max()
    }

    // MARK: Reasons

    /// A clause about a backup that may have what seems not to be stored; empty if all can be used.
    private var unusable: String {
        let error: ArchiveError? = session.rejected.first?.error ?? session.memory.unreadable.last?.error
        return error.map { "; an unusable backup was found: \($0)" } ?? ""
    }

    /// Where the log after a backup ends, and what can be read instead.
    private func ending(behind base: BackupManifest) async throws -> String {
        let end = catalog.reach(behind: base)
        let time = try await covered(behind: base).map { " (\($0.wholeSeconds))" } ?? ""
        var text =
            end == base.content.revision
            ? "no change log follows the backup \(place.name(of: base)) of revision \(end)\(time)"
            : "the change log ends at revision \(end)\(time)"
        if let next = catalog.resumption(after: end) { text += ", and continues at revision \(next) after a gap" }
        text += "; use revision \(end)"
        if let next = catalog.backups.first(where: { base.isEarlier(than: $0) && $0.content.revision > end }) {
            text += ", or the backup \(place.name(of: next)) of \(next.finished.wholeSeconds)"
        }
        return text + (catalog.segments.isEmpty && place.patience == .zero ? "; spec.backup.log records changes" : "")
    }

    /// Names the other incarnations that have backups, because a guess could show the wrong cluster.
    private func otherIncarnations() async -> String {
        // The hint is optional.
        let all = try? await BackupArchive(storage: place.storage).backupsAlone(
            namespace: place.cluster.namespace, cluster: place.cluster.name)
        let others = Dictionary(grouping: all?.backups ?? []) { $0.cluster.incarnation }
            .filter { $0.key != place.cluster.incarnation }
            .compactMap { name, backups in backups.map(\.finished).min().map { (name: name, since: $0) } }
            .sorted { $0.since > $1.since }.prefix(3).map { "\($0.name) (since \($0.since.wholeSeconds))" }
        guard !others.isEmpty else { return "" }
        return "; other incarnations have backups, which --incarnation selects: \(others.joined(separator: ", "))"
    }
}

extension PastSource {
    fileprivate mutating func warn(_ clause: String) { warning += (warning.isEmpty ? "" : "; ") + clause }
}
