import Etcd
import Model
import Threads

/// Reads what the plan of a restore needs from a storage; new clusters, members, exports and keys all use it.
package struct StateReader: Sendable {
    /// A plan, with the reader that has made it.
    package struct Found: Sendable {
        package var reader: StateReader
        package let choice: StateChoice
        let wish: StateWish
    }

    package let storage: any BackupStorage
    package var catalog: StateCatalog
    /// Spares reads of manifests that have not changed; nil reads all.
    package var memory: StorageMemory?
    /// The segments that were read for their times or for some keys, so that they are not fetched again.
    package private(set) var kept: KeptSegments = KeptSegments()

    private let folder: [String]
    /// The objects and all wanted manifests, while only those around a time are read.
    private var rest: (objects: BackupListing, manifests: [StoredObject])?

    /// Opens the folder of a cluster.
    package init(of cluster: String, namespace: String, in storage: any BackupStorage, trust: StorageTrust) {
        self.storage = storage
        folder = [namespace, cluster]
        catalog = StateCatalog(subject: "cluster \(namespace)/\(cluster) in \(storage.location)", trust: trust)
    }

    // MARK: Listing

    /// Lists the storage, and reads the manifests and choices that a wish needs.
    ///
    /// With `isWhole`, it reads the backups and the logs of all incarnations, whatever the wish names.
    package mutating func list(for wish: StateWish, isWhole: Bool = false) async throws {
        let point: PastPoint = isWhole ? PastPoint() : wish.point
        var scope: ListingScope = isWhole || wish.target != nil ? .all : .withoutSegments
        scope.incarnation = point.incarnation
        let objects: BackupListing = try await BlockingTask.run { [storage, folder, scope] in
            let listing: BackupListing = try await BackupListing(below: try ObjectKey(folder), scope, in: storage)
            if listing.objects.isEmpty { try storage.requireMount(below: try ObjectKey(folder)) }
            return listing
        }
        if wish.obeysChoices {
            let choices: HistoryChoices = HistoryChoices(
                of: folder[1], namespace: folder[0], in: storage, keys: catalog.trust.keys)
            catalog.abandoned =
                try await catalog.present == nil && !wish.isImplied
                ? choices.abandoned(among: objects.objects) : choices.abandonedIfKnown(among: objects.objects)
        }
        let wanted: [StoredObject] = BackupID.manifests(among: objects.objects).filter {
            BackupID(objectKey: $0.key).map(point.admits) ?? false
        }
        let time: Timestamp? = wish.point.backup == nil ? wish.point.time : nil
        let near: [StoredObject]? = time.flatMap { BackupChoice.manifests(around: $0, among: wanted) }
        rest = near == nil ? nil : (objects, wanted)
        try await read(near ?? wanted, of: objects)
    }

    /// Adds the segments that a recorder has stored since the listing.
    package mutating func listLog(of cluster: ClusterIncarnation) async throws {
        var archive: BackupArchive = BackupArchive(storage: storage, trust: catalog.trust)
        archive.memory = memory
        let segments: SegmentIndex = try await archive.segments(of: cluster)
        catalog.listing.logs[cluster, default: LogListing()].segments = segments
    }

    /// Takes the times that an earlier reader of the same incarnation has read; a segment never changes.
    package mutating func takeTimes(from other: StateReader, of cluster: ClusterIncarnation) {
        let index: SegmentIndex = catalog.segments(of: cluster)
        catalog.times = other.catalog.times.filter { index.object(of: $0.key) != nil }
    }

    private mutating func read(_ manifests: [StoredObject], of objects: BackupListing) async throws {
        let reader: BackupManifestReader = BackupManifestReader(storage: storage, trust: catalog.trust, memory: memory)
        catalog.listing = try await BlockingTask.run { try await reader.completing(objects, only: manifests) }
        for cluster in Set(catalog.listing.manifests.map(\.id.cluster)) {
            let listing: BackupListing = catalog.listing
            catalog.writers[cluster] = await FolderWriters(of: cluster, in: listing, storage, record: catalog.record)
            catalog.marks[cluster] = try await MarkPrints(ofLastSegmentIn: listing, of: log(of: cluster))
        }
    }

    // MARK: Plans

    /// Makes the plan for a wish on a thread of its own, and checks that the key of its backup is at hand.
    package func found(_ wish: StateWish) async throws -> Found {
        try await BlockingTask.run {
            var reader: StateReader = self
            let choice: StateChoice = try await reader.find(wish)
            if let key = choice.backup.stored.encryption?.keyID {
                _ = try BackupKeyring.key(key, in: catalog.trust.keys, of: choice.backup.id.description)
            }
            return Found(reader: reader, choice: choice, wish: wish)
        }
    }

    /// Makes the plan for a wish, on a thread that may block; `search` reads the segments around a time.
    ///
    /// - Throws: The errors of `StateCatalog.plan`, and those of the storage.
    package mutating func find(_ wish: StateWish, with search: TimeSearch = TimeSearch()) async throws -> StateChoice {
        if let rest {
            // A plain history needs only the manifests around a time. Anything unusual is judged with all of them.
            if isPlain, let choice = try? await follow(wish, search), choice.omissions.isEmpty,
                case .revision = catalog.placement
            {
                return choice
            }
            self.rest = nil
            try await read(rest.manifests, of: rest.objects)
        }
        return try await follow(wish, search)
    }

    private var isPlain: Bool {
        let listing: BackupListing = catalog.listing
        return listing.unusable.isEmpty && listing.withdrawn.isEmpty
            && listing.backups.allSatisfy { $0.replaced == nil && $0.doubt.isEmpty }
            && catalog.writers.values.allSatisfy { $0.foreign.isEmpty && $0.warning == nil }
    }

    private mutating func follow(_ wish: StateWish, _ given: TimeSearch) async throws -> StateChoice {
        catalog.placement = nil
        while true {
            switch try catalog.plan(wish) {
            case .found(let choice): return choice
            case .date(let name, let index, let cluster):
                let reader: SegmentReader = SegmentReader([name], in: index, of: log(of: cluster), selecting: .times)
                do {
                    guard let segment = try await reader.next() else { throw CancellationError() }
                    catalog.times[name] = SegmentTimes(segment)
                } catch let error as ArchiveError {
                    try catalog.rejectSegment(of: cluster, because: error)
                }
            case .place(let time, let stretch, let cluster):
                var search: TimeSearch = given
                search.times = catalog.times
                do {
                    catalog.placement = try await search.find(time, in: stretch, of: log(of: cluster))
                } catch let error as ArchiveError {
                    try catalog.rejectSegment(of: cluster, because: error)
                }
                catalog.times = search.times
            }
        }
    }

    // MARK: Segments

    /// The last change of a state; nil if the state is that of its backup.
    package func lastChange(of choice: StateChoice) async throws -> LogSegment.Entry? {
        try await times(in: choice.route.segments.suffix(1), of: choice).next()?.entries.last {
            $0.change.revision <= choice.revision
        }
    }

    /// Verifies the segments of a plan, and notes the first damaged one for the next plan; false if there is one.
    package mutating func verifyLog(of choice: StateChoice) async throws -> Bool {
        do {
            try await BlockingTask.run { [self] in
                let reader: SegmentReader = times(in: choice.route.segments, of: choice)
                var trail: WriterTrail = WriterTrail(after: choice.backup)
                while let segment = try await reader.next() { try trail.add(segment) }
            }
            return true
        } catch let error as ArchiveError {
            try catalog.rejectSegment(of: choice.backup.id.cluster, because: error, needsSubstitute: false)
            return false
        }
    }

    private func times(in names: some Sequence<LogSegmentName>, of choice: StateChoice) -> SegmentReader {
        SegmentReader(names, in: choice.route.index, of: log(of: choice.backup.id.cluster), selecting: .times)
    }

    /// The log of an incarnation, with the segments that were read so far.
    package func log(of cluster: ClusterIncarnation) -> ChangeLog {
        var log: ChangeLog = ChangeLog(of: cluster, in: storage, keys: catalog.trust.keys)
        log.kept = kept
        return log
    }
}
