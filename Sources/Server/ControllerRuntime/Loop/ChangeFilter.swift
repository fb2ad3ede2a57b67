public import Model
internal import Store

/// Decides which changes of a record need a pass.
public struct ChangeFilter: Sendable {
    private let isWanted: @Sendable (_ old: Value, _ new: Value) -> Bool

    /// Creates a filter that compares the documents before and after a change.
    public init(_ isWanted: @escaping @Sendable (_ old: Value, _ new: Value) -> Bool) {
        self.isWanted = isWanted
    }

    func accepts(_ new: Record, from old: Record) -> Bool {
        isWanted(old.document, new.document)
    }

    public static let any = ChangeFilter { _, _ in true }

    /// All changes except those of the status and of the store's own fields: what clients change, and finalizers.
    ///
    /// A loop that reacts to its own status writes would never stop.
    public static let exceptStatus = ChangeFilter { old, new in
        declared(old) != declared(new)
    }

    public static let status = ChangeFilter { old, new in old["status"] != new["status"] }

    /// Changes of the generation, that is, of the spec.
    public static let generation = ChangeFilter { old, new in
        old[path: "metadata", "generation"] != new[path: "metadata", "generation"]
    }

    /// Requests to delete the record.
    public static let deletion = ChangeFilter { old, new in
        old[path: "metadata", "deletionTimestamp"] != new[path: "metadata", "deletionTimestamp"]
    }

    /// Changes that either filter accepts.
    public static func || (left: ChangeFilter, right: ChangeFilter) -> ChangeFilter {
        ChangeFilter { left.isWanted($0, $1) || right.isWanted($0, $1) }
    }

    /// Changes that both filters accept.
    public static func && (left: ChangeFilter, right: ChangeFilter) -> ChangeFilter {
        ChangeFilter { left.isWanted($0, $1) && right.isWanted($0, $1) }
    }

    public static prefix func ! (filter: ChangeFilter) -> ChangeFilter {
        ChangeFilter { !filter.isWanted($0, $1) }
    }

    private static func declared(_ document: Value) -> Value {
        var document = document
        document["status"] = nil
        guard var metadata = document["metadata"] else { return document }
        for bookkeeping in ["resourceVersion", "managedFields"] { metadata[bookkeeping] = nil }
        document["metadata"] = metadata
        return document
    }
}
