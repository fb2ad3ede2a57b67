/// A request for the keys of a range.
///
/// The type prevents two performance problems that the documentation of etcd does not mention. First, if a limit is
/// combined with a sort order or a revision filter, the server still loads every value of the range. Therefore a limit
/// is possible only in key order, and "by key, ascending" is sent without a sort order. Second, a request needs time
/// for every key up to the end of its range, regardless of its limit. Use `KeyspaceReader` for large ranges.
public struct RangeRequest: Sendable, Hashable {
    /// The selected keys of the range and their order.
    public enum Selection: Sendable, Hashable {
        /// All keys in key order.
        case everything
        /// The first keys in key order, up to this number.
        case first(Int)
        /// All keys in another order. The server loads and sorts the whole range, so use it only for small ranges.
        case sorted(by: SortTarget, descending: Bool)
        /// The keys that were changed or created within revisions. The server loads the whole range, so use it only for
        /// small ranges.
        case changed(RevisionFilter)
    }

    public enum SortTarget: Int, Sendable, Hashable {
        case key = 0
        /// The number of writes since its creation.
        case version = 1
        case createRevision = 2
        /// The revision of its last change.
        case modRevision = 3
        case value = 4
    }

    /// Inclusive limits for the revisions of a key; nil for no limit.
    public struct RevisionFilter: Sendable, Hashable {
        /// The lowest revision of the last change.
        public var minimumModRevision: Int64?
        /// The highest revision of the last change.
        public var maximumModRevision: Int64?
        /// The lowest revision of the creation.
        public var minimumCreateRevision: Int64?
        /// The highest revision of the creation.
        public var maximumCreateRevision: Int64?

        public init(
            minimumModRevision: Int64? = nil, maximumModRevision: Int64? = nil, minimumCreateRevision: Int64? = nil,
            maximumCreateRevision: Int64? = nil
        ) {
            self.minimumModRevision = minimumModRevision
            self.maximumModRevision = maximumModRevision
            self.minimumCreateRevision = minimumCreateRevision
            self.maximumCreateRevision = maximumCreateRevision
        }
    }

    /// The content to return for each key.
    public enum Content: Sendable, Hashable {
        case keyValues
        /// Keys without values. Before etcd 3.7 the server still reads the values.
        case keysOnly
        /// Only the number of keys.
        case countOnly
    }

    public var range: KeyRange
    /// The selected keys and their order.
    public var selection: Selection
    /// The content to return for each key.
    public var content: Content
    /// The revision to read; 0 for the latest.
    public var revision: Int64
    /// Whether the member answers from its local data without contacting the leader.
    ///
    /// At a fixed revision both ways give the same result. Only a serializable read also works on a learner and on a
    /// member without a leader.
    public var isSerializable: Bool

    public init(
        _ range: KeyRange, selection: Selection = .everything, content: Content = .keyValues, revision: Int64 = 0,
        isSerializable: Bool = false
    ) {
        self.range = range
        self.selection = selection
        self.content = content
        self.revision = revision
        self.isSerializable = isSerializable
    }
}

extension RangeRequest: EncodableMessage {
    func encode(to writer: inout ProtobufWriter) {
        writer.bytes(1, range.start)
        writer.bytes(2, range.encodedEnd)
        if case .first(let limit) = selection { writer.int64(3, Int64(max(limit, 1))) }
        writer.int64(4, revision)
        if case .sorted(let target, let descending) = selection, target != .key || descending {
            writer.uint64(5, descending ? 2 : 1)
            writer.uint64(6, UInt64(target.rawValue))
        }
        writer.bool(7, isSerializable)
        writer.bool(8, content == .keysOnly)
        writer.bool(9, content == .countOnly)
        if case .changed(let filter) = selection {
            writer.int64(10, filter.minimumModRevision ?? 0)
            writer.int64(11, filter.maximumModRevision ?? 0)
            writer.int64(12, filter.minimumCreateRevision ?? 0)
            writer.int64(13, filter.maximumCreateRevision ?? 0)
        }
    }
}
