internal import Model

/// One entry of the change log.
struct Change: Sendable {
    enum Kind: Int64, Sendable {
        /// No change: a former state that is kept because a later entry refers to it.
        case base = 0
        case added = 1
        case modified = 2
        case deleted = 3
    }

    let kind: Kind
    /// The state after the change; for a deletion the last state, with the revision of the deletion.
    let record: Record
    /// The state before the change.
    let previous: Record?
    /// The name of the record's kind in the tables.
    let kindName: String
    /// The size of the stored document in bytes.
    let byteCount: Int

    init(kind: Kind, record: Record, previous: Record?, byteCount: Int = 0) {
        self.byteCount = byteCount
        self.kind = kind
        self.record = record
        self.previous = previous
        kindName = record.id.kind.tableName
    }

    var revision: Int64 { record.revision }
}
