package import Diagnosis
import Etcd
package import Kubernetes
import Model

/// Reads objects of Kubernetes from etcd, because its API server may not run after a repair.
package struct StoredKubernetes: Sendable {
    /// The result of a search for addresses.
    package struct Search: Sendable, Equatable {
        /// The objects that have each address.
        package var objects: [String: [KubernetesKey]] = [:]
        /// The resources that could not be searched.
        package var encrypted: [String] = []

        package init() {}
    }

    private let client: EtcdClient
    private let registry: String

    /// The places whose objects Kubernetes writes again by itself, in the order of their keys.
    private static let transient: [String] = [
        "certificatesigningrequests", "events", "leases", "masterleases", "minions", "pods",
    ]
    private static let patience: Duration = .seconds(60)

    /// Reads at a member that serves; `prefix` is the `--etcd-prefix` of kube-apiserver.
    package static func read<Result>(
        in group: ServingGroup, by survey: PeerSurvey, prefix: String? = nil,
        _ body: (StoredKubernetes) async throws -> Result
    ) async throws -> Result {
        // A follower's work delays no write.
        let url: String = group.sightings.first { !$0.isLeader }?.servingURL ?? group.urls[0]
        let client: EtcdClient = try survey.client(at: url)
        defer { client.close() }
        let registry: String = "/" + (prefix ?? "registry").split(separator: "/").map { "\($0)/" }.joined()
        return try await body(StoredKubernetes(client: client, registry: registry))
    }

    package func has(configMap name: String, in namespace: String) async throws -> Bool {
        let key: KubernetesKey = KubernetesKey(
            registry: registry, resource: "configmaps", namespace: namespace, name: name)
        return try await client.get(key.bytes) != nil
    }

    /// - Throws: `EtcdError`, or `NodeFailure` if a Node cannot be decoded.
    package func nodes() async throws -> [KubernetesNode] {
        var nodes: [KubernetesNode] = []
        try await forEach(in: [.prefix("\(registry)minions/")]) { entry in
            guard let object = StoredObjectValue(entry.value) else {
                throw NodeFailure("\(entry.keyText.inert) is encrypted or damaged")
            }
            nodes.append(KubernetesNode(object.document))
        }
        return nodes
    }

    /// Finds the objects that have these addresses, and that no controller of Kubernetes corrects.
    package func search(for addresses: [String]) async throws -> Search {
        let whole: KeyRange = .prefix(registry)
        let skipped: [KeyRange] = Self.transient.map { .prefix("\(registry)\($0)/") }
        let starts: [[UInt8]] = [whole.start] + skipped.compactMap(\.upperBound)
        let ends: [[UInt8]] = skipped.map(\.start) + [whole.upperBound].compactMap(\.self)
        var search: Search = Search()
        try await forEach(in: zip(starts, ends).map { KeyRange.range($0, before: $1) }) { entry in
            guard let key = KubernetesKey(entry.key, registry: registry) else { return }
            if KubernetesEncryption(entry.value) != nil, !search.encrypted.contains(key.qualifiedResource) {
                search.encrypted.append(key.qualifiedResource)
            }
            for address in addresses where Self.keeps(address, in: entry.value, at: key) {
                search.objects[address, default: []].append(key)
            }
        }
        return search
    }

    private static func keeps(_ address: String, in value: [UInt8], at key: KubernetesKey) -> Bool {
        guard HostText.occurs(address, in: value) else { return false }
        let document: Value? = StoredObjectValue(value)?.document
        let isOfAPIServer: Bool =
            key.resource.hasPrefix("endpoint") && key.namespace == "default" && key.name == "kubernetes"
        let isOwned: Bool = document?[path: "metadata", "ownerReferences"]?.array?.isEmpty == false
        let isOfSelector: Bool =
            document?[path: "metadata", "annotations", "endpoints.kubernetes.io/last-change-trigger-time"] != nil
        guard !isOfAPIServer, !isOwned, !isOfSelector else { return false }
        // In protobuf, a length or a tag can look like a further digit. In the document, a Secret has base64.
        return [String(decoding: value, as: UTF8.self), document?.json ?? ""].contains {
            !HostText.places(of: address, in: $0).isEmpty
        }
    }

    private func forEach(in ranges: [KeyRange], _ body: (KeyValue) throws -> Void) async throws {
        let end: ContinuousClock.Instant = .now + Self.patience
        var options: KeyspaceReader.Options = KeyspaceReader.Options()
        options.pagesInFlight = 1
        options.rounds = 2
        for range in ranges {
            try await KeyspaceReader(EtcdEndpoints(client), range, options: options).forEachPage { page in
                guard .now < end else { throw NodeFailure("the reading takes more than a minute") }
                try page.keyValues.forEach(body)
            }
        }
    }
}
