import Model

/// The name of a record as users write it: `orders` or `ec/orders`.
enum RecordName {
    /// Returns the name without a prefix that names its kind.
    static func bare(_ text: String, of kind: Kind) -> String {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[1].isEmpty, RegisteredKind.called(String(parts[0]))?.kind == kind else {
            return text
        }
        return String(parts[1])
    }

    /// Returns `NAME` for `ec/NAME` where a cluster can also be `NAMESPACE/NAME`.
    ///
    /// A namespace keeps its meaning: the text stays if a namespace with the name of the prefix exists.
    static func cluster(_ text: String, asking client: APIClient) async throws -> String {
        let prefix: String = String(text.prefix { $0 != "/" })
        let name: String = bare(text, of: EtcdCluster.kind)
        guard name != text, RegisteredKind.named(prefix) != nil else { return text }
        do {
            return try await client.find(RecordQuery(Namespace.kind, namespace: nil, name: prefix)) == .none
                ? name : text
        } catch let error as APIError where error.status?.code == 403 {
            // A user without the right to read namespaces can still have clusters in this one.
            let clusters: [EtcdCluster] = try await client.visible(in: prefix)
            return clusters.isEmpty ? name : text
        }
    }
}

extension RegisteredKind {
    /// Words for kinds that their names do not contain.
    private static let synonyms: [String: String] = [
        "tokens": "token", "machine": "eh", "machines": "eh", "pool": "ehp", "pools": "ehp", "budget": "edb",
        "budgets": "edb", "policy": "etp", "policies": "etp",
    ]

    /// The kind that a word on the command line means: one of its names, also without "etcd", as in `clusters`.
    static func called(_ word: String) -> RegisteredKind? {
        named(word) ?? named("etcd\(word)") ?? synonyms[word.lowercased()].flatMap { named($0) }
    }
}
