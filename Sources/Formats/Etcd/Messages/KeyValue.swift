/// A key of etcd with its value and revisions (`mvccpb.KeyValue`).
public struct KeyValue: Sendable, Hashable {
    public var key: [UInt8]
    public var value: [UInt8]
    public var createRevision: Int64
    /// The revision of the key's last change.
    public var modRevision: Int64
    /// The number of writes since the key's creation.
    public var version: Int64
    /// The lease of the key; 0 for none.
    public var lease: Int64

    public init(
        key: [UInt8], value: [UInt8] = [], createRevision: Int64 = 0, modRevision: Int64 = 0, version: Int64 = 0,
        lease: Int64 = 0
    ) {
        self.key = key
        self.value = value
        self.createRevision = createRevision
        self.modRevision = modRevision
        self.version = version
        self.lease = lease
    }

    /// Copies the content of a view.
    public init(_ view: KeyValueView) {
        self.init(
            key: [UInt8](view.key), value: [UInt8](view.value), createRevision: view.createRevision,
            modRevision: view.modRevision, version: view.version, lease: view.lease)
    }

    /// Decodes a `mvccpb.KeyValue`, which gRPC messages and the database file contain.
    ///
    /// - Throws: `ProtobufError` if the bytes are not a valid message.
    public init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        self.init(try KeyValueView(decoding: bytes))
    }

    /// Calls `body` with a view of the pair.
    func withView(_ body: (KeyValueView) -> Void) {
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { value in
                var view: KeyValueView = KeyValueView()
                view.key = key
                view.value = value
                view.createRevision = createRevision
                view.modRevision = modRevision
                view.version = version
                view.lease = lease
                body(view)
            }
        }
    }

    /// The key as text for messages.
    ///
    /// Bytes that are not UTF-8 are replaced, so never write it back.
    public var keyText: String { String(decoding: key, as: UTF8.self) }

    /// The value as text for messages.
    ///
    /// Bytes that are not UTF-8 are replaced, so never write it back.
    public var valueText: String { String(decoding: value, as: UTF8.self) }
}

/// A key-value pair whose bytes stay in the message or file page from which they were read.
///
/// It copies nothing, so whole keyspaces can be read with little work. It is valid only during the call that receives
/// it. `KeyValue(view)` creates a permanent copy.
public struct KeyValueView {
    /// The bytes of the key.
    public var key = UnsafeRawBufferPointer(start: nil, count: 0)
    /// The bytes of the value.
    public var value = UnsafeRawBufferPointer(start: nil, count: 0)
    public var createRevision: Int64 = 0
    /// The revision of the key's last change.
    public var modRevision: Int64 = 0
    /// The number of writes since the key's creation.
    public var version: Int64 = 0
    /// The lease of the key; 0 for none.
    public var lease: Int64 = 0

    init() {}

    /// Writes the fields of a `mvccpb.KeyValue`.
    package func write(to writer: inout ProtobufWriter) {
        writer.bytes(1, key)
        writer.int64(2, createRevision)
        writer.int64(3, modRevision)
        writer.int64(4, version)
        writer.bytes(5, value)
        writer.int64(6, lease)
    }

    /// Finds the fields of an encoded `mvccpb.KeyValue`.
    ///
    /// - Throws: `ProtobufError` if the bytes are not a valid message.
    public init(decoding bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        while let field = try reader.next() {
            switch field.number {
            case 1: key = try reader.bytes(field)
            case 2: createRevision = try reader.revision(field)
            case 3: modRevision = try reader.revision(field)
            case 4: version = try reader.revision(field)
            case 5: value = try reader.bytes(field)
            case 6: lease = try reader.int64(field)
            default: try reader.skip(field)
            }
        }
    }
}
