import Archive
import Etcd
import Model
import Threads

/// What is kept of one incarnation between requests, so that further pages and values are quick.
struct PastMemory: Sendable {
    var catalog: PastCatalog = PastCatalog(backups: [])
    /// The reader, with the last listing if there was one.
    var reader: StateReader
    /// When the storage was listed; nil if the listing must not be used again.
    var listed: ContinuousClock.Instant?
    var backup: OpenBackup?
    var keys: PastListing.Index?
    var changes: PastChanges.Index?
    /// Why the changes of a state may be those of another cluster, because an index answers without reading them again.
    var doubt: (subject: [String], sentence: String)?
    /// When the last two states were reached, so that no further page reads a segment for that.
    var times: [(subject: [String], time: Timestamp?)] = []
    /// The last key that was read, because a long value is sent in parts.
    var value: (subject: [String], write: KeyValue)?
}

/// A state of a cluster: its plan, and what the answer says about it.
struct PastState: Sendable {
    let choice: StateChoice
    var source: PastSource

    var backup: BackupManifest { choice.backup }
    var revision: Int64 { source.revision }
    /// What distinguishes this state from others of the incarnation.
    var subject: [String] { Self.subject(of: choice) }

    static func subject(of choice: StateChoice) -> [String] { [choice.backup.stored.sha256, "\(choice.revision)"] }
}

/// The access of one request to the storage; it blocks its thread.
final class PastSession {
    let place: PastPlace
    var memory: PastMemory
    /// What the cluster has answered during this request.
    private(set) var present: ChangeLogRecorder.Progress?
    private let scratch: PastReader.Scratch
    /// The memory of a table of keys in bytes.
    private let budget: Int
    private var opening: (backup: BackupManifest, task: Task<OpenBackup, any Error>)?
    private var isListed: Bool = false
    private var isAsked: Bool = false
    /// The backup that could not be opened last.
    private var unopened: BackupManifest?

    var catalog: PastCatalog { memory.catalog }
    /// The revision after which the recorder may still bring changes.
    var settledEnd: Int64 { catalog.end(settledAt: .now - place.patience) }

    init(_ place: PastPlace, _ memory: PastMemory, scratch: PastReader.Scratch, budget: Int) {
        self.place = place
        self.memory = memory
        self.scratch = scratch
        self.budget = budget
    }

    // MARK: Listing

    /// Lists the storage, once in a request.
    func list() async throws {
        guard !isListed else { return }
        var fresh: StateReader = place.reader
        var wish: StateWish = place.wish(for: PastPoint())
        // The listing also serves later requests, whose incarnation may be implied.
        wish.isImplied = true
        try await fresh.list(for: wish)
        fresh.takeTimes(from: memory.reader, of: place.cluster)
        memory.reader = fresh
        takeListing()
        isListed = true
        memory.listed = .now
    }

    /// Makes the plan that restores use too, with what is known about the end of the log.
    func find(_ wish: StateWish, with search: TimeSearch = TimeSearch()) async throws -> StateChoice {
        var next: StateReader = informed
        defer {
            memory.reader = next
            if next.catalog.hasFaults { takeListing() }
        }
        return try await next.find(wish, with: search)
    }

    /// The reader with the knowledge of this request.
    var informed: StateReader {
        var known: RecordedHistory = place.reader.catalog.recorded(place.cluster.incarnation)
        if let present, present.revision <= catalog.end { known.progress = present }
        var informed: StateReader = memory.reader
        informed.catalog.recorded = { [known] _ in known }
        informed.catalog.present = place.cluster.incarnation
        return informed
    }

    /// Notes the backup or the segment that has failed, so that the next plan passes it by.
    ///
    /// - Throws: The error, if no other object can help.
    func passBy(_ error: ArchiveError) throws(ArchiveError) {
        let backup: BackupManifest? = unopened.take()
        memory.listed = nil
        // Retention may have deleted what an earlier listing names.
        guard isListed || backup == nil && error.segment == nil else { return }
        if let backup {
            try memory.reader.catalog.reject(backup.id, because: error)
        } else {
            try memory.reader.catalog.rejectSegment(of: place.cluster, because: error)
        }
        takeListing()
    }

    private func takeListing() {
        let known: StateCatalog = memory.reader.catalog
        let whole: Set<BackupID> = Set(known.listing.backups.map(\.id)).subtracting(known.badBackups.keys)
        let all: [BackupManifest] = known.manifests(of: place.cluster)
        memory.catalog = PastCatalog(
            backups: all.filter { whole.contains($0.id) }, unusable: all.filter { !whole.contains($0.id) },
            index: known.segments(of: place.cluster))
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
            try await memory.reader.listLog(of: place.cluster)
            takeListing()
        }
    }

    // MARK: Reading

    func sorter(for purpose: KeySorter.Purpose) -> KeySorter {
        KeySorter(for: purpose, budget: budget, scratch: scratch)
    }

    /// Reads segments in the given order.
    func queue(_ names: some Sequence<LogSegmentName>, _ selection: LogSegment.Selection = .times) -> SegmentReader {
        SegmentReader(names, in: catalog.index, of: memory.reader.log(of: place.cluster), selecting: selection)
    }

    /// Begins to open a backup while the log is read.
    func prepare(_ backup: BackupManifest) async {
        guard memory.backup?.manifest != backup, opening?.backup != backup else { return }
        await finish()
        // One copy at a time is on the disk.
        memory.backup = nil
        let task = Task { [place, scratch] in
            let keys = try await place.keysOfBackup(backup.name) ?? place.reader.catalog.trust.keys
            return try await BlockingTask.run {
                try await OpenBackup(
                    backup, in: place.reader.storage, keys: keys, scratch: scratch.directory,
                    requireRoom: scratch.requireRoom)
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
                unopened = backup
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

    /// Checks that a segment is of the same cluster as the backup of a state.
    func check(_ segment: LogSegment, of state: PastState, by writers: inout WriterTrail) throws(ArchiveError) {
        try writers.add(segment)
        if let doubt = writers.doubt { memory.doubt = (state.subject, doubt) }
    }

    /// What an answer says about a state, once its segments are read.
    func source(of state: PastState) -> PastSource {
        var source: PastSource = state.source
        if let doubt = memory.doubt, doubt.subject == state.subject { source.warnings.append(doubt.sentence) }
        return source
    }

    /// Calls `body` with the events that lead to a state, in the order of their revisions.
    ///
    /// The selection saves copies of the log; `body` also gets the other events of the backup.
    func replay(_ state: PastState, _ selection: LogSegment.Selection, _ body: (PastEvent) -> Void) async throws {
        try await open(state.backup).forEachRecord { record in
            if record.revision.main <= state.revision { body(PastEvent(record)) }
        }
        try await replay(
            state.choice.route.segments, selection, of: state, after: state.backup.content.revision,
            through: state.revision, body)
    }

    /// Calls `body` with the events of some revisions of the log, each once, although segments can overlap.
    func replay(
        _ segments: [LogSegmentName], _ selection: LogSegment.Selection, of state: PastState, after start: Int64,
        through end: Int64, _ body: (PastEvent) -> Void
    ) async throws {
        let queue = queue(segments, selection)
        var reached = start
        var writers: WriterTrail = WriterTrail(after: state.backup)
        while let segment = try await queue.next() {
            try check(segment, of: state, by: &writers)
            PastEvent.forEach(in: segment, after: reached, through: end, body)
            reached = max(reached, segment.name.through)
        }
    }
}
