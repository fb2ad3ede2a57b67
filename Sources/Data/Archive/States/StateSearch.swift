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
        segments = names.map { Segment(after: $0.after, through: $0.through) }
    }
}

/// Finds the backup and the revision of a point in one incarnation, by the `RestoreMap` of a listing.
///
/// It gives exactly the state that was asked for, or fails and names the revisions that can be restored.
package struct StateSearch: Sendable {
    /// The plan of a restore.
    package struct Choice: Sendable {
        package let backup: BackupManifest
        package let revision: Int64
        /// What the user must know about the choice; nil if there is nothing.
        package fileprivate(set) var note: String?
        package fileprivate(set) var route: LogRoute = LogRoute()

        fileprivate mutating func add(_ clause: String) { note = note.map { "\($0); \(clause)" } ?? clause }
    }

    /// How many backups may fail without being damaged, before the whole storage counts as failing.
    private static let mostUnreadable: Int = 3

    package var segments: SegmentIndex
    package var recorded: RecordedHistory = RecordedHistory()
    /// The etcd that must read the data; nil if any version will do.
    package var version: EtcdVersion?

    let log: ChangeLog
    private let subject: String
    /// The backups with a readable manifest, oldest first.
    package private(set) var manifests: [BackupManifest]
    /// The backups whose manifests cannot be read.
    private let unread: [BackupListing.Unusable]
    /// The directories that have data but no manifest.
    private let orphans: [String]
    /// The segments that doubted members have sent.
    private let withdrawn: [LogSegmentName]
    private var rejected: [(fault: RestoreGap, error: ArchiveError)] = []

    /// Searches the incarnation of a change log; `subject` names the place in errors.
    package init(in listing: BackupListing, _ log: ChangeLog, subject: String) {
        (self.log, self.subject, segments) = (log, subject, listing.log(of: log.cluster).segments)
        manifests = listing.manifests.filter { $0.id.cluster == log.cluster }.sorted { $0.isEarlier(than: $1) }
        let unusable: [BackupListing.Unusable] = listing.unusable.filter { $0.id.cluster == log.cluster }
        withdrawn = listing.log(of: log.cluster).withdrawn.map(\.name)
        unread = unusable.filter { $0.manifest == nil }
        orphans = listing.objectsByBackup.filter { _, objects in
            let own: [String] = objects.filter { BackupID(objectKey: $0.key)?.cluster == log.cluster }.compactMap(
                \.key.components.last)
            return own.contains { $0.hasPrefix(BackupID.snapshotName) }
                && !objects.contains { BackupID.isManifest($0.key) }
        }.keys.sorted()
        for backup in unusable {
            if let manifest = backup.manifest {
                rejected.append((Self.fault(of: manifest, backup.error), backup.error))
            }
        }
    }

    /// Notes that the bytes of a backup are bad, so that the next search passes it by.
    ///
    /// - Throws: The error, if other backups would fail in the same way.
    package mutating func reject(_ backup: BackupManifest, because error: ArchiveError) throws(ArchiveError) {
        guard error.mayBeOfOneObject, rejected.count(where: { !$0.fault.cause.isLoss }) < Self.mostUnreadable else {
            throw error
        }
        rejected.append((Self.fault(of: backup, error), error))
    }

    /// Notes that a segment is damaged, so that the log ends before it.
    package mutating func reject(_ segment: LogSegmentName, because error: ArchiveError) {
        let message: String = "\(error.subject): \(error.detail)"
        rejected.append((RestoreGap(.damaged, message, after: segment.after, through: segment.through), error))
    }

    private static func fault(of backup: BackupManifest, _ error: ArchiveError) -> RestoreGap {
        RestoreGap(
            error.gapCause, "the backup \(backup.name) cannot be used (\(error.detail))", ofBackup: backup.name,
            revision: backup.content.revision)
    }

    private var map: RestoreMap {
        var contents: StorageContents = StorageContents(manifests, segments: segments.names)
        (contents.faults, contents.version) = (rejected.map(\.fault), version)
        return RestoreMap(contents)
    }

    /// Finds a point; without one, the state of the named backup itself.
    ///
    /// A named backup is used if it gives the point. Otherwise it still names the incarnation, unless the caller `insists`.
    ///
    /// - Throws: `ArchiveError`: `incomplete` if the storage lacks the point, `unsupportedForm` if the version of etcd
    ///   cannot read it, or the code of the object that cannot be read.
    package func find(_ point: PointInTime?, from named: BackupManifest? = nil, insists: Bool = false) async throws
        -> Choice
    {
        if let named, named.isWithdrawn, point != nil {
            throw ArchiveError(
                .incomplete, subject,
                "the change log does not continue the backup \(named.name), which was \(named.doubt)",
                remedy: "restore the point without naming a backup, or this backup without a point")
        }
        if insists, let named {
            var alone: StateSearch = self
            alone.manifests = [named]
            guard case .time = point else { return try await alone.find(point, from: named) }
            // Later backups show up to when the cluster was idle.
            return try await alone.find(.revision(try await find(point, from: named).revision), from: named)
        }
        let map: RestoreMap = map
        guard let point else {
            guard let named else { throw ArchiveError(.notFound, subject, "it has no backup") }
            if let fault = map.fault(of: named.name) { throw error(of: fault) }
            return Choice(backup: named, revision: named.content.revision, note: nil)
        }
        switch point {
        case .revision(let revision):
            let earlier: [BackupManifest] = BackupChoice.earlier(revision: revision, time: nil, among: manifests)
            guard let newest = earlier.last else { throw tooEarly(point) }
            return try choose(revision, upTo: newest, preferring: named, map)
        case .time(let time):
            do {
                return try await find(time, from: named, map)
            } catch let error as ArchiveError where error.code == .incomplete {
                guard let shown = BackupChoice.shown(at: time, among: manifests), map.fault(of: shown.name) == nil
                else { throw error }
                let note: String = BackupChoice.note(onTaking: shown, for: time)
                return Choice(backup: shown, revision: shown.content.revision, note: note)
            }
        case .latest:
            var choice: Choice = try await findLatest(from: named, map)
            if withdrawn.contains(where: { $0.after == choice.revision }) {
                choice.add(
                    "the changes after revision \(choice.revision) are withdrawn, because their member held different data"
                )
            }
            if recorded.overallRevision > choice.revision, manifests.allSatisfy({ $0.replaced == nil }) {
                choice.add(
                    "this storage ends at revision \(choice.revision), but another one has held revision \(recorded.overallRevision)"
                )
            }
            return choice
        }
    }

    /// The backup after which the log places a time, even if it cannot be used; nil if all backups are later.
    package func newest(before time: Timestamp) -> BackupManifest? {
        BackupChoice.earlier(revision: nil, time: time, among: manifests).last
    }

    /// Finds a revision that follows a backup in its history, for a caller that has placed a time.
    package func find(_ revision: Int64, behind newest: BackupManifest) throws(ArchiveError) -> Choice {
        try choose(revision, upTo: newest, preferring: nil, map)
    }

    /// Places a time in the log after a backup, for a caller that keeps the search for further times.
    package func place(_ time: Timestamp, behind backup: BackupManifest, with search: inout TimeSearch) async throws
        -> TimeSearch.Answer
    {
        try await search.find(time, in: stretch(behind: backup, map))
    }

    /// The time up to which the backups and the recorder show that no change followed the log after a backup.
    package func idleTime(behind backup: BackupManifest) -> Timestamp? {
        let stretch: TimeSearch.Stretch = stretch(behind: backup, map)
        return stretch.idleTime(at: stretch.end)
    }

    /// Reads segments in the given order.
    package func reader(of names: some Sequence<LogSegmentName>, selecting selection: LogSegment.Selection? = nil)
        -> SegmentReader
    {
        SegmentReader(names, in: segments, of: log, selecting: selection)
    }

    private func stretch(behind backup: BackupManifest, _ map: RestoreMap) -> TimeSearch.Stretch {
        var stretch: TimeSearch.Stretch = TimeSearch.Stretch(
            log: log, index: segments, start: backup.content.revision,
            end: map.reach(behind: backup.name) ?? backup.content.revision,
            backups: manifests.filter { $0.replaced == backup.replaced }, recorded: recorded)
        // The revisions that the cluster reports may belong to the history that replaced this one.
        if manifests.contains(where: { backup.isEarlier(than: $0) && $0.replaced != backup.replaced }) {
            (stretch.recorded.progress, stretch.recorded.checked) = (nil, nil)
        }
        return stretch
    }

    private func find(_ time: Timestamp, from named: BackupManifest?, _ map: RestoreMap) async throws -> Choice {
        guard let newest = newest(before: time) else {
            throw tooEarly(.time(time))
        }
        let revision: Int64 = try await log.revision(at: time, in: stretch(behind: newest, map))
        // A backup of another history would give other data under the same revision.
        return try choose(revision, upTo: newest, preferring: named?.replaced == newest.replaced ? named : nil, map)
    }

    private func findLatest(from named: BackupManifest?, _ map: RestoreMap) async throws -> Choice {
        guard let newest = manifests.last else {
            throw unread.last?.error ?? ArchiveError(.notFound, subject, "it has no backup")
        }
        let (own, logged): (Int64, Int64) = (newest.content.revision, segments.end ?? 0)
        // Changes that were stored before the backup was made belong to data that was replaced.
        let end: Int64 = logged > newest.replaced?.log ?? own ? logged : own
        var choice: Choice = try choose(
            end, upTo: newest, preferring: named?.replaced == newest.replaced ? named : nil, map)
        let remedy: String = "to restore the older state, name revision \(end) or the backup \(choice.backup.name)"
        if recorded.storedRevision > end, manifests.allSatisfy({ $0.replaced == nil }) {
            throw ArchiveError(
                .incomplete, subject,
                "it has held revision \(recorded.storedRevision), but now ends at revision \(end)",
                remedy: remedy)
        }
        let created: Timestamp = BackupChoice.time(in: newest.name) ?? newest.finished
        let later: [(backup: BackupListing.Unusable, time: Timestamp)] = unread.filter {
            // A person may have copied the directory of the newest backup to a name like "NAME.old".
            !$0.id.name.hasPrefix(newest.name)
        }.map {
            ($0, BackupChoice.time(in: $0.id.name) ?? $0.modified)
        }
        guard let last = later.max(by: { $0.time < $1.time }), last.time >= created else {
            guard end == own, let orphan = orphans.last, BackupChoice.time(in: orphan) ?? created > created else {
                return choice
            }
            choice.add("the newer backup \(orphan) has no manifest: it is not complete, or the manifest is lost")
            return choice
        }
        let problem: String = "the newer backup \(last.backup.id.name) cannot be read (\(last.backup.error.detail))"
        // Its revision is unknown, so only a log that continues after its time replaces it.
        guard try await completeTime(of: end) ?? created > last.time + .seconds(1) else {
            throw ArchiveError(
                last.backup.error.code, subject, "\(problem), and may have later changes than revision \(end)",
                remedy: remedy)
        }
        choice.note = "\(problem), so \(choice.backup.name) and the change log after it are used"
        return choice
    }

    private func completeTime(of revision: Int64) async throws -> Timestamp? {
        if let known = recorded.progress, known.revision == revision { return known.time }
        guard let last = segments.last(where: { $0.name.through == revision }) else { return nil }
        return try await log.read(last.name, at: last.object.key, selecting: .times).completeTime
    }

    /// The best backup from which the log reaches a revision: `newest`, or an older one of the same history.
    ///
    /// A backup in doubt is the last choice, because replaying changes does not correct its data.
    private func choose(
        _ revision: Int64, upTo newest: BackupManifest, preferring named: BackupManifest?, _ map: RestoreMap
    ) throws(ArchiveError) -> Choice {
        let history: [BackupManifest] = manifests.prefix { !newest.isEarlier(than: $0) }.reversed()
            .prefix { $0.replaced == newest.replaced }.map(\.self)
        let usable: [BackupManifest] = history.filter { map.fault(of: $0.name) == nil }
        let opened: [BackupManifest] = usable.filter { obstacle(to: $0) == nil }
        let ordered: [BackupManifest] = [named].compactMap(\.self) + opened.filter(\.doubt.isEmpty) + opened + usable
        let found: BackupManifest? = ordered.first { backup in
            map.fault(of: backup.name) == nil && backup.content.revision <= revision
                && map.reach(behind: backup.name) ?? 0 >= revision
        }
        let passed: RestoreGap? = named.flatMap { map.fault(of: $0.name) } ?? map.fault(of: newest.name)
        if let found, let route = LogRoute(from: found.content.revision, to: revision, in: segments) {
            let problem: String? = passed?.message ?? (found == newest ? nil : obstacle(to: newest))
            let note: String? = problem.map { "\($0), so \(found.name) and the change log after it are used" }
            var choice: Choice = Choice(
                backup: found, revision: revision, note: found == named ? nil : note, route: route)
            if recorded.suspects.contains(found.name) {
                choice.add("the backup \(found.name) has failed its last check")
            }
            return choice
        }
        guard let base = usable.first, let reach = map.reach(behind: base.name) else {
            throw passed.map(error(of:)) ?? tooEarly(.revision(revision))
        }
        let cause: RestoreGap? = passed ?? map.faults.first { $0.backup.isEmpty && $0.afterRevision <= reach }
        var extent: String =
            reach == base.content.revision ? "no change log follows it" : "its change log ends at revision \(reach)"
        if let next = segments.names.map(\.after).filter({ $0 > reach }).min() {
            extent += ", and continues at revision \(next + 1) after a gap"
        }
        throw ArchiveError(
            cause.map { error(of: $0).code } ?? .incomplete, subject,
            "revision \(revision) cannot be restored: \(cause.map { "\($0.message); " } ?? "")\(base.name) has "
                + "revision \(base.content.revision), and \(extent)",
            remedy: "restore revision \(reach) or an earlier one")
    }

    /// Why a backup is the last choice; a user who has given no keys must be asked for them instead.
    private func obstacle(to backup: BackupManifest) -> String? {
        if let key = backup.stored.encryption?.keyID, log.keys?.contains(key) == false {
            return "the key \"\(key)\" of the backup \(backup.name) is missing"
        }
        return recorded.suspects.contains(backup.name)
            ? "the backup \(backup.name) cannot be used (it has failed its last check)" : nil
    }

    private func error(of fault: RestoreGap) -> ArchiveError {
        rejected.first { $0.fault == fault }?.error
            ?? ArchiveError(.unsupportedForm, subject, fault.message, remedy: "restore it with that version of etcd")
    }

    private func tooEarly(_ point: PointInTime) -> ArchiveError {
        let oldest: String? = manifests.first.map {
            ": the oldest one has revision \($0.content.revision), from \($0.finished.nextWholeSecond)"
        }
        let unusable: String? = unread.first.map { "; the backup \($0.id.name) cannot be read (\($0.error.detail))" }
        return ArchiveError(
            .incomplete, subject,
            "it has no \(unusable == nil ? "" : "readable ")backup from before \(point)"
                + (oldest ?? "") + (unusable ?? ""),
            remedy: "choose a later point in time")
    }
}
