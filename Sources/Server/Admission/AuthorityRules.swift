import Model
import Store

/// Protects the key of the authority that the clients of a cluster or a gateway trust.
///
/// Without the key, the controller creates another authority, and clients with a copy of the former one reject the servers.
struct AuthorityRules {
    private static let key: String = "authority.key"

    let store: RecordStore

    /// Why a Secret may not be deleted, with the remedy; nil if it may.
    func objection(toRemoving record: Value) async throws(StoreError) -> String? {
        guard let secret = try? Secret(document: record), let consequence = try await consequence(ofLosing: secret)
        else { return nil }
        let removal = secret.metadata.command("delete secret \(secret.metadata.name) --unprotect")
        return "\(consequence); to replace the authority, run \(removal), then give all clients the new certificates"
    }

    /// The problem of a change that removes or replaces the key.
    func problems(_ new: Value, replacing old: Value) async throws(StoreError) -> [FieldProblem] {
        guard let new = try? Secret(document: new), var old = try? Secret(document: old),
            new.data[Self.key] != old.data[Self.key]
        else { return [] }
        old.metadata.annotations = new.metadata.annotations
        guard let consequence = try await consequence(ofLosing: old) else { return [] }
        return [
            FieldProblem(
                FieldPath("data").appending(Self.key), .forbidden,
                "cannot change: \(consequence); to change it anyway, set the annotation \(Secret.deletionProtection) "
                    + "to \"false\"")
        ]
    }

    private func consequence(ofLosing secret: Secret) async throws(StoreError) -> String? {
        let metadata = secret.metadata
        guard secret.data[Self.key] != nil, metadata.annotations[Secret.deletionProtection] != "false" else {
            return nil
        }
        for owner in metadata.ownerReferences {
            let record: ObjectMeta? =
                switch owner.kind {
                case EtcdCluster.kind.name:
                    try await store.find(EtcdCluster.self, named: owner.name, in: metadata.namespace)?.metadata
                // After a migration, it can have the only copy of the former cluster's authority.
                case EtcdGateway.kind.name:
                    try await store.find(EtcdGateway.self, named: owner.name, in: metadata.namespace)?.metadata
                default: nil
                }
            guard let record, record.uid == owner.uid, record.deletionTimestamp == nil else { continue }
            return
                "it holds the certificate authority of \(owner.kind) \"\(owner.name)\", whose clients would be locked out"
        }
        return nil
    }
}
