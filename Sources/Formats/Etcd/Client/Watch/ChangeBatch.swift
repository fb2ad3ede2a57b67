public import Model

/// All events of one or several revisions, in order, whether a watch or a snapshot delivered them.
///
/// Unlike a `WatchBatch`, it owns its bytes, so it can wait in a file.
public struct ChangeBatch: Sendable {
    /// The last revision in the batch.
    public private(set) var revision: Int64 = 0
    /// The header with the cluster and the revision that the member had reached.
    public private(set) var header: ResponseHeader
    public private(set) var eventCount: Int = 0
    /// When the changes were received, or found to be missing.
    public private(set) var time: Timestamp
    /// Revisions up to this one were caught up: they happened at an unknown time before `time`.
    public private(set) var caughtUpThrough: Int64
    /// The events, as in a `WatchResponse`.
    private var events: ProtobufWriter = ProtobufWriter()

    /// Creates a batch without events.
    package init(header: ResponseHeader, time: Timestamp, caughtUpThrough: Int64) {
        (self.header, self.time, self.caughtUpThrough) = (header, time, caughtUpThrough)
    }

    /// Copies the events of a watch.
    package init(_ batch: WatchBatch, time: Timestamp, caughtUpThrough: Int64) {
        self.init(header: batch.header, time: time, caughtUpThrough: caughtUpThrough)
        events = ProtobufWriter(capacity: batch.byteCount)
        batch.forEachEvent { add($0.kind, $0.keyValue) }
    }

    /// Reads what `encode(to:)` has written.
    package init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        self.init(header: ResponseHeader(), time: Timestamp(secondsSinceEpoch: 0), caughtUpThrough: 0)
        var reader: ProtobufReader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: header.clusterID = ClusterID(try reader.uint64(field))
            case 2: header.revision = try reader.int64(field)
            case 3: time = Timestamp(nanosecondsSinceEpoch: try reader.int64(field))
            case 4: caughtUpThrough = try reader.int64(field)
            default:
                let event: WatchEventView = try WatchEventView(decoding: try reader.bytes(field))
                add(event.kind, event.keyValue)
            }
        }
    }

    /// The size of the events in bytes.
    public var byteCount: Int { events.count }

    /// Calls `body` with every event in order; the view is valid only during the call.
    public func forEachEvent<Failure: Error>(_ body: (WatchEventView) throws(Failure) -> Void) throws(Failure) {
        let bytes: [UInt8] = events.bytes
        try bytes.span.withUnsafeBytes { (all) throws(Failure) in
            var reader: ProtobufReader = ProtobufReader(all)
            while let (event, _) = WatchSegment.nextEvent(&reader) { try body(event) }
        }
    }

    /// Writes the batch for a temporary file.
    package func encode(to writer: inout ProtobufWriter) {
        writer.uint64(1, header.clusterID.rawValue)
        writer.int64(2, header.revision)
        writer.int64(3, time.nanosecondsSinceEpoch)
        writer.int64(4, caughtUpThrough)
        writer.append(events)
    }

    mutating func add(_ kind: WatchEvent.Kind, _ pair: KeyValueView) {
        events.message(WatchMessage.eventField) { event in
            event.bool(1, kind == .delete)
            event.message(2) { content in
                content.bytes(1, pair.key)
                content.int64(2, pair.createRevision)
                content.int64(3, pair.modRevision)
                content.int64(4, pair.version)
                content.bytes(5, pair.value)
                content.int64(6, pair.lease)
            }
        }
        revision = pair.modRevision
        eventCount += 1
    }
}
