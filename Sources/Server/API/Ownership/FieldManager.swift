/// An owner of fields: a client, and the way in which it wrote them.
///
/// Fields that a client applies and fields that it writes in other ways are owned separately, as in Kubernetes.
package struct FieldManager: Hashable, Sendable, Comparable {
    /// The two ways of writing.
    package enum Operation: String, Sendable {
        /// Server-side apply: the manager gives up fields that it no longer applies.
        case apply = "Apply"
        /// Any other write: the manager owns the fields that it changed.
        case update = "Update"
    }

    /// The name that the client sent, or the name of its program.
    package let name: String
    /// The way of writing.
    package let operation: Operation
    /// The subresource that was written, such as `status`; empty for the record itself.
    package let subresource: String

    package init(_ name: String, _ operation: Operation, subresource: String = "") {
        self.name = name
        self.operation = operation
        self.subresource = subresource
    }

    /// The owner of all fields from before the first apply, if no owners were stored.
    static let beforeFirstApply = FieldManager("before-first-apply", .update)

    /// The common owner for the oldest entries of a record with too many managers.
    static let ancientChanges = FieldManager("ancient-changes", .update)

    package static func < (left: FieldManager, right: FieldManager) -> Bool {
        (left.operation.rawValue, left.name, left.subresource)
            < (right.operation.rawValue, right.name, right.subresource)
    }
}
