/// A write for a custom resource, which passes the same checks as a request of an operator of its namespace.
package struct MirroredWrite: Sendable, Equatable {
    package enum Change: Sendable, Equatable {
        /// A server-side apply. The record must have the resource version of the document; without one, it must be new.
        case apply(Value)
        /// Deletes the record with this uid.
        case delete(uid: String)
    }

    package let kind: Kind
    package let namespace: String
    package let name: String
    package let change: Change

    package init(_ change: Change, of kind: Kind, named name: String, in namespace: String) {
        (self.kind, self.namespace, self.name, self.change) = (kind, namespace, name, change)
    }
}
