internal import Model

/// A row of the records table, or a document of the change log, not parsed yet.
///
/// The reader's thread only copies bytes; the calling task parses them.
struct StoredRow: Sendable {
    let id: RecordID
    let revision: Int64
    /// The document as stored in the file.
    let bytes: [UInt8]
    let vault: RecordVault

    /// Returns the record from memory, with its fresh status if it has one, or else parses the bytes.
    ///
    /// - Throws: ``StoreError/corrupt(path:reason:)`` when the bytes are not valid JSON.
    func record(from cache: RecordCache, path: String) throws(StoreError) -> Record {
        if let known = cache.record(id, at: revision) { return known }
        return try record(path: path)
    }

    /// Parses the record from the bytes.
    ///
    /// - Throws: ``StoreError/corrupt(path:reason:)`` when the bytes are damaged.
    func record(path: String) throws(StoreError) -> Record {
        let json = try vault.opened(bytes, of: id, at: revision, path: path)
        do {
            return Record(id: id, revision: revision, document: try Value(json: json), json: json)
        } catch {
            throw .corrupt(path: path, reason: "\(id) does not contain valid JSON: \(error)")
        }
    }
}
