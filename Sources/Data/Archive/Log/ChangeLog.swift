import Model
import Threads

/// The log of all changes between the backups of a cluster, stored next to the backups of the same incarnation.
///
/// The log consists of segments of whole revisions. The name of a segment lists its revisions, and a published segment
/// never changes. The names therefore show the state of the log: it covers the revisions from a backup up to the first
/// gap between segments.
public struct ChangeLog: Sendable {
    /// The name of the log's directory next to the backups.
    package static let place = "log"

    public let cluster: ClusterIncarnation
    package let storage: any BackupStorage
    private let form: StoredForm
    let keys: BackupKeyring?
    let moved: MovedSegments = MovedSegments()
    /// Gets a receipt for each stored segment.
    package var memory: StorageMemory?
    /// The writer that new segments name.
    package var stamp: WriterStamp?
    /// The marks that new segments name.
    package var marks: MarkPrints = MarkPrints()
    /// Keeps segments that are read twice: for their times, and for their changes.
    package var kept: KeptSegments?
    /// The segments that a plan has chosen; without them, a replay lists the log.
    private(set) var planned: SegmentIndex?

    /// Opens the log of one incarnation of a cluster in a storage.
    ///
    /// New segments are stored in `form`. Encrypted segments need `keys` to be read.
    public init(
        of cluster: ClusterIncarnation, in storage: any BackupStorage, form: StoredForm = StoredForm(),
        keys: BackupKeyring? = nil
    ) {
        self.cluster = cluster
        self.storage = storage
        self.form = form
        self.keys = keys
    }

    /// Restricts a replay to the objects of a plan, given with their sizes by their names.
    package mutating func follow(_ sizes: [String: Int]) throws(ArchiveError) {
        var index: SegmentIndex = SegmentIndex()
        for (object, size) in sizes {
            guard let name = LogSegmentName(objectName: object) else { continue }
            index.add(name, StoredObject(key: try place().appending(object), byteCount: size, modified: .now))
        }
        index.sort()
        planned = index
    }

    /// All stored segments, in order.
    ///
    /// - Throws: `ArchiveError`.
    public func segments() async throws -> [LogSegmentName] { try await index().names }

    /// The segments that count, with their objects.
    package func index(_ scope: ListingScope = .all) async throws -> SegmentIndex { try await listing(scope).segments }

    func listing(_ scope: ListingScope = .all) async throws -> LogListing {
        try await BlockingTask.run { try await BackupListing(below: try place(), scope, in: storage).log(of: cluster) }
    }

    /// The last revision that the log reaches from a revision without a gap; the revision itself if none follows it.
    ///
    /// - Throws: `ArchiveError`.
    public func reach(behind revision: Int64) async throws -> Int64 {
        LogSegmentName.reach(try await segments(), from: revision)
    }

    /// Stores a segment.
    ///
    /// An existing segment stays unchanged, and is compared: an earlier attempt may have stored it and lost the answer.
    ///
    /// - Throws: `ArchiveError`, with the code `fenced` if the existing segment has other changes or another key.
    public func store(_ name: LogSegmentName, _ bytes: [UInt8]) async throws {
        try await BlockingTask.run {
            var stem: String = name.description
            while true {
                let key: ObjectKey = try place().appending(stem + form.suffix)
                do {
                    let size: Int = try await FormWriter.store(bytes, as: key, in: storage, form: form)
                    if let memory, let segment = try? verify(bytes, as: name, isProven: true) {
                        memory.noteStored(segment, byteCount: size, in: self)
                    }
                    return
                } catch let error as ArchiveError where error.code == .exists {
                    guard try await listing().withdrawn.contains(where: { $0.object.key == key }) else {
                        return try await requireEqual(bytes, as: name, at: key)
                    }
                    stem += LogListing.again
                }
            }
        }
    }

    /// Compares a segment with the one that has its name, and marks the folder if that is of another cluster.
    private func requireEqual(_ bytes: [UInt8], as name: LogSegmentName, at key: ObjectKey) async throws {
        let subject: String = "segment \(name) of the change log of \(cluster)"
        let found: LogSegment
        do {
            found = try verify(try await plainBytes(of: name, listedAt: key), as: name, selecting: .all)
        } catch let error as ArchiveError where error.gapCause == .keyMissing {
            throw ArchiveError(.fenced, subject, "it exists with another key, so another cluster may have stored it")
        } catch let error as ArchiveError where [.damaged, .archived].contains(error.gapCause) {
            // It shows nothing about its writer. The check of the storage reports it, and records it again.
            return
        }
        guard let revision = try LogSegment(bytes: bytes, as: name).firstDifference(from: found) else { return }
        let detail: String = "it exists with other changes at revision \(revision)"
        if let stamp, found.stamp?.writer != stamp.writer {
            try await SharingMark.set(for: cluster, in: storage, because: "\(subject): \(detail)")
        }
        throw ArchiveError(.fenced, subject, detail)
    }

    /// Reads and verifies a segment, also if it was merged or sealed since it was listed at `key`.
    ///
    /// A reader of a `selection` passes over hours of log. It relies on the checksum of the compression or the encryption
    /// if there is one, because the SHA-256 would take most of its time.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if it is damaged or belongs to another cluster.
    package func read(
        _ name: LogSegmentName, at key: ObjectKey, selecting selection: LogSegment.Selection? = nil
    ) async throws -> LogSegment {
        try await BlockingTask.run {
            try verify(
                try await plainBytes(of: name, listedAt: key), as: name, selecting: selection ?? .all,
                isProven: selection != nil && Self.hasChecksum(key))
        }
    }

    /// Whether the form of an object has a checksum of its own.
    static func hasChecksum(_ key: ObjectKey) -> Bool {
        [".zst", ".sealed"].contains(where: key.description.hasSuffix)
    }

    /// Checks that plain bytes are a segment of this log; `isProven` says that another checksum has confirmed them.
    @discardableResult
    func verify(
        _ bytes: [UInt8], as name: LogSegmentName, selecting selection: LogSegment.Selection = .times,
        isProven: Bool = false
    ) throws -> LogSegment {
        let segment: LogSegment = try LogSegment(bytes: bytes, as: name, selecting: selection, isProven: isProven)
        try segment.require(cluster)
        return segment
    }

    /// The plain bytes of a segment, also if it was merged or sealed since it was listed.
    func plainBytes(of name: LogSegmentName, listedAt key: ObjectKey) async throws -> [UInt8] {
        try plain(try await SegmentReader.fetch(name, at: key, from: self))
    }

    /// The bytes of an object, decrypted and decompressed; `LogSegment` verifies them.
    func plainBytes(at key: ObjectKey) async throws -> [UInt8] {
        try plain((try await storedBytes(at: key), key))
    }

    func plain(_ stored: SegmentReader.Fetched) throws -> [UInt8] {
        try LogSegment.plain(stored.bytes, of: stored.key, keys: keys, limit: nil)
    }

    func storedBytes(at key: ObjectKey) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await piece in try await storage.read(key) {
            try SegmentMemory.require(bytes.count + piece.count, key.description)
            bytes += piece
        }
        return bytes
    }

    /// Deletes the segments that no backup needs: those that end at or before a revision.
    ///
    /// - Returns: the number of deleted segments.
    /// - Throws: `ArchiveError`. Segments that were already deleted stay deleted.
    @discardableResult
    public func remove(through revision: Int64) async throws -> Int {
        let storage = storage
        let all: LogListing = try await listing(.segments(upTo: revision))
        func keys(_ listed: some Sequence<LogListing.Segment>) -> [ObjectKey] {
            listed.filter { $0.name.through <= revision }.sorted {
                ($0.object.modified, $0.name) < ($1.object.modified, $1.name)
            }.map(\.object.key)
        }
        let (segments, marks): ([ObjectKey], [ObjectKey]) = (
            keys([all.segments, all.withdrawn].joined()), keys(all.marks)
        )
        try await BlockingTask.run {
            try await storage.delete(all: segments)
            // A mark goes after its segment, which would count again without it.
            try await storage.delete(all: marks)
        }
        return segments.count + marks.count
    }

    /// Reads and verifies the revisions and times of a segment, also if it has got another form since a listing.
    ///
    /// - Throws: The errors of `read`, with the code `notFound` if the log does not have it.
    package func times(in name: LogSegmentName, listedAs key: ObjectKey?) async throws -> LogSegment {
        if let key { return try await read(name, at: key, selecting: .times) }
        guard let present = try await index().object(of: name)?.key else {
            throw ArchiveError(.notFound, "segment \(name) of the change log", "it does not exist")
        }
        return try await read(name, at: present, selecting: .times)
    }

    /// Moves the damaged segments among some revisions out of the log, so that new ones can take their names.
    ///
    /// Their bytes stay in the directory `damaged` beside the log until the leftovers are removed, after a day.
    package func setAsideDamaged(after: Int64, through: Int64) async throws {
        for (name, object) in try await index(.segments(upTo: through)) where name.through > after {
            try await setAsideIfDamaged(name, at: object.key)
        }
    }

    /// The same for one object.
    func setAsideIfDamaged(_ name: LogSegmentName, at key: ObjectKey) async throws {
        try await BlockingTask.run {
            do {
                try verify(try await plainBytes(at: key), as: name)
            } catch let error as ArchiveError where error.code == .notFound {
                // It was merged or pruned meanwhile.
            } catch let error as ArchiveError where error.code == .contradiction {
                let aside: ObjectKey = try cluster.key().appending("damaged").appending(key.components.last ?? "")
                do {
                    let file: StagingFile = try await storage.stage(aside)
                    defer { file.discard() }
                    try await ObjectCopier.digest(of: key, in: storage) { try file.append($0) }
                    _ = try await storage.publish(file, as: aside)
                } catch let error as ArchiveError where error.code == .exists {}
                try await storage.clear(key)
            }
        }
    }

    func place() throws(ArchiveError) -> ObjectKey { try cluster.key().appending(Self.place) }
}
