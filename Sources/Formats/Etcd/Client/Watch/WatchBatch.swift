/// Changes that a watch delivers together: all events of one or several revisions, in order.
///
/// The events of a revision are never split between two batches, so the state after each batch is a real state of the
/// keyspace. A batch can be kept, but not the views that it passes to a function.
public struct WatchBatch: Sendable {
    /// The revision up to which the watch has delivered all changes.
    public let revision: Int64
    /// The header with the member and its revision.
    public let header: ResponseHeader
    /// The number of events; 0 if the batch only reports that there was no change up to `revision`.
    public let eventCount: Int
    let segments: [WatchSegment]

    init(header: ResponseHeader, revision: Int64, segments: [WatchSegment]) {
        self.header = header
        self.revision = revision
        self.segments = segments
        eventCount = segments.reduce(0) { $0 + $1.count }
    }

    /// The size of the events in bytes.
    public var byteCount: Int { segments.reduce(0) { $0 + $1.bytes.count } }

    /// Calls `body` with every event in order.
    ///
    /// The view is valid only during the call. Copy it with `WatchEvent(_:)`.
    public func forEachEvent<Failure: Error>(_ body: (WatchEventView) throws(Failure) -> Void) throws(Failure) {
        for segment in segments { try segment.forEachEvent(body) }
    }

    public var events: [WatchEvent] {
        var events: [WatchEvent] = []
        events.reserveCapacity(eventCount)
        forEachEvent { events.append(WatchEvent($0)) }
        return events
    }
}
