import Etcd
package import Model
import Threads

/// The states of one cluster that its backups and change logs in a storage can give.
package struct StoredStates: Sendable {
    /// A plan, with the listing in which it was made.
    package struct Planned: Sendable {
        package let plan: StatePlan
        fileprivate let search: StateSearch
        fileprivate let route: LogRoute
    }

    package let storage: any BackupStorage
    /// What the objects must prove.
    package var trust: StorageTrust
    private var keys: BackupKeyring? { trust.keys }
    private let namespace: String
    private let cluster: String
    /// The incarnation that the record of the cluster accepts; nil without a record.
    package var present: String?
    /// What the records know about an incarnation.
    package var recorded: @Sendable (String) -> RecordedHistory = { _ in RecordedHistory() }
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

    /// Opens the states of a cluster; encrypted objects need `keys`.
    package init(of cluster: String, namespace: String, in storage: any BackupStorage, keys: BackupKeyring?) {
        (self.storage, self.namespace, self.cluster) = (storage, namespace, cluster)
        trust = StorageTrust(keys: keys)
    }

    /// Passes on the plan for a point and, unless only the plan is wanted, its data.
    package func feed(at point: PastPoint, isPlanOnly: Bool = false) -> StatePart.Feed {
        { take in try await feed(of: try await plan(at: point), isPlanOnly: isPlanOnly)(take) }
    }

    /// Chooses the backup and the revision of a point.
    package func plan(at point: PastPoint) async throws -> Planned {
        try await BlockingTask.run { try await choose(point) }
    }

    /// Passes on a plan and, unless only the plan is wanted, its data.
    package func feed(of planned: Planned, isPlanOnly: Bool) -> StatePart.Feed {
        { take in
            let plan: StatePlan = planned.plan
            try await take(.plan(plan))
            if sendsNodeFiles {
                try await take(.nodeFiles(try await NodeFileObject(of: plan.backup, in: storage).sets(keys: keys)))
            }
            if !isPlanOnly { try await send(planned, to: take) }
            try await take(.end)
        }
    }

    private var subject: String { "cluster \(namespace)/\(cluster) in \(storage.location)" }

    private func choose(_ point: PastPoint) async throws -> Planned {
        let objects: BackupListing = try await BackupListing(
            below: try ObjectKey([namespace, cluster]), .all, in: storage)
        let abandoned: Set<ClusterID> = try await abandoned(for: point, among: objects.objects)
        let reader: BackupManifestReader = BackupManifestReader(storage: storage, trust: trust)
        // A plain history needs only the manifests around a time. Anything unusual is judged with all of them.
        if let time = point.time, point.backup == nil,
            let near = BackupChoice.manifests(around: time, among: objects.objects)
        {
            let listing: BackupListing = try await reader.completing(objects, only: near)
            if listing.backups.count == near.count,
                listing.backups.allSatisfy({ $0.replaced == nil && $0.doubt.isEmpty }),
                let (planned, hasNote) = try? await choose(point, in: listing, abandoned), !hasNote
            {
                return planned
            }
        }
        return try await choose(point, in: try await reader.completing(objects), abandoned).planned
    }

    /// The clusters that are left out; none if the point names its incarnation or its backup.
    private func abandoned(for point: PastPoint, among objects: [StoredObject]) async throws -> Set<ClusterID> {
        guard point.incarnation == nil, point.backup == nil else { return [] }
        let choices: HistoryChoices = HistoryChoices(of: cluster, namespace: namespace, in: storage, keys: keys)
        return try await present == nil ? choices.abandoned(among: objects) : choices.abandonedIfKnown(among: objects)
    }

    private func choose(_ point: PastPoint, in listing: BackupListing, _ abandoned: Set<ClusterID>) async throws
        -> (planned: Planned, hasNote: Bool)
    {
        let (incarnation, named) = try self.incarnation(of: point, in: listing, abandoned)
        let id = ClusterIncarnation(namespace: namespace, name: cluster, incarnation: incarnation)
        var log: ChangeLog = ChangeLog(of: id, in: storage, keys: keys)
        log.kept = point.time != nil || verifiesFirst ? KeptSegments() : nil
        var search = StateSearch(in: listing, log, subject: subject)
        search.recorded = recorded(incarnation)
        let exact = point.revision.map(PointInTime.revision) ?? point.time.map(PointInTime.time)
        let wanted: PointInTime? = exact ?? (named == nil || continuesBackup ? .latest : nil)
        var choice = try await search.find(wanted, from: named)
        while verifiesFirst, try await !verify(choice, &search) { choice = try await search.find(wanted, from: named) }
        var plan = StatePlan()
        let notes: [String] =
            sendsNotes
            ? [origin, choice.note].compactMap(\.self)
                + listing.warnings(about: choice.backup, followedBy: choice.route.segments) : []
        (plan.backup, plan.revision) = (choice.backup, choice.revision)
        plan.note = notes.isEmpty ? nil : notes.joined(separator: "; ")
        if let key = plan.backup.stored.encryption?.keyID {
            _ = try BackupKeyring.key(key, in: keys, of: plan.backup.id.description)
        }
        plan.location = storage.address(of: try plan.backup.id.key())
        if readsTime { plan.time = await time(of: choice, search) }
        // A state can be read although its lock is unknown.
        plan.lockedUntil = try? await lock(of: choice, search)
        plan.highestRevision = (listing.manifests.map(\.reached) + [search.segments.end ?? 0, seenRevision]).max() ?? 0
        return (Planned(plan: plan, search: search, route: choice.route), choice.note != nil)
    }

    /// When the last change of a state was recorded; nil if its segment cannot be read, which the restore reports.
    private func time(of choice: StateSearch.Choice, _ search: StateSearch) async -> Timestamp? {
        guard let last = choice.route.segments.last else { return choice.backup.finished }
        let segment: LogSegment? = try? await search.reader(of: [last], selecting: .times).next()
        return segment?.entries.last { $0.change.revision <= choice.revision }?.time
    }

    /// The first end of a lock among the backup and both ends of its changes; the locks between them end in order.
    private func lock(of plan: StateSearch.Choice, _ search: StateSearch) async throws -> Timestamp? {
        let chain: [LogSegmentName] = plan.route.segments
        var needed: [ObjectKey] = Set(chain.prefix(1) + chain.suffix(1)).compactMap {
            search.segments.object(of: $0)?.key
        }
        for name in [BackupID.manifestName, plan.backup.stored.name] { needed.append(try plan.backup.id.key(of: name)) }
        return try await ObjectProtection.of(needed, in: storage).lockedUntil
    }

    /// The incarnation in which a point lies, and the backup that it names.
    private func incarnation(of point: PastPoint, in listing: BackupListing, _ abandoned: Set<ClusterID>) throws -> (
        String, BackupManifest?
    ) {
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
        guard
            let chosen = point.incarnation
                ?? BackupChoice.incarnation(at: point, present: present, among: all, abandoned: abandoned),
            !all.isEmpty
        else {
            if let own = unread.last(where: { all.isEmpty || $0.id.cluster.incarnation == present }) { throw own.error }
            let what: String = point.incarnation.map { " of incarnation \($0)" } ?? ""
            throw all.isEmpty
                ? ArchiveError(.notFound, subject, "it has no backup\(what)\(listing.withdrawalNote)")
                : unclear(all, abandoned)
        }
        // Only a change log shows that a time belongs to an incarnation; for other points, the choice would be a guess.
        if point.time == nil, chosen != present,
            let other = BackupChoice.rival(of: chosen, among: unread, abandoned: abandoned)
        {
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
        let backup: BackupManifest = choice.backup
        do {
            try await BackupArchive(storage: storage).verifyStoredBytes(of: backup.id, withNodeFiles: false)
        } catch let error as ArchiveError {
            try search.reject(backup, because: error)
            return false
        }
        if sendsNodeFiles { try await NodeFileObject(of: backup, in: storage).verify() }
        let reader: SegmentReader = search.reader(of: choice.route.segments, selecting: .times)
        for name in choice.route.segments {
            do {
                _ = try await reader.next()
            } catch let error as ArchiveError where error.code == .contradiction {
                search.reject(name, because: error)
                return false
            }
        }
        return true
    }

    private func send(_ planned: Planned, to take: (StatePart) async throws -> Void) async throws {
        try await StoredContent(planned.plan.backup, in: storage, keys: keys).send { try await take(.content($0)) }
        let reader: SegmentReader = planned.search.reader(of: planned.route.segments)
        while let (name, bytes) = try await reader.nextBytes() { try await take(.segment(name, bytes)) }
        guard let next = planned.route.following,
            let bytes = try? await planned.search.reader(of: [next]).nextBytes()?.bytes,
            (try? LogSegment(bytes: bytes, as: next)) != nil
        else { return }
        try await take(.segment(next, bytes))
    }

    private func unclear(_ backups: [BackupManifest], _ abandoned: Set<ClusterID>) -> ArchiveError {
        let newest = Dictionary(backups.map { ($0.cluster.incarnation, $0) }) { $0.finished < $1.finished ? $1 : $0 }
        let list = newest.values.sorted { $0.finished < $1.finished }.map {
            let mark: String = BackupChoice.isAbandoned($0.cluster.incarnation, abandoned) ? ", abandoned" : ""
            return
                "\($0.cluster.incarnation) (\($0.content.liveKeys.counted("key")) at \($0.finished.wholeSeconds)\(mark))"
        }
        return ArchiveError(
            .notFound, subject, "its backups belong to the incarnations \(list.joined(separator: ", "))",
            remedy: "choose one with --incarnation")
    }
}
