public import Model

/// A key or a directory of etcd's v2 store.
public struct EtcdV2Node: Sendable, Hashable {
    public var path: EtcdV2Path
    /// The value; nil for a directory and for a deleted node in a change.
    public var value: [UInt8]?
    public var isDirectory: Bool
    /// When the node expires, by the clock of the server; nil if it does not expire.
    public var expiration: Timestamp?
    /// The index of the store at the last change of the node.
    public var modifiedIndex: UInt64
    /// The children of a listed directory, without hidden nodes.
    public var children: [EtcdV2Node]

    public init(
        path: EtcdV2Path, value: [UInt8]? = nil, isDirectory: Bool = false, expiration: Timestamp? = nil,
        modifiedIndex: UInt64 = 0, children: [EtcdV2Node] = []
    ) {
        self.path = path
        self.value = value
        self.isDirectory = isDirectory
        self.expiration = expiration
        self.modifiedIndex = modifiedIndex
        self.children = children
    }

    /// Decodes a `node` or `prevNode`; nil if the document is not valid.
    init?(_ document: Value) {
        guard case .object = document else { return nil }
        // Only the root has no key.
        path = EtcdV2Path(document["key"]?.string ?? "")
        isDirectory = document["dir"]?.bool ?? false
        value = isDirectory ? nil : document["value"]?.string.map { [UInt8]($0.utf8) }
        guard let index = (document["modifiedIndex"] ?? .integer(0)).integer,
            (0...MemberNumbers.largestRevision).contains(index)
        else { return nil }
        modifiedIndex = UInt64(index)
        expiration = nil
        if let text = document["expiration"]?.string {
            guard let moment = Timestamp(text) else { return nil }
            expiration = moment
        }
        children = []
        for child in document["nodes"]?.array ?? [] {
            guard let node = EtcdV2Node(child) else { return nil }
            children.append(node)
        }
    }
}
