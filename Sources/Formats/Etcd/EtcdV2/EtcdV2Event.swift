import Model

/// A change in etcd's v2 store.
public struct EtcdV2Event: Sendable, Hashable {
    public enum Action: String, Sendable, Hashable {
        /// The node was written, whether it existed or not.
        case set
        /// The node was created; it did not exist before.
        case create
        /// An existing node was written, or its time to live was changed.
        case update
        /// The node was written because it had the expected value or index.
        case compareAndSwap
        case delete
        /// The node was deleted because it had the expected value or index.
        case compareAndDelete
        /// The node was deleted because its time to live ended.
        case expire
    }

    public var action: Action
    /// The node after the change.
    public var node: EtcdV2Node
    /// The node before the change; nil if it did not exist.
    public var previous: EtcdV2Node?

    public init(_ action: Action, _ node: EtcdV2Node, previous: EtcdV2Node? = nil) {
        self.action = action
        self.node = node
        self.previous = previous
    }

    /// The index of the store after this change.
    ///
    /// Every change increases it.
    public var index: UInt64 { node.modifiedIndex }

    /// Whether the change deleted the node.
    public var isRemoval: Bool { [.delete, .compareAndDelete, .expire].contains(action) }

    /// Whether the node is a directory, so that the change applies to all of its content.
    public var isOfDirectory: Bool { node.isDirectory || (isRemoval && previous?.isDirectory == true) }

    /// The approximate memory use in bytes.
    package var byteCount: Int {
        300 + 2 * node.path.bytes.count + (node.value?.count ?? 0) + (previous?.value?.count ?? 0)
    }

    /// Decodes a change; nil if the document is not valid.
    init?(_ document: Value) {
        guard let action = document["action"]?.string.flatMap(Action.init), let content = document["node"],
            let node = EtcdV2Node(content)
        else { return nil }
        self.init(action, node, previous: document["prevNode"].flatMap(EtcdV2Node.init))
    }
}
