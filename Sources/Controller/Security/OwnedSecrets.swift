import Model
import Observers
import Plans
import Store

/// The Secrets that the controller writes for a cluster or a gateway.
///
/// They are deleted with its record.
struct OwnedSecrets {
    private let store: RecordStore
    private let namespace: String
    private let owner: OwnerReference
    private let labels: [String: String]

    init(store: RecordStore, cluster: EtcdCluster) {
        (self.store, namespace, owner) = (store, cluster.metadata.namespace, OwnerReference(to: cluster))
        labels = [EtcdCluster.label: cluster.metadata.name]
    }

    init(store: RecordStore, gateway: EtcdGateway) {
        (self.store, namespace, owner, labels) = (store, gateway.metadata.namespace, OwnerReference(to: gateway), [:])
    }

    /// A Secret of the owner; nil if it does not exist.
    ///
    /// - Throws: `AccessProblem` if a Secret of this name does not belong to the owner.
    func find(_ name: String) async throws -> Secret? {
        guard let secret = try await store.find(Secret.self, named: name, in: namespace) else {
            return nil
        }
        guard secret.metadata.ownerReferences.contains(where: { $0.uid == owner.uid }) else {
            throw AccessProblem(
                reason: "SecretTaken",
                description:
                    "Secret \"\(name)\" in namespace \"\(namespace)\" exists, but does not belong to "
                    + "this \(owner.kind == EtcdGateway.kind.name ? "gateway" : "cluster"). "
                    + "Lodestone needs the name; rename or delete the Secret")
        }
        return secret
    }

    /// Creates or replaces a Secret of the owner.
    func put(_ name: String, _ texts: [String: String]) async throws {
        let existing = try await find(name)
        var secret = existing ?? Secret()
        secret.data = texts.mapValues { Base64.encode(Array($0.utf8)) }
        guard let existing else {
            secret.metadata = ObjectMeta(name: name, namespace: namespace)
            secret.metadata.ownerReferences = [owner]
            secret.metadata.labels = labels
            try await store.create(secret)
            return
        }
        if secret != existing { try await store.update(secret) }
    }

    /// Deletes a Secret of the owner, if it exists.
    func remove(_ name: String) async throws {
        if let secret = try await find(name) { try await store.delete(secret) }
    }
}
