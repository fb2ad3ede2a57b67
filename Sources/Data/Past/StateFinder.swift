import Archive
import Etcd
import Model

/// Finds the backup, the revision and the segments of a point in the past, or says why it is not stored.
struct StateFinder {
    /// How far the log is read beyond a time, to notice that the controller's clock was set back over it.
    private static let lookahead: Duration = .seconds(300)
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
            let base = try? base(forRevision: revision, named: point.backup)
        {
            return try await state(from: base, at: revision, of: point)
        }
        try await session.list()
        guard !catalog.backups.isEmpty else {
            let unusable = session.memory.unreadable.first.map { "; an unusable backup was found: \($0.error)" } ?? ""
            let other = await otherIncarnations()
            throw KeyReadingError(
                .notFound, "\(place.storage.location) has no backup of \(place.cluster)\(unusable)\(other)")
        }
        if let revision = point.revision {
            if revision > catalog.end { try await session.catchUp() }
            return try await state(from: try base(forRevision: revision, named: point.backup), at: revision, of: point)
        }
        let named = try point.backup.map(backup(named:))
        if let time = point.time {
            do {
                return try await state(at: time, from: named)
            } catch let error as KeyReadingError where error.reason == .compacted {
                let backups: [BackupManifest] = named.map { [$0] } ?? catalog.backups
                guard let shown = BackupChoice.shown(at: time, among: backups) else { throw error }
                var state: PastState = try await state(from: shown, at: shown.content.revision)
                state.source.warn(BackupChoice.note(onTaking: shown, for: time))
                return state
            }
        }
        guard let named else { return try await latest() }
        return try await state(from: named, at: named.content.revision)
    }

    private func backup(named name: String) throws(KeyReadingError) -> BackupManifest {
        if let found = catalog.backups.last(where: { place.name(of: $0) == name || $0.name == name }) { return found }
        let unusable = session.memory.unreadable.first { $0.id.name.contains(name) }.map { ": \($0.error)" } ?? ""
        throw KeyReadingError(.notFound, "\(place.storage.location) has no usable backup \"\(name)\"\(unusable)")
    }

    private func state(from base: BackupManifest, at revision: Int64, time: Timestamp? = nil) async throws -> PastState
    {
        if opensBackup { await session.prepare(base) }
        guard let segments = catalog.chain(from: base.content.revision, through: revision) else {
            throw KeyReadingError(.compacted, "the change log does not reach revision \(revision)")
        }
        var source = PastSource()
        (source.backup, source.incarnation) = (place.name(of: base), place.cluster.incarnation)
        (source.revision, source.time) = (revision, time)
        if !base.doubt.isEmpty { source.warning = "the backup \(source.backup) was \(base.doubt)" }
        if let passed = session.rejected.first {
            source.warn("the backup \(place.name(of: passed.backup)) is passed by: \(passed.error.detail)")
        }
        if let copy = place.copy {
            source.warn("the first storage does not give this state, so the copy \(copy) is read")
        }
        if time == nil, let last = try await session.queue(segments.suffix(1)).next() {
            source.time = last.entries.first { $0.change.revision == revision }?.time
        }
        return PastState(backup: base, segments: segments, source: source)
    }

    // MARK: Revisions

    /// The state at a revision, with a warning if the number alone does not say which state is meant.
    private func state(from base: BackupManifest, at revision: Int64, of point: PastPoint) async throws -> PastState {
        var state = try await state(from: base, at: revision)
        if point.backup == nil, revision <= catalog.usedTwice {
            state.source.warn(
                "revision \(revision) may have been used twice, because the data was replaced; choose with --at-time or "
                    + "--from-backup")
        }
        return state
    }

    private func base(forRevision revision: Int64, named name: String?) throws(KeyReadingError) -> BackupManifest {
        if let name {
            let named = try backup(named: name)
            let range = catalog.revisions(from: named)
            guard !range.contains(revision) else { return named }
            throw KeyReadingError(
                .compacted,
                "the backup \(name) and the change log after it have \(PastCatalog.text(of: [range])), not \(revision)")
        }
        if let base = catalog.base(forRevision: revision) { return base }
        throw KeyReadingError(
            .compacted, "the backups and the change log have \(catalog.coverage), not revision \(revision)")
    }

    private func latest() async throws -> PastState {
        try await session.catchUp()
        guard let base = catalog.base(forTime: nil) else { throw KeyReadingError(.notFound, "there is no backup") }
        let end = catalog.reach(behind: base)
        if base.replaced == nil, catalog.resumption(after: end) != nil {
            throw KeyReadingError(.compacted, "the latest state is not stored: \(try await ending(behind: base))")
        }
        let later: [BackupManifest] = session.rejected.map(\.backup) + session.memory.unreadable.compactMap(\.manifest)
        if let lost = later.first(where: { base.isEarlier(than: $0) && $0.content.revision > end }) {
            throw KeyReadingError(
                .compacted,
                "the latest state is in the backup \(place.name(of: lost)), which cannot be used; "
                    + (try await ending(behind: base)))
        }
        var state = try await state(from: base, at: end, time: try await covered(behind: base))
        if let unread = session.memory.unreadable.last(where: { $0.manifest == nil && $0.id.name > base.name }) {
            state.source.warn("the newer backup \(unread.id.name) cannot be read: \(unread.error.detail)")
        }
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
        guard let base = named ?? catalog.base(forTime: time), base.finished <= time else {
            let first = named ?? catalog.backups[0]
            let other = named == nil ? await otherIncarnations() : ""
            throw KeyReadingError(
                .compacted,
                "\(time) is before the \(named == nil ? "oldest " : "")backup \(place.name(of: first)); use "
                    + "\(first.finished.wholeSeconds + .seconds(1)) or later, or its revision \(first.content.revision)"
                    + other)
        }
        if opensBackup { await session.prepare(base) }
        let isLast = catalog.reach(behind: base) == catalog.end
        // An earlier time does not need the last segment, which may be damaged.
        if isLast, (try? await covered(behind: base)).map({ $0 < time }) ?? true { try await session.catchUp() }
        let end = catalog.reach(behind: base)
        let search = try await search(for: time, from: base.content.revision, through: end)
        if let doubt = search.doubt(besides: catalog.backups.filter { $0.replaced == base.replaced }) {
            throw KeyReadingError(.compacted, "\(doubt); use one of these revisions")
        }
        // Changes after the end of the log are unknown, so an earlier state must not count as a success.
        if search.last == end, try await covered(behind: base).map({ $0 < time }) ?? true {
            throw KeyReadingError(.compacted, "the state at \(time) is not stored: \(try await ending(behind: base))")
        }
        return try await state(from: base, at: search.last, time: time)
    }

    private func search(for time: Timestamp, from start: Int64, through end: Int64) async throws -> RevisionAtTime {
        let chain = catalog.chain(from: start, through: end) ?? []
        // A known segment that lies on one side of the time need not be read again.
        let known = session.memory.times.filter { _, times in
            times.latest <= time || times.earliest > time && !times.hasCaughtUp
        }
        let queue = session.queue(chain.filter { known[$0] == nil }, selection)
        var search = RevisionAtTime(time, from: start)
        var complete: Timestamp?
        for name in chain {
            if let times = known[name] {
                search.add(min(name.through, end), at: times.latest <= time ? times.earliest : times.latest)
            } else {
                let next: LogSegment?
                do {
                    next = try await queue.next()
                } catch is ArchiveError where search.isPassed || complete.map({ $0 >= time }) ?? false {
                    // The state does not need this segment.
                    break
                }
                guard let segment = next else { continue }
                for entry in segment.entries where entry.change.revision <= end { search.add(entry) }
                session.memory.times[name] = SegmentTimes(segment)
                observe(segment)
            }
            complete = session.memory.times[name]?.covered
            if let times = session.memory.times[name], times.earliest > time + Self.lookahead { break }
        }
        return search
    }

    /// The time up to which no change followed the last revision that the log gives from a backup; nil if unknown.
    private func covered(behind base: BackupManifest) async throws -> Timestamp? {
        let end = catalog.reach(behind: base)
        // A later backup of the same revision shows that the cluster was idle.
        var times = catalog.backups.filter { $0.content.revision == end && $0.replaced == base.replaced }.map(\.started)
        // The revisions that the cluster reports may belong to the history that replaced this one.
        if !catalog.backups.contains(where: { base.isEarlier(than: $0) && $0.replaced != base.replaced }) {
            times += [place.known, session.present].compactMap(\.self).filter { $0.revision <= end }.map(\.time)
        }
        if end > base.content.revision, let last = catalog.segments.last(where: { $0.through == end }) {
            if session.memory.times[last] == nil {
                session.memory.times[last] = try await session.queue([last]).next().map(SegmentTimes.init)
            }
            times += session.memory.times[last]?.covered.map { [$0] } ?? []
        }
        return times.max()
    }

    // MARK: Reasons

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
        let all = try? await BackupArchive(storage: place.storage).backups(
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
