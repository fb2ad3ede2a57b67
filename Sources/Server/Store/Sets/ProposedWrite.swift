public import Model

/// One change of a set that is admitted and committed as a whole.
public struct ProposedWrite: Sendable {
    enum Action: Sendable {
        case create(Value)
        case update(Record, to: Value)
        case delete(Record)
    }

    /// The record that is written or deleted.
    public let id: RecordID
    let action: Action
    /// A condition on all records after the whole set.
    public var condition: WriteCondition?

    /// Creates a record; the document has the name and the namespace of `id`.
    public static func create(_ document: Value, as id: RecordID) -> ProposedWrite {
        ProposedWrite(id: id, action: .create(document))
    }

    /// Changes a record from the state against which the document was admitted.
    ///
    /// The status, and the labels, annotations and finalizers that the controller has written since, are kept.
    public static func update(_ stored: Record, to document: Value) -> ProposedWrite {
        ProposedWrite(id: stored.id, action: .update(stored, to: document))
    }

    /// Deletes a record, unless a user has changed it since this state.
    public static func delete(_ stored: Record) -> ProposedWrite {
        ProposedWrite(id: stored.id, action: .delete(stored))
    }

    var isDeletion: Bool { if case .delete = action { true } else { false } }

    /// The record after the write; nil after a deletion.
    ///
    /// The status and the server's part of the metadata never come from the document, as in a real write.
    var future: Record? {
        switch action {
        case .create(let document): Record(id: id, revision: 0, document: completed(document, from: [:]))
        case .update(let stored, let document):
            Record(id: id, revision: stored.revision, document: completed(document, from: stored.document))
        case .delete: nil
        }
    }

    private func completed(_ given: Value, from stored: Value) -> Value {
        var document: Value = given
        var metadata: Value = given["metadata"] ?? [:]
        for field in ["uid", "resourceVersion", "creationTimestamp", "deletionTimestamp", "generation"] {
            metadata[field] = stored[path: "metadata", field]
        }
        if given["spec"] != stored["spec"] {
            metadata["generation"] = .integer((metadata["generation"]?.integer ?? 0) + 1)
        }
        document["metadata"] = metadata
        if id.kind.hasStatus { document["status"] = stored["status"] }
        return document
    }
}
