import Model
import Observers
import Plans
import Store

/// The Secrets that the controller writes for a cluster.
///
/// They are deleted with the record of the cluster.
struct OwnedSecrets {
    let store: RecordStore
    let cluster: EtcdCluster

    /// A Secret of the cluster; nil if it does not exist.
    ///
    /// - Throws: `AccessProblem` if a Secret of this name does not belong to the cluster.
    func find(_ name: String) async throws -> Secret? {
        guard let secret = try await store.find(Secret.self, named: name, in: cluster.metadata.namespace) else {
            return nil
        }
        guard secret.metadata.ownerReferences.contains(where: { $0.uid == cluster.metadata.uid }) else {
            throw AccessProblem(
                reason: "SecretTaken",
                description:
                    "Secret \"\(name)\" in namespace \"\(cluster.metadata.namespace)\" exists, but does not belong to "
                    + "this cluster. Lodestone needs the name; rename or delete the Secret")
        }
        return secret
    }

    /// Creates or replaces a Secret of the cluster.
    func put(_ name: String, _ texts: [String: String]) async throws {
        let existing = try await find(name)
        var secret = existing ?? Secret()
        secret.data = texts.mapValues { Base64.encode(Array($0.utf8)) }
        guard let existing else {
            secret.metadata = ObjectMeta(name: name, namespace: cluster.metadata.namespace)
            secret.metadata.ownerReferences = [OwnerReference(to: cluster)]
            secret.metadata.labels[EtcdCluster.label] = cluster.metadata.name
            try await store.create(secret)
            return
        }
        if secret != existing { try await store.update(secret) }
    }

    /// Deletes a Secret of the cluster, if it exists.
    func remove(_ name: String) async throws {
        if let secret = try await find(name) { try await store.delete(secret) }
    }
}
