public import Model

/// The selection of records for a list or a watch.
public struct StoreQuery: Sendable {
    public var kind: Kind
    /// The namespace; nil for all.
    public var namespace: String?
    /// The name; nil for all (Kubernetes' field selector `metadata.name`).
    public var name: String?
    /// The labels records must have.
    public var labels: LabelSelector
    /// The field values that records must have.
    ///
    /// A watch supports only fields that never change during a record's life.
    public var fields: FieldSelector
    /// The largest number of records in one list; nil for no limit.
    public var limit: Int?
    /// The place to continue from, as returned by the previous list.
    public var continuation: ContinueToken?
    /// The revision of a list; nil for the newest.
    public var revision: Int64?

    /// Selects all records of a kind, or those of one namespace.
    public init(
        _ kind: Kind, namespace: String? = nil, name: String? = nil, labels: LabelSelector = LabelSelector(),
        fields: FieldSelector = FieldSelector()
    ) {
        self.kind = kind
        self.namespace = kind.isNamespaced ? namespace : nil
        self.name = name
        self.labels = labels
        self.fields = fields
    }

    /// Whether the selection depends on the content of rows.
    var needsDocument: Bool { !labels.isEmpty || !fields.isEmpty }

    /// Whether a record is selected; its kind is not compared.
    func matches(_ record: Record) -> Bool {
        if let namespace, namespace != record.id.namespace { return false }
        if let name, name != record.id.name { return false }
        return (labels.isEmpty || labels.matches(record.labels)) && (fields.isEmpty || fields.matches(record.document))
    }
}

public struct RecordList: Sendable {
    /// The records, in order of namespace and name.
    public let records: [Record]
    /// The revision of the list; a watch from here gets every later change exactly once.
    public let revision: Int64
    /// The place to continue from; nil at the end of the list.
    public let continuation: ContinueToken?
}

/// A list of records at one revision, not parsed.
public struct RecordListing: Sendable {
    /// The records, in order of namespace and name.
    public let records: [ListedRecord]
    /// The revision of the list; a watch from here gets every later change exactly once.
    public let revision: Int64
    /// The place to continue from; nil at the end of the list.
    public let continuation: ContinueToken?
    /// The number of records that follow; nil at the end, and when a selector would have to read each record.
    public let remaining: Int?
}

/// The place where a page of a list ended, and the revision of the list.
public struct ContinueToken: Sendable, Equatable {
    /// The revision of the list; nil to continue at the newest revision.
    let revision: Int64?
    let namespace: String
    let name: String

    init(revision: Int64?, namespace: String, name: String) {
        self.revision = revision
        self.namespace = namespace
        self.name = name
    }

    /// Parses a token from the text that `text` returned; nil for any other text.
    public init?(_ text: String) {
        guard let bytes = Base64.decode(text) else { return nil }
        let parts = String(decoding: bytes, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false)
        guard parts.count == 3, let revision = Int64(parts[0]) else { return nil }
        self.init(revision: revision < 0 ? nil : revision, namespace: String(parts[1]), name: String(parts[2]))
    }

    /// The same place at the newest revision; records that changed in between may appear twice or be missing.
    public var inconsistent: ContinueToken { ContinueToken(revision: nil, namespace: namespace, name: name) }

    public var text: String {
        Base64.encode(Array("\(revision ?? -1)\n\(namespace)\n\(name)".utf8))
    }
}
