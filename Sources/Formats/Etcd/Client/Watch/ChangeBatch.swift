public import Model
import Transport

/// All events of one or several revisions, in order, whether a watch or a snapshot delivered them.
///
/// The events are in pieces of limited size, so that a large revision needs no second copy to wait in a file or to get
/// another form.
public struct ChangeBatch: Sendable {
    /// The last revision in the batch.
    public private(set) var revision: Int64 = 0
    /// The header with the cluster and the revision that the member had reached.
    public private(set) var header: ResponseHeader
    public private(set) var eventCount: Int = 0
    /// The size of the events in bytes.
    public private(set) var byteCount: Int = 0
    /// When the changes were received, or found to be missing.
    public private(set) var time: Timestamp
    /// Revisions up to this one were caught up: they happened at an unknown time before `time`.
    public private(set) var caughtUpThrough: Int64
    private var pieces: [WatchSegment] = []
    /// The events after the pieces, as in a `WatchResponse`.
    private var open: ProtobufWriter = ProtobufWriter()

    /// Creates a batch without events.
    package init(header: ResponseHeader, time: Timestamp, caughtUpThrough: Int64) {
        (self.header, self.time, self.caughtUpThrough) = (header, time, caughtUpThrough)
    }

    /// Takes the events of a watch, without a copy.
    package init(_ batch: WatchBatch, time: Timestamp, caughtUpThrough: Int64) {
        self.init(header: batch.header, time: time, caughtUpThrough: caughtUpThrough)
        pieces = batch.segments
        revision = batch.revision
        eventCount = batch.eventCount
        byteCount = batch.byteCount
    }

    /// Marks the revisions up to one as caught up.
    package mutating func markCaughtUp(through revision: Int64) { caughtUpThrough = revision }

    /// Calls `body` with every event in order; the view is valid only during the call.
    public func forEachEvent<Failure: Error>(_ body: (WatchEventView) throws(Failure) -> Void) throws(Failure) {
        var copy: ChangeBatch = self
        try copy.drain(body)
    }

    /// Does the same, and releases each piece after its events; only the figures of the batch remain.
    package mutating func drain<Failure: Error>(_ body: (WatchEventView) throws(Failure) -> Void) throws(Failure) {
        while !pieces.isEmpty { try pieces.removeFirst().forEachEvent(body) }
        let bytes: [UInt8] = exchange(&open, with: ProtobufWriter()).bytes
        try bytes.span.withUnsafeBytes { (all) throws(Failure) in
            var reader: ProtobufReader = ProtobufReader(all)
            while let (event, _) = WatchSegment.nextEvent(&reader) { try body(event) }
        }
    }

    mutating func add(_ kind: WatchEvent.Kind, _ pair: KeyValueView) {
        let start: Int = open.count
        open.message(WatchMessage.eventField) { event in
            event.bool(1, kind == .delete)
            event.message(2) { pair.write(to: &$0) }
        }
        revision = pair.modRevision
        eventCount += 1
        byteCount += open.count - start
        guard open.count >= WatchMessageReader.partSize else { return }
        let message: GRPCMessage = open.bytes.withUnsafeBytes { GRPCMessage(copying: $0) }
        // Events that cannot become a piece stay where they are.
        guard let piece = try? WatchMessage(message).events else { return }
        pieces.append(piece)
        open.removeAll()
    }
}

// A temporary file has blocks of fields: the figures of a batch (1), and then the pieces of its events (2).
extension ChangeBatch {
    /// Writes the batch, and calls `flush` after each piece, which may end the block and empty the writer.
    package func encode<Failure: Error>(
        to writer: inout ProtobufWriter, flush: (inout ProtobufWriter) throws(Failure) -> Void
    ) throws(Failure) {
        writer.message(1) { figures in
            figures.uint64(1, header.clusterID.rawValue)
            figures.int64(2, header.revision)
            figures.int64(3, time.nanosecondsSinceEpoch)
            figures.int64(4, caughtUpThrough)
            figures.uint64(5, header.memberID.rawValue)
        }
        for piece in pieces {
            piece.message.withBytes { writer.bytes(2, UnsafeRawBufferPointer(rebasing: $0[piece.bytes])) }
            try flush(&writer)
        }
        writer.bytes(2, open.bytes)
    }

    /// Reads a block, which may continue the last of the batches.
    package static func decode(_ block: UnsafeRawBufferPointer, into batches: inout [ChangeBatch]) throws(ProtobufError)
    {
        var reader: ProtobufReader = ProtobufReader(block)
        while let field = try reader.next() {
            let bytes: UnsafeRawBufferPointer = try reader.bytes(field)
            if field.number == 1 {
                batches.append(try ChangeBatch(figures: bytes))
            } else if let last = batches.indices.last, let piece = try WatchMessage(GRPCMessage(copying: bytes)).events
            {
                batches[last].pieces.append(piece)
                batches[last].revision = piece.lastRevision
                batches[last].eventCount += piece.count
                batches[last].byteCount += piece.bytes.count
            }
        }
    }

    private init(figures: UnsafeRawBufferPointer) throws(ProtobufError) {
        self.init(header: ResponseHeader(), time: Timestamp(secondsSinceEpoch: 0), caughtUpThrough: 0)
        var reader: ProtobufReader = ProtobufReader(figures)
        while let field = try reader.next() {
            switch field.number {
            case 1: header.clusterID = ClusterID(try reader.uint64(field))
            case 2: header.revision = try reader.int64(field)
            case 3: time = Timestamp(nanosecondsSinceEpoch: try reader.int64(field))
            case 4: caughtUpThrough = try reader.int64(field)
            case 5: header.memberID = MemberID(try reader.uint64(field))
            default: try reader.skip(field)
            }
        }
    }
}
