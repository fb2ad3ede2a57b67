import Manifests
import Model

/// The dry run of several manifests: the controller judges each one as if those before it were written.
struct Rehearsal {
    /// The most records that are sent only because they count against a quota.
    private static let mostCounted: Int = 200

    private let client: APIClient
    /// The records that the real run would have written so far, without values of Secrets.
    private var written: [Value] = []
    /// Whether each namespace may have quotas.
    private var quotas: [String: Bool] = [:]

    init(_ client: APIClient) { self.client = client }

    /// Notes the result of a dry run.
    mutating func add(_ record: Value, _ outcome: ManifestApplication.Outcome) {
        guard outcome != .unchanged else { return }
        var metadata: Value = [:]
        for part in ["name", "namespace", "labels", "annotations"] { metadata[part] = record[path: "metadata", part] }
        // This annotation of kubectl can contain the values of a Secret.
        metadata["annotations"]?["kubectl.kubernetes.io/last-applied-configuration"] = nil
        var declared: Value = ["metadata": metadata]
        for part in ["apiVersion", "kind", "spec"] { declared[part] = record[part] }
        written.append(declared)
        if record["kind"]?.string == Namespace.kind.name {
            quotas[metadata["name"]?.string ?? ""] = Self.hasQuotas(record)
        }
    }

    /// The client for the dry run of a manifest: it sends the earlier records on which the result can depend.
    mutating func next(for manifest: Manifest) async -> APIClient {
        let namespace = manifest.namespace
        guard !namespace.isEmpty, !written.isEmpty else { return client }
        let isCounted = await mayHaveQuotas(namespace)
        let names = Set(Self.texts(in: manifest.normalised["spec"] ?? [:]))
        var (preceding, counted): ([Value], Int) = ([], 0)
        for record in written {
            let (kind, name) = (record["kind"]?.string, record[path: "metadata", "name"]?.string ?? "")
            let isBeside = record[path: "metadata", "namespace"]?.string == namespace
            if kind == Namespace.kind.name {
                if name == namespace { preceding.append(record) }
            } else if names.contains(name), isBeside || kind == EtcdHostPool.kind.name {
                preceding.append(record)
            } else if isBeside, isCounted, counted < Self.mostCounted, kind == manifest.kind.kind.name {
                preceding.append(record)
                counted += 1
            }
        }
        var client = client
        client.preceding = preceding
        return client
    }

    private mutating func mayHaveQuotas(_ namespace: String) async -> Bool {
        if let known = quotas[namespace] { return known }
        // A user may lack the right to read the namespace.
        let stored = try? await client.get(RecordQuery(Namespace.kind, namespace: nil, name: namespace))
        let answer = stored.map(Self.hasQuotas) ?? true
        quotas[namespace] = answer
        return answer
    }

    private static func hasQuotas(_ namespace: Value) -> Bool {
        let keys = namespace[path: "metadata", "annotations"]?.members?.keys ?? []
        return keys.contains { $0.hasPrefix(Namespace.quotaPrefix) }
    }

    /// All texts in a document, among which are the names of the records that it refers to.
    private static func texts(in value: Value) -> [String] {
        value.string.map { [$0] } ?? (value.array ?? value.members?.values ?? []).flatMap(texts)
    }
}
