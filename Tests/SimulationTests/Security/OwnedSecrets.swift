import Model

@testable import Plans

/// The Secrets that the controller writes for a cluster; their values stay in `stringData`, because base64 is slow.
struct OwnedSecrets {
    private let secrets: Table<Secret>
    private let cluster: EtcdCluster

    init(of cluster: EtcdCluster, in store: RecordStore) { (secrets, self.cluster) = (store.secrets, cluster) }

    subscript(name: String) -> [String: String]? {
        guard let secret = secrets[name], secret.metadata.ownerReferences.first?.uid == cluster.metadata.uid else {
            return nil
        }
        return secret.stringData
    }

    /// Returns whether that has changed the Secret.
    @discardableResult
    func put(_ name: String, _ texts: [String: String]) -> Bool {
        guard self[name] != texts else { return false }
        var secret = Secret()
        secret.metadata = ObjectMeta(name: name)
        secret.metadata.uid = "\(cluster.metadata.uid)/\(name)"
        secret.metadata.ownerReferences = [OwnerReference(to: cluster)]
        secret.stringData = texts
        secrets.replace(secret)
        return true
    }

    func remove(_ name: String) {
        if self[name] != nil { secrets.delete(name) }
    }
}
