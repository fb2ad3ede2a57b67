package import Model

/// The rules for field ownership of a kind's records, as in Kubernetes' server-side apply.
///
/// The rules are pure functions from documents to documents.
///
/// Fields that the controller writes (status, finalizers) have no owner and never conflict. Defaults belong to the
/// client that created the record, unless an apply created it.
package struct Ownership: Sendable {
    private static let path = "managedFields"
    /// The largest accepted number of owners in a written record; a longer list is ignored.
    private static let claimLimit = 1_000

    let shape: FieldShape
    let apiVersion: String
    let subresource: String
    let now: Timestamp

    /// Creates the rules for a record of this shape.
    ///
    /// - Parameters:
    ///   - shape: The shape of the fields that can be owned.
    ///   - apiVersion: The API version of the kind.
    ///   - subresource: The subresource that is written; empty for the record itself.
    ///   - now: The current time.
    package init(shape: FieldShape, apiVersion: String, subresource: String = "", now: Timestamp) {
        self.shape = shape
        self.apiVersion = apiVersion
        self.subresource = subresource
        self.now = now
    }

    /// Returns the document of a write other than an apply, with its new field owners.
    ///
    /// - Parameters:
    ///   - new: The written document, complete and validated.
    ///   - old: The existing record; nil for a new one.
    ///   - manager: The field manager.
    /// - Returns: `new` with its owners. A record without stored owners gets none until the first apply.
    package func updated(_ new: Value, from old: Value?, by manager: String) -> Value {
        let given = new[path: "metadata", Self.path]
        let known = Self.owners(of: old)
        var managed: ManagedFields
        if !subresource.isEmpty || old == nil {
            managed = known
        } else if given == [[:]] {
            // With one empty entry, a client removes all owners.
            managed = ManagedFields()
        } else {
            // Clients that do not use field ownership send no owners; other clients may change them.
            managed = known
            if (given?.array?.count ?? 0) <= Self.claimLimit, let claimed = ManagedFields(given), !claimed.isEmpty {
                var applied: AppliedFields = AppliedFields(claimed)
                applied.keepNote(of: AppliedFields(known), self)
                managed = applied.owners
            }
        }
        guard old == nil || !managed.isEmpty else { return Self.document(new, with: managed) }
        let changes = FieldChanges(from: old ?? ["metadata": [:]], to: new, shape)
        managed.note(
            changes, by: FieldManager(manager, .update, subresource: subresource), apiVersion: apiVersion, at: now)
        return Self.document(new, with: managed)
    }

    /// Returns the owners in a document; an unreadable list is treated as empty.
    static func owners(of document: Value?) -> ManagedFields {
        ManagedFields(document?[path: "metadata", path]) ?? ManagedFields()
    }

    /// Returns a document with these owners.
    static func document(_ document: Value, with managed: ManagedFields) -> Value {
        guard var metadata = document["metadata"] else { return document }
        var document = document
        // This needs two steps: in a conditional expression, `nil` would be the JSON value null.
        metadata[path] = .none
        if !managed.isEmpty {
            metadata[path] = managed.document
        }
        document["metadata"] = metadata
        return document
    }
}
