import Etcd
import Glibc
public import Model
import Synchronization
import System

/// Stores the recorded changes of a source on the local disk, revision by revision, without a gap.
///
/// A directory contains segments of frames with checksums (`SpoolFrame`), and a small file with the cluster ID of the
/// source and the revision before the first recorded one. One writer appends whole revisions. Any number of readers can
/// start at any stored revision, also while the writer appends. A killed process leaves at most one incomplete frame at
/// the end, which is removed when the directory is opened again. The data is not flushed to disk after every revision,
/// because after a power failure the source still has the lost changes.
public final class RevisionSpool: Sendable {
    public struct Options: Sendable {
        /// The segment size in bytes at which another segment is started.
        ///
        /// Only whole segments can be deleted.
        public var segmentByteCount = 32 << 20

        public init() {}
    }

    struct Segment {
        /// The first revision in the segment.
        var first: Int64
        var path: String
        /// The size of its complete frames in bytes.
        var byteCount: Int
    }

    private struct State {
        var clusterID: ClusterID = 0
        var base: Int64 = 0
        var last: Int64 = 0
        var segments: [Segment] = []
        /// The file descriptor of the last segment.
        var writing: Int32 = -1
        var nextListener = 0
        var listeners: [Int: @Sendable () -> Void] = [:]
    }

    public let directory: String
    private let options: Options
    private let state: Mutex<State>

    /// Opens a directory, which is created if it does not exist.
    ///
    /// An incomplete frame at the end is removed.
    ///
    /// - Throws: `ReplicationError` with the code `spool` if the disk fails or the directory contains other files.
    public init(directory: String, options: Options = Options()) throws(ReplicationError) {
        self.directory = directory
        self.options = options
        guard mkdir(directory, 0o700) == 0 || errno == EEXIST else { throw .failed("mkdir", directory) }
        var found = State()
        if let origin = try SpoolOrigin.read(in: directory) {
            (found.clusterID, found.base) = (origin.clusterID, origin.base)
        }
        for name in try SpoolFiles.entries(of: directory).sorted() where name.hasSuffix(SpoolSegment.suffix) {
            let path = "\(directory)/\(name)"
            guard found.clusterID != 0, let first = SpoolSegment.first(of: name) else {
                throw SpoolSegment.damaged(path, "it does not belong to the recorded changes")
            }
            found.segments.append(Segment(first: first, path: path, byteCount: 0))
        }
        // A segment is created only for a frame. A segment without a complete frame is therefore from a killed process.
        found.last = found.base
        for index in found.segments.indices.reversed() {
            let segment = found.segments[index]
            let end = try SpoolSegment.cutTorn(segment.path, first: segment.first)
            guard let end else {
                guard unlink(segment.path) == 0 else { throw ReplicationError.failed("unlink", segment.path) }
                found.segments.removeLast()
                continue
            }
            found.segments[index].byteCount = end.byteCount
            found.last = end.last
            found.writing = try SpoolFiles.open(segment.path, O_RDWR)
            break
        }
        if let first = found.segments.first?.first { found.base = first - 1 }
        state = Mutex(found)
    }

    deinit {
        let descriptor = state.withLock { $0.writing }
        if descriptor >= 0 { close(descriptor) }
    }

    /// Whether the disk of a directory has room for the first segment of a recording.
    public static func hasRoom(in directory: String) -> Bool {
        (try? SpoolDisk.requireRoom(for: Options().segmentByteCount, in: directory)) != nil
    }

    /// The cluster ID of the source; 0 while nothing is recorded.
    public var clusterID: ClusterID { state.withLock { $0.clusterID } }

    /// The revision before the first recorded one, which is `base + 1`.
    public var base: Int64 { state.withLock { $0.base } }

    /// The last recorded revision; `base` if there is none.
    public var last: Int64 { state.withLock { $0.last } }

    /// The size on disk in bytes.
    public var byteCount: Int {
        let segments = state.withLock { $0.segments }
        // Earlier segments are not read when the directory is opened, so their sizes come from the file system.
        return segments.reduce(0) { $0 + (File.size($1.path) ?? 0) }
    }

    /// Sets the cluster ID of the source and the revision before the first recorded one.
    ///
    /// The storage must be empty.
    public func begin(clusterID: ClusterID, base: Int64) throws(ReplicationError) {
        guard state.withLock({ $0.segments.isEmpty }) else {
            throw ReplicationError(
                .spool, directory, "it already contains changes", remedy: "use an empty directory")
        }
        try SpoolOrigin(clusterID: clusterID, base: base).write(in: directory)
        state.withLock { state in
            (state.clusterID, state.base, state.last) = (clusterID, base, base)
        }
    }

    /// Deletes all changes, so that the storage can begin at another revision.
    ///
    /// There must be no reader. If this is interrupted, the remaining changes still have no gap.
    func clear() throws(ReplicationError) {
        let (segments, descriptor) = state.withLock { state in
            defer { (state.segments, state.writing, state.last) = ([], -1, state.base) }
            return (state.segments, state.writing)
        }
        if descriptor >= 0 { close(descriptor) }
        for segment in segments {
            guard unlink(segment.path) == 0 else { throw ReplicationError.failed("unlink", segment.path) }
        }
    }

    /// Appends the encoded revisions from `first` to `last`.
    ///
    /// - Throws: `ReplicationError` with `gap` if `first` does not follow the last revision, with `spool` if the disk
    ///   fails. Earlier revisions are then unchanged.
    func append(_ frames: [UInt8], first: Int64, last: Int64) throws(ReplicationError) {
        let (expected, current) = state.withLock { ($0.last + 1, $0.segments.last) }
        guard first == expected else {
            throw ReplicationError(
                .gap, directory, "revision \(first) arrived, but \(expected) was expected",
                remedy: "take a new snapshot of the source and start again")
        }
        var segment = current ?? Segment(first: first, path: "", byteCount: .max)
        if segment.byteCount >= options.segmentByteCount {
            segment = Segment(first: first, path: "\(directory)/\(SpoolSegment.name(first))", byteCount: 0)
            let descriptor = try SpoolFiles.open(segment.path, O_RDWR | O_CREAT | O_TRUNC)
            let former = state.withLock { state in
                defer { state.writing = descriptor }
                return state.writing
            }
            if former >= 0 { close(former) }
        }
        let descriptor = state.withLock { $0.writing }
        do {
            try SpoolFiles.write(frames, to: descriptor, segment.path, at: segment.byteCount)
        } catch {
            // A partly written frame must not precede the next one.
            ftruncate(descriptor, off_t(segment.byteCount))
            throw error
        }
        segment.byteCount += frames.count
        let listeners = state.withLock { state in
            if state.segments.last?.first == segment.first {
                state.segments[state.segments.count - 1] = segment
            } else {
                state.segments.append(segment)
            }
            state.last = last
            return Array(state.listeners.values)
        }
        for listener in listeners { listener() }
    }

    /// Deletes the segments that contain no revision after `revision`.
    ///
    /// The last segment is kept.
    ///
    /// - Returns: the new base.
    @discardableResult
    public func drop(through revision: Int64) throws(ReplicationError) -> Int64 {
        while true {
            let victim = state.withLock { state -> Segment? in
                guard state.segments.count > 1, state.segments[1].first - 1 <= revision else { return nil }
                let victim = state.segments.removeFirst()
                state.base = state.segments[0].first - 1
                return victim
            }
            guard let victim else { return base }
            // A reader of the deleted segment keeps its file descriptor.
            guard unlink(victim.path) == 0 else { throw ReplicationError.failed("unlink", victim.path) }
        }
    }

    /// Creates a reader for all revisions after `revision`.
    ///
    /// - Throws: `ReplicationError` with `spool` if these revisions are not stored.
    public func reader(after revision: Int64) throws(ReplicationError) -> SpoolReader {
        try SpoolReader(self, after: revision)
    }

    /// Calls `body` after every append, on the thread of the writer.
    ///
    /// The returned number ends this with `stopListening`.
    func listen(_ body: @escaping @Sendable () -> Void) -> Int {
        state.withLock { state in
            state.nextListener += 1
            state.listeners[state.nextListener] = body
            return state.nextListener
        }
    }

    /// Stops the calls that `listen` started.
    func stopListening(_ number: Int) {
        state.withLock { _ = $0.listeners.removeValue(forKey: number) }
    }

    /// The segment that contains `revision`, and whether it is the last one.
    func segment(holding revision: Int64) -> (segment: Segment, isLast: Bool)? {
        state.withLock { state in
            guard revision > state.base, revision <= state.last,
                let index = state.segments.lastIndex(where: { $0.first <= revision })
            else { return nil }
            return (state.segments[index], index == state.segments.count - 1)
        }
    }
}

extension RevisionSpool {
    /// The last recorded keys whose values are small enough to be read again, as the source has them at their revisions.
    func recentKeys() throws(ReplicationError) -> [KeyValue] {
        guard last > base else { return [] }
        let reader = try reader(after: max(last - 32, base))
        var found: [KeyValue] = []
        while let changes = try reader.read() {
            // A later change of the same revision could delete the key again.
            guard let change = changes.events.last, change.kind == .put else { continue }
            if change.keyValue.value.count <= SourceHistory.largestValue { found.append(change.keyValue) }
        }
        return found
    }
}
