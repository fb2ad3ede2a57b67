import Archive
import Etcd
import Model
import Threads

/// What is kept of one incarnation between requests, so that further pages and values are quick.
struct PastMemory: Sendable {
    var catalog: PastCatalog = PastCatalog(backups: [], segments: [])
    /// The backups that are read only by their names.
    var withdrawn: [BackupManifest] = []
    /// The search in the last listing; nil if there was none.
    var search: StateSearch?
    /// When the storage was listed; nil if it was not.
    var listed: ContinuousClock.Instant?
    /// The backups that the listing could not use.
    var unreadable: [BackupListing.Unusable] = []
    var backup: OpenBackup?
    /// The times of the segments that were read; a segment never changes.
    var times: [LogSegmentName: SegmentTimes] = [:]
    var keys: KeyIndex<PastListing.Item>?
    var changes: KeyIndex<PastChanges.Item>?
    /// The last key that was read, because a long value is sent in parts.
    var value: (subject: [String], write: KeyValue)?
}

/// A state of a cluster: a backup, and the segments that lead from it to a revision.
struct PastState: Sendable {
    let backup: BackupManifest
    let segments: [LogSegmentName]
    var source: PastSource

    var revision: Int64 { source.revision }
    /// What distinguishes this state from others of the incarnation.
    var subject: [String] { [backup.stored.sha256, "\(revision)"] }
}

/// The access of one request to the storage; it blocks its thread.
final class PastSession {
    let place: PastPlace
    var memory: PastMemory
    /// What the cluster has answered during this request.
    private(set) var present: ChangeLogRecorder.Progress?
    private let scratch: PastReader.Scratch
    private var opening: (backup: BackupManifest, task: Task<OpenBackup, any Error>)?
    private(set) var isListed: Bool = false
    private var isAsked: Bool = false
    /// The backups that could not be opened during this request.
    private(set) var rejected: [(backup: BackupManifest, error: ArchiveError)] = []

    var catalog: PastCatalog { memory.catalog }
    var index: SegmentIndex { memory.search?.segments ?? SegmentIndex() }
    /// The revision after which the recorder may still bring changes.
    var settledEnd: Int64 { catalog.end(settledAt: .now - place.patience) }

    init(_ place: PastPlace, _ memory: PastMemory, scratch: PastReader.Scratch) {
        (self.place, self.memory, self.scratch) = (place, memory, scratch)
    }

    // MARK: Listing

    /// Lists the storage, once in a request.
    func list() async throws {
        guard !isListed else { return }
        let listing = try await BackupArchive(storage: place.storage).backups(of: place.cluster)
        (memory.unreadable, memory.withdrawn) = (listing.unusable, listing.withdrawn)
        var search: StateSearch = StateSearch(in: listing, place.log, subject: place.storage.location)
        for (backup, error) in rejected { try search.reject(backup, because: error) }
        memory.search = search
        take(search.segments, beside: listing.backups.filter { backup in !rejected.contains { $0.backup == backup } })
        (isListed, memory.listed) = (true, .now)
    }

    /// The search that restores use too, with what is known about the end of the log.
    var search: StateSearch {
        var search: StateSearch =
            memory.search ?? StateSearch(in: BackupListing(), place.log, subject: place.storage.location)
        search.recorded = place.recorded
        if let present, present.revision <= catalog.end { search.recorded.progress = present }
        return search
    }

    private func take(_ objects: SegmentIndex, beside backups: [BackupManifest]) {
        let unusable: [BackupManifest] = rejected.map(\.backup) + memory.unreadable.compactMap(\.manifest)
        memory.search?.segments = objects
        memory.catalog = PastCatalog(backups: backups, unusable: unusable, segments: objects.names)
        memory.times = memory.times.filter { objects.object(of: $0.key) != nil }
    }

    /// Waits until the log has the changes that the cluster has now, if the cluster answers and is recorded.
    func catchUp() async throws {
        guard !isAsked else { return }
        isAsked = true
        let time = Timestamp.now
        guard let revision = await place.presentRevision() else { return }
        present = ChangeLogRecorder.Progress(revision: revision, time: time)
        let deadline = ContinuousClock.now + place.patience
        while settledEnd < revision, ContinuousClock.now < deadline {
            try await Task.sleep(for: .milliseconds(500))
            take(try await place.log.index(), beside: catalog.backups)
        }
    }

    // MARK: Reading

    /// Reads segments in the given order.
    func queue(_ names: some Sequence<LogSegmentName>, _ selection: LogSegment.Selection = .times) -> SegmentReader {
        SegmentReader(names, in: index, of: place.log, selecting: selection)
    }

    /// Begins to open a backup while the log is read.
    func prepare(_ backup: BackupManifest) async {
        guard memory.backup?.manifest != backup, opening?.backup != backup else { return }
        await finish()
        // One copy at a time is on the disk.
        memory.backup = nil
        let task = Task { [place, scratch] in
            let keys =
                backup.stored.encryption == nil
                ? nil : try await place.keysOfBackup(backup.name) ?? place.allKeys ?? place.keys
            return try await BlockingTask.run {
                try await OpenBackup(
                    backup, in: place.storage, keys: keys, scratch: scratch.directory, requireRoom: scratch.requireRoom)
            }
        }
        opening = (backup, task)
    }

    func open(_ backup: BackupManifest) async throws -> OpenBackup {
        await prepare(backup)
        if let task = opening?.task {
            opening = nil
            do {
                memory.backup = try await withTaskCancellationHandler {
                    try await task.value
                } onCancel: {
                    task.cancel()
                }
            } catch let error as ArchiveError where error.mayBeOfOneObject {
                rejected.append((backup, error))
                (isListed, memory.listed) = (false, nil)
                throw error
            }
        }
        guard let open = memory.backup else { throw CancellationError() }
        return open
    }

    /// Ends the opening of a backup that was not needed.
    func finish() async {
        guard let task = opening?.task else { return }
        opening = nil
        task.cancel()
        // A backup that was not needed cannot make a request fail.
        memory.backup = try? await task.value
    }

    /// Calls `body` with the events that lead to a state, in the order of their revisions.
    ///
    /// The selection saves copies of the log; `body` also gets the other events of the backup.
    func replay(
        _ state: PastState, _ selection: LogSegment.Selection, notes: (LogSegment) -> Void = { _ in },
        _ body: (PastEvent) -> Void
    ) async throws {
        try await open(state.backup).forEachRecord { record in
            if record.revision.main <= state.revision { body(PastEvent(record)) }
        }
        try await replay(
            state.segments, selection, after: state.backup.content.revision, through: state.revision, notes: notes, body
        )
    }

    /// Calls `body` with the events of some revisions of the log, each once, although segments can overlap.
    func replay(
        _ segments: [LogSegmentName], _ selection: LogSegment.Selection, after start: Int64, through end: Int64,
        notes: (LogSegment) -> Void = { _ in }, _ body: (PastEvent) -> Void
    ) async throws {
        let queue = queue(segments, selection)
        var reached = start
        while let segment = try await queue.next() {
            for entry in segment.entries where entry.change.revision > reached && entry.change.revision <= end {
                PastEvent.forEach(in: entry, body)
            }
            reached = max(reached, segment.name.through)
            notes(segment)
        }
    }
}
