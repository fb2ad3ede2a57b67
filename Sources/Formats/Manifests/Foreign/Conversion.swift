import Model

/// Converts the records of other operators, each with knowledge of the other records of the same input.
struct Conversion {
    /// The records that replace one document.
    struct Result {
        let documents: [Value]
        let warnings: [ForeignRecord.Remark]
        let problems: [ForeignRecord.Remark]
    }

    private let namespace: String
    private var secrets: [ForeignRecord] = []
    private var foreign: [(kind: ForeignKind, record: ForeignRecord)] = []
    /// The etcd version of clusters whose manifest has none.
    let etcdVersion: String?
    /// The pools for new clusters, with those of the input.
    private(set) var pools: PoolChoice

    init(_ documents: [Value], namespace: String, etcdVersion: String?, pools: PoolChoice) {
        self.pools = pools
        self.namespace = namespace
        self.etcdVersion = etcdVersion
        for document in documents {
            let record = ForeignRecord(document, namespace: namespace)
            if let kind = ForeignKind(of: document) { foreign.append((kind, record)) }
            if Self.isSecret(document) { secrets.append(record) }
            if document["kind"]?.string == EtcdHostPool.kind.name, let pool = try? EtcdHostPool(document: document) {
                self.pools.pools.append(pool)
            }
        }
    }

    /// Converts a document; nil if it needs no conversion.
    func convert(_ document: Value) -> Result? {
        var record = ForeignRecord(document, namespace: namespace)
        let documents: [Value]
        switch ForeignKind(of: document) {
        case .kstoneCluster: documents = KstoneCluster.convert(&record, self)
        case .kstoneInspection: documents = KstoneInspection.convert(&record, self)
        case .operatorCluster: documents = [OperatorCluster.convert(&record, self)]
        case .druidEtcd: documents = [DruidEtcd.convert(&record, self)]
        case nil where !foreign.isEmpty && Self.isOfKubernetes(document):
            record.warn(FieldPath(), "this kind has no counterpart; left out")
            documents = []
        case nil:
            // The controller would delete a Secret whose owner it does not know.
            let isOwned = record["metadata.ownerReferences"]?.array?.contains { ForeignKind(of: $0) != nil } ?? false
            guard Self.isSecret(document), isOwned || !foreign.isEmpty, !record.name.isEmpty else { return nil }
            documents = [Self.secret(&record)]
        }
        return Result(documents: documents, warnings: record.warnings, problems: record.problems)
    }

    func records(_ kind: ForeignKind, in namespace: String) -> [ForeignRecord] {
        foreign.filter { $0.kind == kind && $0.record.namespace == namespace }.map(\.record)
    }

    func secret(_ name: String, in namespace: String) -> Secret? {
        guard var record = secrets.first(where: { $0.name == name && $0.namespace == namespace }) else { return nil }
        return try? Secret(document: Self.secret(&record))
    }

    /// The manifest of a record of Lodestone.
    static func record(_ kind: Kind, _ metadata: Value, spec: Value) -> Value {
        ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.name), "metadata": metadata, "spec": spec]
    }

    private static func isSecret(_ document: Value) -> Bool {
        document["apiVersion"] == "v1" && document["kind"] == "Secret"
    }

    /// Whether a document is one of the other objects that accompany an operator's records, such as a Service.
    ///
    /// An unknown kind in a group of Lodestone or of the operators is a mistake instead.
    private static func isOfKubernetes(_ document: Value) -> Bool {
        guard let apiVersion = document["apiVersion"]?.string, let kind = document["kind"]?.string else { return false }
        // Kubernetes has a Role and a RoleBinding too.
        if apiVersion.hasPrefix("rbac.authorization.k8s.io/") { return true }
        let groups = ["lodestone.dev/", "kstone.tkestack.io/", "operator.etcd.io/", "druid.gardener.cloud/"]
        return !groups.contains { apiVersion.hasPrefix($0) } && RegisteredKind.named(kind) == nil
    }

    /// A Secret without the state of the server that it comes from.
    private static func secret(_ record: inout ForeignRecord) -> Value {
        var secret: Value = ["apiVersion": "v1", "kind": "Secret", "metadata": record.metadata()]
        for field in ["type", "immutable", "data", "stringData"] {
            secret[field] = record.take(FieldPath().appending(field))
        }
        return secret
    }
}
