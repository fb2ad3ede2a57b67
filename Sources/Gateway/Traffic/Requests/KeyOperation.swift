import Etcd
public import Model

/// One read, write or watch of keys in a request; it borrows the bytes of the request.
public struct KeyOperation {
    public let verb: TrafficVerb
    /// The key, or the first key of the range.
    public internal(set) var key: UnsafeRawBufferPointer = .nothing
    /// The key after the range; empty for one key, and one zero byte for all keys from `key` on.
    public internal(set) var end: UnsafeRawBufferPointer = .nothing
    /// The most keys that a read returns; 0 for all.
    public internal(set) var limit: Int64 = 0
    /// The revision that is read, or the first that is watched; 0 for the newest.
    public internal(set) var revision: Int64 = 0
    /// The size of the written value.
    public internal(set) var valueBytes: Int = 0
    /// Whether a read accepts the possibly older data of any member.
    public internal(set) var isSerializable: Bool = false
    /// Whether a read asks only for the number of keys.
    public internal(set) var isCountOnly: Bool = false
    /// Whether a read asks for keys without values.
    public internal(set) var isKeysOnly: Bool = false
    /// Whether a read sorts or filters by revision, so that etcd loads every value in spite of a limit.
    public internal(set) var isSortedOrFiltered: Bool = false
    /// Whether the operation runs only if a comparison of its transaction fails.
    public internal(set) var isInFailureBranch: Bool = false
    /// Whether this is the comparison of a range in a transaction, which reads the range.
    public internal(set) var isComparison: Bool = false

    public var isSingleKey: Bool { end.isEmpty }

    /// Whether the range has no upper bound.
    public var isOpenEnded: Bool { end.count == 1 && end[0] == 0 }

    /// Reads a request whose field 1 is the key; the field numbers are those of etcd's rpc.proto.
    init(_ verb: TrafficVerb, _ message: UnsafeRawBufferPointer) throws(ProtobufError) {
        self.verb = verb
        var reader = ProtobufReader(message)
        while let field = try reader.next() {
            switch (verb, field.number) {
            case (_, 1): key = try reader.bytes(field)
            case (.range, 2), (.deleteRange, 2), (.watch, 2): end = try reader.bytes(field)
            case (.put, 2): valueBytes = try reader.bytes(field).count
            case (.range, 3): limit = try reader.int64(field)
            case (.range, 4), (.watch, 3): revision = try reader.int64(field)
            case (.range, 7): isSerializable = try reader.bool(field)
            case (.range, 8): isKeysOnly = try reader.bool(field)
            case (.range, 9): isCountOnly = try reader.bool(field)
            case (.range, 5), (.range, 6), (.range, 10...13): if try reader.bool(field) { isSortedOrFiltered = true }
            default: try reader.skip(field)
            }
        }
    }

    /// Reads a comparison of a transaction.
    init(comparison message: UnsafeRawBufferPointer) throws(ProtobufError) {
        verb = .range
        isComparison = true
        var reader = ProtobufReader(message)
        while let field = try reader.next() {
            switch field.number {
            case 3: key = try reader.bytes(field)
            case 64: end = try reader.bytes(field)
            default: try reader.skip(field)
            }
        }
    }

    /// Whether any key of the operation can have the prefix.
    func touches(prefix: UnsafeRawBufferPointer) -> Bool {
        if key.begins(with: prefix) { return true }
        return !isSingleKey && key.order(against: prefix) < 0 && (isOpenEnded || end.order(against: prefix) > 0)
    }

    func lies(within prefix: UnsafeRawBufferPointer) -> Bool {
        guard key.begins(with: prefix) else { return false }
        guard !isSingleKey, let last = prefix.last else { return true }
        if end.begins(with: prefix) { return true }
        return end.count == prefix.count && Int(end[end.count - 1]) == Int(last) + 1
            && end.begins(with: UnsafeRawBufferPointer(rebasing: prefix.dropLast()))
    }

    /// Whether all keys are among those that keep Kubernetes alive: a delay of 2 s on the health key fails `/livez`.
    var keepsKubernetesAlive: Bool {
        if lies(within: Self.bytes("/registry/leases/")) || lies(within: Self.bytes("/registry/masterleases/")) {
            return true
        }
        return isSingleKey
            && (key.isEqual(to: Self.bytes("/registry/health")) || key.isEqual(to: Self.bytes("compact_rev_key")))
    }

    /// The first segments that all keys share, up to `depth`, with their last slash.
    ///
    /// A range that spans several prefixes of the depth gets a shorter one, so that its pages share one bucket.
    func sharedPrefix(depth: Int) -> UnsafeRawBufferPointer {
        var (shared, segments) = (UnsafeRawBufferPointer.nothing, 0)
        for index in key.indices.dropFirst() where key[index] == UInt8(ascii: "/") {
            let longer = UnsafeRawBufferPointer(rebasing: key[...index])
            guard isSingleKey || lies(within: longer) else { break }
            (shared, segments) = (longer, segments + 1)
            if segments == depth { break }
        }
        return shared
    }

    private static func bytes(_ text: StaticString) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
    }
}
