import Model
import Plans
import Store

/// The ``UserBook`` of a cluster that was deleted during a change of its users, in a Secret without an owner.
struct KeptUserBook {
    let store: RecordStore
    /// The uid of the deleted record.
    let uid: String

    private static let prefix: String = "deleted-users-"
    /// Distinguishes these Secrets from those of users.
    private static let labels: [String: String] = ["lodestone.dev/kept-for": "undelete"]

    private var name: String { Self.prefix + uid }

    /// The Secrets of all namespaces, each with the uid of its deleted cluster.
    static func all(in store: RecordStore) async throws -> [(uid: String, secret: Secret)] {
        try await store.list(Secret.self, labels: labels).filter { $0.metadata.name.hasPrefix(prefix) }
            .map { (String($0.metadata.name.dropFirst(prefix.count)), $0) }
    }

    /// Copies the book before it is deleted with the record.
    func keep(from cluster: EtcdCluster) async throws {
        let namespace: String = cluster.metadata.namespace
        guard let book = try await OwnedSecrets(store: store, cluster: cluster).find(cluster.usersSecret),
            try await store.find(Secret.self, named: name, in: namespace) == nil,
            try await store.find(Namespace.self, named: namespace)?.metadata.deletionTimestamp == nil
        else { return }
        var copy: Secret = Secret()
        copy.metadata = ObjectMeta(name: name, namespace: namespace)
        copy.metadata.labels = Self.labels
        copy.data = book.data
        try await store.create(copy)
    }

    /// Moves the book to the record that takes over the data, if one was kept.
    func give(to cluster: EtcdCluster) async throws {
        guard let kept = try await store.find(Secret.self, named: name, in: cluster.metadata.namespace) else { return }
        var texts: [String: String] = [:]
        for key in kept.data.keys { texts[key] = kept.text(key) }
        try await OwnedSecrets(store: store, cluster: cluster).put(cluster.usersSecret, texts)
        try await store.delete(kept)
    }
}
