internal import Model

/// A record in a list: the bytes of the file, parsed only when a caller needs the document.
public struct ListedRecord: Sendable {
    private enum Source: Sendable {
        case memory(Record)
        case file([UInt8])
    }

    /// The kind, namespace and name.
    public let id: RecordID
    /// The store revision that wrote this state.
    public let revision: Int64
    private let source: Source
    private let path: String

    /// Takes a row, or the record in memory if there is one, with its fresh status.
    ///
    /// - Throws: `.corrupt` for an encrypted row that was damaged, or for bytes that cannot be a JSON document.
    init(_ row: StoredRow, from cache: RecordCache, path: String) throws(StoreError) {
        id = row.id
        revision = row.revision
        self.path = path
        if let known = cache.record(row.id, at: row.revision) {
            source = .memory(known)
            return
        }
        let json = try row.vault.opened(row.bytes, of: id, at: revision, path: path)
        guard JSONOutline.isWhole(json) else {
            throw .corrupt(path: path, reason: "\(id) does not contain valid JSON")
        }
        source = .file(json)
    }

    /// Wraps a record that is already in memory.
    public init(_ record: Record) {
        id = record.id
        revision = record.revision
        source = .memory(record)
        path = ""
    }

    /// The document as JSON on one line.
    public var json: [UInt8] {
        switch source {
        case .memory(let record): record.json
        case .file(let bytes): bytes
        }
    }

    public var metadataJSON: [UInt8] {
        switch source {
        case .memory(let record): record.metadataJSON
        case .file(let bytes): RecordContent.metadata(in: bytes)
        }
    }

    /// Whether this state is stored on disk under its revision; false for a fresh status that is only in memory.
    public var isCommitted: Bool {
        switch source {
        case .memory(let record): record.isCommitted
        case .file: true
        }
    }

    /// Parses the record.
    ///
    /// - Throws: ``StoreError/corrupt(path:reason:)`` when the bytes are not JSON.
    public func record() throws(StoreError) -> Record {
        switch source {
        case .memory(let record): return record
        case .file(let bytes):
            do {
                return Record(id: id, revision: revision, document: try Value(json: bytes), json: bytes)
            } catch {
                throw .corrupt(path: path, reason: "\(id) does not contain valid JSON: \(error)")
            }
        }
    }
}
