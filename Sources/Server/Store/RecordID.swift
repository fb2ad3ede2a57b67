public import Model

/// The identity of one record: its kind, namespace and name.
public struct RecordID: Sendable, Hashable, CustomStringConvertible {
    public let kind: Kind
    /// The namespace; empty for kinds without one.
    public let namespace: String
    /// The name, unique within kind and namespace.
    public let name: String
    /// IDs are keys on hot paths, so their texts are hashed once.
    let digest: Int

    public init(_ kind: Kind, namespace: String, name: String) {
        self.kind = kind
        self.namespace = kind.isNamespaced ? namespace : ""
        self.name = name
        var hasher: Hasher = Hasher()
        hasher.combine(kind.name)
        hasher.combine(self.namespace)
        hasher.combine(name)
        digest = hasher.finalize()
    }

    /// The identity of a typed record.
    public init(of record: some Resource) {
        self.init(type(of: record).kind, namespace: record.metadata.namespace, name: record.metadata.name)
    }

    /// Whether both identify the same record; the version of the kind is ignored.
    public static func == (left: RecordID, right: RecordID) -> Bool {
        left.digest == right.digest && left.name == right.name && left.namespace == right.namespace
            && left.kind.name == right.kind.name
            && left.kind.group == right.kind.group
    }

    /// The order of lists, in which SQLite compares bytes.
    func precedes(_ other: RecordID) -> Bool {
        namespace == other.namespace
            ? name.utf8.lexicographicallyPrecedes(other.name.utf8)
            : namespace.utf8.lexicographicallyPrecedes(other.namespace.utf8)
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(digest) }

    /// The kind with namespace and name, as in `EtcdCluster default/orders`.
    public var description: String {
        namespace.isEmpty ? "\(kind.name) \(name)" : "\(kind.name) \(namespace)/\(name)"
    }
}

extension Kind {
    /// The name of the kind in the store's tables; it leaves out the version, so that a record survives a new version.
    var tableName: String { group.isEmpty ? name : "\(group)/\(name)" }
}
