/// Fields that another manager owns and that an apply would change.
package struct FieldConflict: Equatable, Sendable {
    /// The owner of the fields.
    package let manager: FieldManager
    /// The API version that the owner used.
    package let apiVersion: String
    package var fields: FieldSet

    /// The owner, in the words of Kubernetes' conflict messages.
    package var owner: String {
        var text = "\"\(manager.name)\""
        if !manager.subresource.isEmpty {
            text += " with subresource \"\(manager.subresource)\""
        }
        return manager.operation == .update ? text + " using \(apiVersion)" : text
    }

    /// The paths of the fields, as Kubernetes writes them.
    package var paths: [String] { fields.paths.map { $0.map(\.description).joined() } }

    /// The conflict as causes of an API error.
    var causes: [(reason: String, message: String, field: String)] {
        paths.map { ("FieldManagerConflict", "conflict with \(owner)", $0) }
    }
}

/// The conflicts that stopped an apply without force.
package struct FieldConflicts: Error, Equatable, Sendable {
    /// The conflicts, by owner.
    package let conflicts: [FieldConflict]
}
