internal import Model

/// Repeats in a view what another controller has committed.
extension RecordTransaction {
    /// Makes a change of the shared log, under its revision.
    ///
    /// A record of a kind that this version does not know stays in the log only.
    ///
    /// - Throws: `.keyMissing` for a record that was encrypted with an unknown key; `.corrupt`.
    func replay(_ change: LoggedChange) throws(StoreError) {
        guard change.kind != JournalPages.kind else {
            return try translating { () throws(SQLiteError) in try journalPages.apply(change) }
        }
        guard let kind = kinds[change.kind] else { return }
        let id = RecordID(kind, namespace: change.namespace, name: change.name)
        let row = try row(id)
        guard let bytes = change.document else {
            if let row { _ = try remove(row, at: change.revision) }
            return
        }
        let stored = StoredRow(id: id, revision: change.revision, bytes: bytes, vault: vault)
        let next = State(record: try stored.record(path: path), bytes: bytes)
        let draft = try RecordDraft(next.record.document, kind: kind)
        guard let row else { return try insert(draft, as: next) }
        guard row.revision != change.revision else { return }
        if row.draft.metadata.uid == draft.metadata.uid {
            try replace(row, with: draft, as: next)
        } else {
            // Only a new reading of all records meets this; it drops the history, and with it this revision.
            _ = try remove(row, at: change.revision - 1)
            try insert(draft, as: next)
        }
    }

    /// Removes the record of a kind, namespace and name.
    func remove(_ identity: [String]) throws(StoreError) {
        guard identity[0] != JournalPages.kind else {
            return try replay(
                LoggedChange(kind: identity[0], namespace: "", name: identity[2], revision: revision, document: nil))
        }
        guard let kind = kinds[identity[0]] else { return }
        let id = RecordID(kind, namespace: identity[1], name: identity[2])
        if let row = try row(id) { _ = try remove(row) }
    }
}
