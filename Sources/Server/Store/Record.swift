public import Model

/// The state of one record at one revision.
public struct Record: RecordSource, Equatable {
    /// The kind, namespace and name.
    public var id: RecordID { content.id }
    /// The store revision that wrote this state; the document has it as `metadata.resourceVersion`.
    public let revision: Int64
    /// The content is behind a reference, so that a record is small where thousands of tasks each hold one.
    let content: RecordContent

    /// The document as clients see it, with `apiVersion` and `kind`.
    public var document: Value { content.document }

    /// The document as JSON on one line.
    public var json: [UInt8] { content.json }

    /// Creates a record state; outside the store only tests do this.
    package init(id: RecordID, revision: Int64, document: Value, json: [UInt8]? = nil) {
        self.revision = revision
        content = RecordContent(id, document, json: json)
    }

    /// Creates the same state with a newer status.
    init(_ base: Record, withStatusOf object: some SpecifiedResource) {
        revision = base.revision
        content = RecordContent(base.content, withStatusOf: object)
    }

    /// Creates the same state with other content.
    init(_ base: Record, with content: RecordContent) { (revision, self.content) = (base.revision, content) }

    /// Whether both are the same state of the same record with the same content.
    public static func == (left: Record, right: Record) -> Bool {
        left.id == right.id && left.revision == right.revision
            && (left.content === right.content || left.document == right.document)
    }

    /// Decodes the record as a value of its type.
    ///
    /// - Throws: ``StoreError/invalid(_:reason:)`` when the stored document does not match the type, for example after
    ///   an
    ///   incompatible change of the type.
    public func decoded<Object: Resource>(as type: Object.Type) throws(StoreError) -> Object {
        do {
            return try content.decoded(as: type)
        } catch {
            throw .invalid(id, reason: "the stored document does not match its kind: \(error)")
        }
    }

    /// The document's `metadata` as JSON.
    public var metadataJSON: [UInt8] { content.metadata }

    /// Whether this state is stored on disk under its revision; false for a fresh status that is only in memory.
    public var isCommitted: Bool { content.isCommitted }

    /// The labels, read without decoding the rest.
    var labels: Value.Members { content.labels }
}
