public import Model

/// The records that a client would have written before a dry run, such as those before it in one file.
///
/// A dry run writes them first, in the transaction that it rolls back, so that namespaces and quotas count as in the real
/// run. They were not admitted: reads of the store never return them, and real writes ignore them.
public enum PrecedingRecords {
    /// The records of the request that the present task serves.
    @TaskLocal public static var current: [Record] = []

    /// Makes a record of a document, with only the parts that a manifest declares.
    public static func record(_ document: Value, as id: RecordID) -> Record {
        var declared: Value = ["apiVersion": .string(id.kind.apiVersion), "kind": .string(id.kind.name)]
        var metadata: Value = ["name": .string(id.name)]
        if id.kind.isNamespaced { metadata["namespace"] = .string(id.namespace) }
        for part in ["labels", "annotations"] { metadata[part] = document[path: "metadata", part] }
        declared["metadata"] = metadata
        declared["spec"] = document["spec"]
        return Record(id: id, revision: 0, document: declared)
    }

    /// The preceding record with this name; nil if there is none.
    public static func find(_ id: RecordID) -> Record? { current.last { $0.id == id } }

    /// The drafts that a dry run of one record writes first.
    static func drafts(before id: RecordID) throws(StoreError) -> [RecordDraft] {
        var drafts: [RecordDraft] = []
        for record in current where record.id != id {
            drafts.append(try RecordDraft(record.document, kind: record.id.kind))
        }
        return drafts
    }
}
