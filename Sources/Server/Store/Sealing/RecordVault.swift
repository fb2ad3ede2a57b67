internal import Model

/// Encrypts and decrypts the documents of confidential kinds; documents of other kinds are returned unchanged.
final class RecordVault: Sendable {
    private let kinds: Set<String>
    private let keys: [String: RecordKey]
    /// The key that encrypts new documents; nil if no kind is confidential.
    let sealingKey: RecordKey?
    /// The path of the key file, for messages.
    let keyFile: String

    init(kinds: [Kind], keys: [RecordKey], keyFile: String) {
        self.kinds = Set(kinds.lazy.filter(\.isConfidential).map(\.tableName))
        self.keys = Dictionary(keys.map { ($0.id, $0) }) { first, _ in first }
        self.sealingKey = keys.first
        self.keyFile = keyFile
    }

    func stored(_ document: [UInt8], of id: RecordID, at revision: Int64) -> [UInt8] {
        guard kinds.contains(id.kind.tableName), let sealingKey else { return document }
        return SealedDocument.seal(document, of: id, at: revision, with: sealingKey)
    }

    /// Returns the decrypted document.
    ///
    /// - Parameters:
    ///   - bytes: the stored form.
    ///   - id: the record of the row.
    ///   - revision: the revision of the row.
    ///   - path: the database file, for messages.
    /// - Returns: the document as JSON.
    /// - Throws: `.corrupt` when the bytes were not encrypted for this row; `.keyMissing`.
    func opened(
        _ bytes: [UInt8], of id: RecordID, at revision: Int64, path: String
    ) throws(StoreError) -> [UInt8] {
        guard let sealed = SealedDocument(bytes) else {
            guard !kinds.contains(id.kind.tableName) else {
                throw .corrupt(path: path, reason: "\(id) is not encrypted, so lodestone did not write it")
            }
            return bytes
        }
        guard let keyID = sealed.keyID else {
            throw .corrupt(path: path, reason: "\(id) is too short for an encrypted record")
        }
        guard let key = keys[keyID] else {
            throw .keyMissing(path: path, keyID: keyID, keyFile: keyFile)
        }
        guard let document = sealed.open(as: id, at: revision, with: key) else {
            throw .corrupt(
                path: path,
                reason: "\(id) at revision \(revision) cannot be decrypted with key \(keyID): its bytes were changed, "
                    + "or belong to another record or revision")
        }
        return document
    }
}
