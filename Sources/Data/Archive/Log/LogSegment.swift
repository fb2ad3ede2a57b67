import Crypto
public import Etcd
public import Model

/// A verified segment of a change log.
public struct LogSegment: Sendable, Equatable {
    /// A revision and the time when the controller received it.
    public struct Entry: Sendable, Equatable {
        public var change: RevisionChange
        /// When the controller received it.
        public var time: Timestamp
        /// Whether it was read from etcd's history, so that it happened at an unknown time before `time`.
        public var isCaughtUp: Bool = false
        /// The earliest time at which a caught-up change can have happened; nil if the recorder did not know it.
        public var notBefore: Timestamp?
        /// The member that has sent it; nil if the recorder has not noted that.
        public var member: MemberID?
    }

    /// The state of a lease at a revision.
    public struct LeaseNote: Sendable, Equatable {
        public var id: Int64
        /// The revision of the cluster at that time.
        public var revision: Int64
        /// Its time to live in seconds; nil if the lease had ended.
        public var timeToLive: Int64?

        /// Marks the start of a recorder, which does not know earlier changes: leases without a later note have ended.
        static func census(at revision: Int64) -> LeaseNote { LeaseNote(id: 0, revision: revision, timeToLive: nil) }
        /// Whether the note is such a marker.
        ///
        /// etcd has no lease with this ID.
        var isCensus: Bool { id == 0 }
    }

    /// The members that the cluster reported at a revision.
    package struct MemberNote: Sendable, Equatable {
        package var revision: Int64 = 0
        package var members: [EtcdMember] = []
    }

    /// A segment as it was recorded.
    struct Part: Sendable, Equatable {
        let name: LogSegmentName
        /// The indices of its notes about leases.
        let leases: Range<Int>
    }

    /// Which events of a segment are kept; most readers of the past need few of them.
    package struct Selection: Sendable {
        let keepsValues: Bool
        let keeps: @Sendable (UnsafeRawBufferPointer) -> Bool

        /// All events with their values.
        static let all: Selection = Selection { _ in true }
        /// No event, but the revisions with their times.
        package static let times: Selection = Selection { _ in false }

        /// Selects the events of the keys that `keeps` accepts.
        package init(keepsValues: Bool = true, _ keeps: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool) {
            (self.keepsValues, self.keeps) = (keepsValues, keeps)
        }
    }

    /// The size of the plain segment in bytes.
    package let byteCount: Int
    /// The revisions in the segment.
    public private(set) var name = LogSegmentName(after: 0, through: 0)
    public private(set) var clusterID: ClusterID = 0
    /// The token of the cluster's incarnation.
    public private(set) var incarnation = ""
    /// The record that has stored it; nil for a Local cluster, and in segments of earlier releases.
    package private(set) var stamp: WriterStamp?
    /// The marks that its storage had; of a merged segment, those of the last part that names any.
    private(set) var marks: MarkPrints = MarkPrints()
    /// The revisions, in order and without a gap.
    public private(set) var entries: [Entry] = []
    /// The notes about leases, in the order in which they were made.
    public private(set) var leases: [LeaseNote] = []
    /// The member lists, in the order in which they were read.
    package private(set) var memberNotes: [MemberNote] = []
    /// The time up to which no later change had happened.
    public private(set) var time = Timestamp(secondsSinceEpoch: 0)
    /// The parts of a merged segment, in order; any other segment is its only part.
    private(set) var parts: [Part] = []
    /// The number of events that the footer states.
    private(set) var eventCount: Int64 = 0

    /// Reads a segment and checks that it contains the expected revisions.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction` if the bytes are not this segment, complete and
    ///   unchanged.
    public init(bytes: [UInt8], as wanted: LogSegmentName) throws(ArchiveError) {
        try self.init(bytes: bytes, as: wanted, selecting: .all, isProven: false)
    }

    /// Reads some events of a segment; `isProven` says that another checksum has confirmed the bytes.
    init(bytes: [UInt8], as wanted: LogSegmentName, selecting selection: Selection, isProven: Bool) throws(ArchiveError)
    {
        byteCount = bytes.count
        let subject = "segment \(wanted) of the change log"
        func fault(_ detail: String) -> ArchiveError { ArchiveError(.contradiction, subject, detail) }
        let end = bytes.count - SHA256.byteCount
        guard end >= LogSegmentWriter.magic.count, bytes.starts(with: LogSegmentWriter.formatName.utf8) else {
            throw fault("it does not start with the header of a segment")
        }
        guard isProven || Self.digest(of: bytes[..<end]).elementsEqual(bytes[end...]) else {
            throw fault("its bytes do not match the SHA-256 at its end")
        }
        guard bytes.starts(with: LogSegmentWriter.magic) else {
            throw ArchiveError(.laterFormat, subject, "its format needs a newer version of Lodestone")
        }
        let hasEmptyRevision: Bool
        do {
            hasEmptyRevision = try bytes.span.withUnsafeBytes { all in
                try read(
                    UnsafeRawBufferPointer(rebasing: all[LogSegmentWriter.magic.count..<end]), of: bytes, selection)
            }
        } catch let error as ProtobufError {
            throw fault("it is not a valid protobuf message (\(error))")
        } catch {
            throw fault("\(error)")
        }
        guard name == wanted else { throw fault("its content belongs to segment \(name)") }
        let revisions = entries.map { $0.change.revision }
        let expected = (0..<max(0, wanted.through - wanted.after)).map { wanted.after + 1 + $0 }
        guard revisions == expected else {
            throw fault("its revisions do not match its name")
        }
        guard !hasEmptyRevision else {
            throw fault("it contains a revision without changes")
        }
    }

    /// The first revision that another segment has too, but with other changes; nil if there is none.
    func firstDifference(from other: LogSegment) -> Int64? {
        let start: Int64 = max(name.after, other.name.after)
        let pairs: Zip2Sequence<ArraySlice<Entry>, ArraySlice<Entry>> = zip(
            entries.dropFirst(Int(start - name.after)), other.entries.dropFirst(Int(start - other.name.after)))
        return pairs.first { $0.change != $1.change }?.0.change.revision
    }

    private static func digest(of bytes: ArraySlice<UInt8>) -> [UInt8] {
        var digest: SHA256 = SHA256()
        bytes.withUnsafeBytes { digest.update($0) }
        return digest.finalize()
    }

    /// Reads the messages of a plain segment, and returns whether a revision has no changes.
    private mutating func read(
        _ bytes: UnsafeRawBufferPointer, of plain: [UInt8], _ selection: Selection
    ) throws(ProtobufError) -> Bool {
        var hasEmptyRevision = false
        var after: Int64 = 0
        var through: Int64 = 0
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1, MergedSegment.partHeader:
                // A merged segment has the stamp only in the headers of its parts.
                let isOwn: Bool = field.number == 1
                var header = ProtobufReader(try reader.bytes(field))
                while let field = try header.next() {
                    switch field.number {
                    case 1 where isOwn: clusterID = ClusterID(try header.uint64(field))
                    case 2 where isOwn: incarnation = try header.string(field)
                    case 3 where isOwn: after = try header.int64(field)
                    case 4: stamp = WriterStamp(text: try header.string(field))
                    case 5: marks = MarkPrints(bytes: try header.array(field))
                    default: try header.skip(field)
                    }
                }
            case 2:
                let message: UnsafeRawBufferPointer = try reader.bytes(field)
                let start: Int = LogSegmentWriter.magic.count + reader.offset - message.count
                var (entry, isEmpty) = try Self.entry(message, at: start, of: plain, selection)
                entry.member = entry.member ?? entries.last?.member
                entries.append(entry)
                if isEmpty { hasEmptyRevision = true }
            case 3: leases.append(try Self.lease(try reader.bytes(field)))
            case 7: memberNotes.append(try Self.memberNote(try reader.bytes(field)))
            case 4, MergedSegment.partFooter:
                var footer = ProtobufReader(try reader.bytes(field))
                while let field = try footer.next() {
                    switch field.number {
                    case 1: through = try footer.int64(field)
                    case 2: eventCount = try footer.int64(field)
                    case 3: time = Self.moment(try footer.int64(field))
                    default: try footer.skip(field)
                    }
                }
                guard field.number == MergedSegment.partFooter || parts.isEmpty else { continue }
                parts.append(
                    Part(
                        name: LogSegmentName(after: parts.last?.name.through ?? after, through: through),
                        leases: (parts.last?.leases.upperBound ?? 0)..<leases.count))
            default: try reader.skip(field)
            }
        }
        name = LogSegmentName(after: after, through: through)
        return hasEmptyRevision
    }

    private static func entry(
        _ bytes: UnsafeRawBufferPointer, at start: Int, of plain: [UInt8], _ selection: Selection
    ) throws(ProtobufError) -> (entry: Entry, isEmpty: Bool) {
        var isEmpty = true
        var events: EventList = EventList(in: plain, hasValues: selection.keepsValues)
        var entry = Entry(
            change: RevisionChange(revision: 0, list: EventList(in: [])), time: Timestamp(secondsSinceEpoch: 0))
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: entry.change.revision = try reader.int64(field)
            case 2: entry.time = moment(try reader.int64(field))
            case 5: entry.isCaughtUp = try reader.bool(field)
            case 6: entry.notBefore = moment(try reader.int64(field))
            case 7: entry.member = MemberID(try reader.uint64(field))
            case 3, 4:
                let pair: UnsafeRawBufferPointer = try reader.bytes(field)
                isEmpty = false
                guard selection.keeps(try KeyValueView(decoding: pair).key) else { continue }
                let end: Int = start + reader.offset
                events.add(field.number == 3 ? .put : .delete, at: (end - pair.count)..<end)
            default: try reader.skip(field)
            }
        }
        // An entry without events does not keep the bytes of the segment.
        if !events.isEmpty { entry.change.events = events }
        return (entry, isEmpty)
    }

    private static func lease(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> LeaseNote {
        var (id, revision, seconds, hasEnded): (Int64, Int64, Int64, Bool) = (0, 0, 0, false)
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: id = try reader.int64(field)
            case 2: revision = try reader.int64(field)
            case 3: seconds = try reader.int64(field)
            case 4: hasEnded = try reader.bool(field)
            default: try reader.skip(field)
            }
        }
        return LeaseNote(id: id, revision: revision, timeToLive: hasEnded ? nil : seconds)
    }

    private static func memberNote(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) -> MemberNote {
        var note: MemberNote = MemberNote()
        var reader: ProtobufReader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: note.revision = try reader.int64(field)
            case 2: note.members.append(try EtcdMember(message: try reader.bytes(field)))
            default: try reader.skip(field)
            }
        }
        return note
    }

    private static func moment(_ milliseconds: Int64) -> Timestamp {
        Timestamp(nanosecondsSinceEpoch: milliseconds &* 1_000_000)
    }
}

extension LogSegment {
    /// The time up to which no later change had happened; nil if the segment may end in the middle of a catch-up.
    package var completeTime: Timestamp? {
        guard let last = entries.last, last.isCaughtUp, time <= last.time else { return time }
        return nil
    }

    /// Checks that the segment belongs to an incarnation of a cluster.
    func require(_ cluster: ClusterIncarnation) throws(ArchiveError) {
        guard incarnation == cluster.incarnation else {
            throw ArchiveError(
                .contradiction, "segment \(name) of the change log",
                "it belongs to incarnation \(incarnation), not to \(cluster)")
        }
    }
}
