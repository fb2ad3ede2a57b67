import Crypto
public import Etcd
public import Model

/// Writes a segment of a change log: whole revisions in order, with the time they were received, and notes about
/// leases.
///
/// The bytes are a line with the name of the format, protobuf messages, and the SHA-256 of all bytes before it. See
/// docs/developers/stored-formats.md.
public struct LogSegmentWriter: Sendable {
    /// Marks a change that was read from etcd's history, and so has no true time.
    public struct CatchUp: Sendable {
        /// The earliest time at which it can have happened; nil if that is unknown.
        let notBefore: Timestamp?

        public init(notBefore: Timestamp?) { self.notBefore = notBefore }
    }

    static let formatName: String = "lodestone-log "
    static let magic: [UInt8] = Array("\(formatName)1\n".utf8)

    /// The space that a large batch leaves for notes and later changes, because growing would copy the segment.
    private static let spare: Int = 32 << 20

    /// The revision before the first one in the segment.
    public let after: Int64
    /// The last revision that was added.
    public private(set) var through: Int64
    public private(set) var eventCount = 0
    /// The number of notes about leases that were added.
    public private(set) var leaseCount = 0

    /// The member that sends the next events; 0 if it is unknown.
    package var member: MemberID = 0

    /// The member that the last revision with such a field has named.
    private var named: MemberID = 0
    private var writer: ProtobufWriter = ProtobufWriter(after: LogSegmentWriter.magic, capacity: 984)
    /// The revision that gets the next events, with the position of its message.
    private var open: (revision: Int64, position: Int, caughtUp: CatchUp?, member: MemberID)?

    /// Starts a segment of one incarnation of a cluster after a revision.
    public init(of cluster: ClusterIncarnation, clusterID: ClusterID, after: Int64) {
        self.init(of: cluster, clusterID: clusterID, after: after, stamp: nil, marks: MarkPrints())
    }

    /// Starts a segment that names its writer, and the marks that the storage has.
    init(of cluster: ClusterIncarnation, clusterID: ClusterID, after: Int64, stamp: WriterStamp?, marks: MarkPrints) {
        self.after = after
        through = after
        writer.message(1) { header in
            header.uint64(1, clusterID.rawValue)
            header.string(2, cluster.incarnation)
            header.int64(3, after)
            if let stamp { header.string(4, stamp.description) }
            header.bytes(5, marks.bytes)
        }
    }

    /// Whether the segment contains no revision.
    public var isEmpty: Bool { through == after }
    /// The current size in bytes.
    public var byteCount: Int { writer.count }

    /// Prepares for the events of a batch.
    mutating func begin(_ batch: ChangeBatch) {
        member = batch.header.memberID
        // Pages that stay unused cost nothing.
        if batch.byteCount > Self.spare / 8 { writer.reserve(batch.byteCount + Self.spare) }
    }

    /// Adds an event.
    ///
    /// The events of a revision must follow each other, and revisions must follow without a gap.
    ///
    /// - Throws: `ArchiveError` with the code `incomplete` if a revision is missing.
    public mutating func add(_ event: WatchEventView, at time: Timestamp, caughtUp: CatchUp? = nil) throws(ArchiveError)
    {
        let revision = event.keyValue.modRevision
        if open?.revision != revision {
            endRevision()
            guard revision == through + 1 else {
                throw ArchiveError(
                    .incomplete, "the change log", "the watch skipped revisions: \(revision) followed \(through)")
            }
            open = (revision, writer.beginMessage(2), caughtUp, member)
            writer.int64(1, revision)
            writer.int64(2, time.nanosecondsSinceEpoch / 1_000_000)
        }
        // A write contains the key, its revisions and its value. A deletion contains only the key.
        if event.kind == .put {
            writer.message(3) { event.keyValue.write(to: &$0) }
        } else {
            writer.message(4) { $0.bytes(1, event.keyValue.key) }
        }
        eventCount += 1
    }

    /// Adds the state of a lease at a revision.
    ///
    /// A time to live of nil means that the lease has ended.
    public mutating func note(lease id: Int64, timeToLive seconds: Int64?, at revision: Int64) {
        endRevision()
        leaseCount += 1
        writer.message(3) { note in
            note.int64(1, id)
            note.int64(2, revision)
            note.int64(3, seconds ?? 0)
            note.bool(4, seconds == nil)
        }
    }

    /// Adds a member list.
    mutating func note(_ list: LogSegment.MemberNote) {
        endRevision()
        writer.message(7) { note in
            note.int64(1, list.revision)
            for member in list.members { note.message(2) { member.write(to: &$0) } }
        }
    }

    /// Ends the segment, to which nothing can be added afterwards.
    ///
    /// No other change had happened up to `time`.
    public mutating func finished(at time: Timestamp) -> (name: LogSegmentName, bytes: [UInt8]) {
        endRevision()
        writer.message(4) { [through, eventCount] footer in
            footer.int64(1, through)
            footer.int64(2, Int64(eventCount))
            footer.int64(3, time.nanosecondsSinceEpoch / 1_000_000)
        }
        let digest: [UInt8] = SHA256.hash(writer.bytes)
        digest.withUnsafeBytes { writer.append(raw: $0) }
        return (LogSegmentName(after: after, through: through), writer.bytes)
    }

    /// Ends the last revision, which is then part of the segment.
    mutating func endRevision() {
        guard let open else { return }
        writer.bool(5, open.caughtUp != nil)
        if let earliest = open.caughtUp?.notBefore { writer.int64(6, earliest.nanosecondsSinceEpoch / 1_000_000) }
        if open.member != named { writer.uint64(7, open.member.rawValue) }
        writer.endMessage(at: open.position)
        (through, named) = (open.revision, open.member)
        self.open = nil
    }
}
