/// The events of one revision, which stay encoded, so that a million of them need little more memory than their bytes.
///
/// Each access to an element copies it; `forEachView` copies nothing. The events have no previous state.
public struct EventList: RandomAccessCollection, Sendable, Hashable, ExpressibleByArrayLiteral {
    /// The kind of an event, and the position of its `mvccpb.KeyValue`.
    private struct Place {
        let start: Int
        let count: UInt32
        let kind: WatchEvent.Kind
    }

    private let bytes: [UInt8]
    private let hasValues: Bool
    private var places: [Place] = []

    /// Creates an empty list that shares the bytes to which `add` refers; without `hasValues`, all values are empty.
    package init(in bytes: [UInt8], hasValues: Bool = true) {
        self.bytes = bytes
        self.hasValues = hasValues
    }

    /// Encodes some events.
    public init(_ events: [WatchEvent]) {
        var writer: ProtobufWriter = ProtobufWriter()
        var ranges: [Range<Int>] = []
        for event in events {
            let start: Int = writer.count
            event.keyValue.withView { $0.write(to: &writer) }
            ranges.append(start..<writer.count)
        }
        self.init(in: writer.bytes)
        for (event, range) in zip(events, ranges) { add(event.kind, at: range) }
    }

    public init(arrayLiteral events: WatchEvent...) { self.init(events) }

    public var startIndex: Int { 0 }
    public var endIndex: Int { places.count }

    public subscript(position: Int) -> WatchEvent { withView(at: position) { WatchEvent($0) } }

    /// Adds an event whose bytes `KeyValueView` has decoded without an error.
    package mutating func add(_ kind: WatchEvent.Kind, at range: Range<Int>) {
        places.append(Place(start: range.lowerBound, count: UInt32(range.count), kind: kind))
    }

    /// The writes, without the deletions.
    package var writes: EventList { selecting { places[$0].kind == .put } }

    /// The events at the positions that `keeps` accepts.
    package func selecting(_ keeps: (Int) -> Bool) -> EventList {
        var selected: EventList = EventList(in: bytes, hasValues: hasValues)
        for position in indices where keeps(position) { selected.places.append(places[position]) }
        return selected
    }

    /// Calls `body` with an event; the view is valid only during the call.
    package func withView<Result>(at position: Int, _ body: (WatchEventView) -> Result) -> Result {
        bytes.withUnsafeBytes { body(view(places[position], in: $0)) }
    }

    /// Calls `body` with every event in order; the view is valid only during the call.
    package func forEachView<Failure: Error>(_ body: (WatchEventView) throws(Failure) -> Void) throws(Failure) {
        try bytes.span.withUnsafeBytes { (all) throws(Failure) in
            for place in places { try body(view(place, in: all)) }
        }
    }

    /// Whether the key at one position comes before that at another one, in etcd's order.
    package func isKey(at position: Int, before other: Int) -> Bool {
        bytes.withUnsafeBytes {
            view(places[position], in: $0).keyValue.key.precedes(view(places[other], in: $0).keyValue.key)
        }
    }

    public static func == (left: EventList, right: EventList) -> Bool { left.elementsEqual(right) }

    public func hash(into hasher: inout Hasher) {
        for event in self { hasher.combine(event) }
    }

    private func view(_ place: Place, in all: UnsafeRawBufferPointer) -> WatchEventView {
        let encoded: Slice<UnsafeRawBufferPointer> = all[place.start..<(place.start + Int(place.count))]
        guard var pair = try? KeyValueView(decoding: UnsafeRawBufferPointer(rebasing: encoded)) else {
            preconditionFailure("An event is decoded before it is added.")
        }
        if !hasValues { pair.value = UnsafeRawBufferPointer(start: nil, count: 0) }
        return WatchEventView(kind: place.kind, keyValue: pair)
    }
}
