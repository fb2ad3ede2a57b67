public struct WatchEvent: Sendable, Hashable {
    public enum Kind: Sendable, Hashable {
        case put
        case delete
    }

    public var kind: Kind
    /// The key after the change.
    ///
    /// A deleted key has only its name and `modRevision`, the revision of the deletion.
    public var keyValue: KeyValue
    /// The previous state, if the watch asked for it, the key existed and the previous revision is not compacted.
    public var previous: KeyValue?

    public init(kind: Kind, keyValue: KeyValue, previous: KeyValue? = nil) {
        self.kind = kind
        self.keyValue = keyValue
        self.previous = previous
    }

    /// The message of the record that etcd stores for this event.
    var storedMessage: [UInt8] {
        var message: ProtobufWriter = ProtobufWriter(capacity: keyValue.key.count + keyValue.value.count + 48)
        keyValue.withView { WatchEventView(kind: kind, keyValue: $0).writeStored(to: &message) }
        return message.bytes
    }

    /// Copies the content of a view.
    public init(_ view: WatchEventView) {
        self.init(
            kind: view.kind, keyValue: KeyValue(view.keyValue), previous: view.previous.map { KeyValue($0) })
    }
}

/// A change of one key whose bytes stay in the message.
///
/// It is valid only during the call that receives it.
public struct WatchEventView {
    public let kind: WatchEvent.Kind
    /// The key after the change.
    ///
    /// A deleted key has only its name and `modRevision`, the revision of the deletion.
    public let keyValue: KeyValueView
    /// The previous state, if the watch asked for it, the key existed and the previous revision is not compacted.
    public let previous: KeyValueView?

    init(kind: WatchEvent.Kind, keyValue: KeyValueView) {
        self.kind = kind
        self.keyValue = keyValue
        previous = nil
    }

    /// Writes the message of the record that etcd stores for this event; a deletion has only its key.
    package func writeStored(to message: inout ProtobufWriter) {
        if kind == .put { keyValue.write(to: &message) } else { message.bytes(1, keyValue.key) }
    }

    init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var kind = WatchEvent.Kind.put
        var keyValue = KeyValueView()
        var previous: KeyValueView?
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: kind = try reader.uint64(field) == 1 ? .delete : .put
            case 2: keyValue = try KeyValueView(decoding: try reader.bytes(field))
            case 3: previous = try KeyValueView(decoding: try reader.bytes(field))
            default: try reader.skip(field)
            }
        }
        self.kind = kind
        self.keyValue = keyValue
        self.previous = previous
    }
}
