import Etcd
package import Model
import Threads

/// The states of one cluster that its backups and change logs in a storage can give.
package struct StoredStates: Sendable {
    package let storage: any BackupStorage
    private let keys: BackupKeyring?
    private let namespace: String
    private let cluster: String
    /// The incarnation that the record of the cluster accepts; nil without a record.
    package var present: String?
    /// How far the change log of one incarnation is known to be complete.
    package var recorded: (incarnation: String, progress: ChangeLogRecorder.Progress)?
    /// The highest revision that the record has seen.
    package var seenRevision: Int64 = 0
    /// Whether the node files of the backup follow the plan.
    package var sendsNodeFiles: Bool = false
    /// Whether the plan gets the time of its state, which costs the read of a segment.
    package var readsTime: Bool = false
    /// Whether the plan may have a note.
    package var sendsNotes: Bool = true
    /// What the note says about the storage; nil if it is the expected one.
    package var origin: String?
    /// Whether a named backup is followed by all its changes.
    package var continuesBackup: Bool = false
    /// Whether all bytes are read before the plan is made, so that a damaged backup is passed by.
    package var verifiesFirst: Bool = false
    /// The highest revision that the records show to be stored here, by incarnation.
    package var storedRevisions: [String: Int64] = [:]
    /// The same for all storages.
    package var overallRevisions: [String: Int64] = [:]

    /// Opens the states of a cluster; encrypted objects need `keys`.
    package init(of cluster: String, namespace: String, in storage: any BackupStorage, keys: BackupKeyring?) {
        (self.storage, self.keys, self.namespace, self.cluster) = (storage, keys, namespace, cluster)
    }

    /// Passes on the plan for a point and, unless only the plan is wanted, its data.
    package func feed(at point: PastPoint, isPlanOnly: Bool = false) -> StatePart.Feed {
        { take in try await feed(of: try await plan(at: point), isPlanOnly: isPlanOnly)(take) }
    }

    /// Chooses the backup and the revision of a point.
    package func plan(at point: PastPoint) async throws -> StatePlan {
        try await BlockingTask.run { try await choose(point) }
    }

    /// Passes on a plan and, unless only the plan is wanted, its data.
    package func feed(of plan: StatePlan, isPlanOnly: Bool) -> StatePart.Feed {
        { take in
            try await take(.plan(plan))
            if sendsNodeFiles {
                try await take(.nodeFiles(try await NodeFileObject(of: plan.backup, in: storage).sets(keys: keys)))
            }
            if !isPlanOnly { try await send(plan, to: take) }
            try await take(.end)
        }
    }

    private var subject: String { "cluster \(namespace)/\(cluster) in \(storage.location)" }

    private func log(of backup: BackupManifest) -> ChangeLog {
        ChangeLog(of: backup.id.cluster, in: storage, keys: keys)
    }

    private func choose(_ point: PastPoint) async throws -> StatePlan {
        let archive = BackupArchive(storage: storage, keys: keys)
        let listing = try await archive.backups(namespace: namespace, cluster: cluster)
        let (incarnation, named) = try self.incarnation(of: point, in: listing)
        let id = ClusterIncarnation(namespace: namespace, name: cluster, incarnation: incarnation)
        var search = StateSearch(in: listing, ChangeLog(of: id, in: storage, keys: keys), subject: subject)
        search.known = recorded.flatMap { $0.incarnation == incarnation ? $0.progress : nil }
        search.storedRevision = storedRevisions[incarnation] ?? 0
        search.overallRevision = overallRevisions[incarnation] ?? 0
        let exact = point.revision.map(PointInTime.revision) ?? point.time.map(PointInTime.time)
        let wanted: PointInTime? = exact ?? (named == nil || continuesBackup ? .latest : nil)
        var choice = try await search.find(wanted, from: named)
        while verifiesFirst, try await !verify(choice, &search) { choice = try await search.find(wanted, from: named) }
        var plan = StatePlan()
        let notes: [String] = sendsNotes ? [origin, choice.note].compactMap(\.self) : []
        (plan.backup, plan.revision) = (choice.backup, choice.revision)
        plan.note = notes.isEmpty ? nil : notes.joined(separator: "; ")
        _ = try await archive.confirm(plan.backup.id)
        plan.location = try archive.location(of: plan.backup.id)
        let segments: [LogSegmentName: ObjectKey] = search.segments
        let logged: [Int64] = segments.keys.map(\.through)
        if readsTime { plan.time = await time(of: plan, segments) }
        // A state can be read although its lock is unknown.
        plan.lockedUntil = try? await lock(of: plan, segments)
        plan.highestRevision = (listing.manifests.map(\.reached) + logged + [seenRevision]).max() ?? 0
        return plan
    }

    /// When the last change of a state was recorded; nil if its segment cannot be read, which the restore reports.
    private func time(of plan: StatePlan, _ segments: [LogSegmentName: ObjectKey]) async -> Timestamp? {
        guard plan.revision > plan.backup.content.revision,
            let last = LogSegmentName.chain(
                segments.keys.sorted(), from: plan.backup.content.revision, through: plan.revision)?.last
        else { return plan.backup.finished }
        let segment: LogSegment? = try? await log(of: plan.backup).times(in: last, listedAs: segments[last])
        return segment?.entries.last { $0.change.revision <= plan.revision }?.time
    }

    /// The first end of a lock among the backup and both ends of its changes; the locks between them end in order.
    private func lock(of plan: StatePlan, _ segments: [LogSegmentName: ObjectKey]) async throws -> Timestamp? {
        let chain: [LogSegmentName] =
            LogSegmentName.chain(segments.keys.sorted(), from: plan.backup.content.revision, through: plan.revision)
            ?? []
        var needed: [ObjectKey] = Set(chain.prefix(1) + chain.suffix(1)).compactMap { segments[$0] }
        for name in [BackupID.manifestName, plan.backup.stored.name] { needed.append(try plan.backup.id.key(of: name)) }
        return try await ObjectProtection.of(needed, in: storage).lockedUntil
    }

    /// The incarnation in which a point lies, and the backup that it names.
    private func incarnation(of point: PastPoint, in listing: BackupListing) throws -> (String, BackupManifest?) {
        func isWanted(_ id: BackupID) -> Bool { id.cluster.incarnation == point.incarnation ?? id.cluster.incarnation }
        let all: [BackupManifest] = listing.manifests.filter { isWanted($0.id) }
        let unread: [BackupListing.Unusable] = listing.unusable.filter { $0.manifest == nil && isWanted($0.id) }
        if let name = point.backup {
            if let named = BackupChoice.named(name, among: all + listing.withdrawn.filter { isWanted($0.id) }) {
                return (named.cluster.incarnation, named)
            }
            throw unread.last { BackupChoice.isNamed($0.id.name, name) }?.error
                ?? ArchiveError(.notFound, subject, "it has no backup \"\(name)\"")
        }
        guard let chosen = point.incarnation ?? BackupChoice.incarnation(at: point, present: present, among: all),
            !all.isEmpty
        else {
            if let own = unread.last(where: { all.isEmpty || $0.id.cluster.incarnation == present }) { throw own.error }
            let what: String = point.incarnation.map { " of incarnation \($0)" } ?? ""
            throw all.isEmpty
                ? ArchiveError(.notFound, subject, "it has no backup\(what)\(listing.withdrawalNote)") : unclear(all)
        }
        // Only a change log shows that a time belongs to an incarnation; for other points, the choice would be a guess.
        if point.time == nil, chosen != present, let other = BackupChoice.rival(of: chosen, among: unread) {
            throw ArchiveError(
                other.error.code, subject,
                "it also has the incarnation \(other.id.cluster.incarnation), whose backup \(other.id.name) cannot "
                    + "be read (\(other.error.detail))",
                remedy: "make that backup readable, or choose \(chosen) with --incarnation")
        }
        return (chosen, nil)
    }

    /// Reads all stored bytes of a state; false if some are bad, which the search knows then.
    private func verify(_ choice: StateSearch.Choice, _ search: inout StateSearch) async throws -> Bool {
        let (backup, log): (BackupManifest, ChangeLog) = (choice.backup, log(of: choice.backup))
        do {
            try await BackupArchive(storage: storage).verifyStoredBytes(of: backup.id, withNodeFiles: false)
        } catch let error as ArchiveError {
            try search.reject(backup, because: error)
            return false
        }
        if sendsNodeFiles { try await NodeFileObject(of: backup, in: storage).verify() }
        let names: [LogSegmentName] = Array(search.segments.keys)
        for name in LogSegmentName.chain(names, from: backup.content.revision, through: choice.revision) ?? [] {
            guard let key = search.segments[name] else { continue }
            do {
                _ = try await log.read(name, at: key, selecting: .times)
            } catch let error as ArchiveError where error.code == .contradiction {
                search.reject(name, because: error)
                return false
            }
        }
        return true
    }

    private func send(_ plan: StatePlan, to take: (StatePart) async throws -> Void) async throws {
        try await StoredContent(plan.backup, in: storage, keys: keys).send { try await take(.content($0)) }
        guard plan.revision > plan.backup.content.revision else { return }
        let log = log(of: plan.backup)
        let objects = try await log.objects()
        let names = objects.keys.sorted()
        guard let chain = LogSegmentName.chain(names, from: plan.backup.content.revision, through: plan.revision) else {
            throw ArchiveError(
                .incomplete, subject, "a part of its change log was deleted meanwhile", remedy: "use a newer backup")
        }
        for name in chain {
            guard let key = objects[name] else { continue }
            try await take(.segment(name, try await log.plainBytes(of: name, listedAt: key)))
        }
        // A lease that was granted just before the end of the last segment is noted in the next one.
        guard let last = chain.last, let next = LogSegmentName.following(last.through, among: names),
            let key = objects[next],
            let bytes = try? await log.plainBytes(of: next, listedAt: key),
            (try? LogSegment(bytes: bytes, as: next)) != nil
        else { return }
        try await take(.segment(next, bytes))
    }

    private func unclear(_ backups: [BackupManifest]) -> ArchiveError {
        let newest = Dictionary(backups.map { ($0.cluster.incarnation, $0) }) { $0.finished < $1.finished ? $1 : $0 }
        let list = newest.values.sorted { $0.finished < $1.finished }.map {
            "\($0.cluster.incarnation) (\($0.content.liveKeys) keys at \($0.finished.wholeSeconds))"
        }
        return ArchiveError(
            .notFound, subject, "its backups belong to the incarnations \(list.joined(separator: ", "))",
            remedy: "choose one with --incarnation")
    }
}
