import Model
import Store

/// Reads the Secrets in the namespace of one record; nothing is cached.
///
/// Reading a Secret notes that the record uses it, so that a change of the Secret wakes the record.
struct RecordSecrets: Sendable {
    let store: RecordStore
    let users: SecretUsers
    let record: RecordID
    /// Secrets that a client is about to write; they count in place of the stored ones.
    var planned: [Secret] = []

    /// A Secret by name; nil if it does not exist.
    func find(_ name: String) async throws -> Secret? {
        if let secret = planned.first(where: { $0.metadata.name == name }) { return secret }
        users.note(record, uses: name)
        return try await store.find(Secret.self, named: name, in: record.namespace)
    }
}
