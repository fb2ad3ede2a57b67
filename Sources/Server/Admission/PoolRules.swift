import Model
import Store

/// The rules for pools, for their hosts, and for the records that name a pool.
struct PoolRules {
    let store: RecordStore

    /// The fields that name a pool, by kind.
    private static let fields: [Kind: [String]] = [
        EtcdCluster.kind: ["placement", "learners"], EtcdGateway.kind: ["placement"],
        EtcdMigration.kind: ["destination"],
    ]

    /// The names of the members would change with these fields.
    static func problems(_ new: EtcdHostPool, replacing old: EtcdHostPool?) -> [FieldProblem] {
        guard let old else { return [] }
        return (new.spec.namespace == old.spec.namespace ? [] : [RecordRules.immutable("spec.namespace")])
            + (new.spec.clusterDomain == old.spec.clusterDomain ? [] : [RecordRules.immutable("spec.clusterDomain")])
    }

    /// Only a pool says which record a Pod is for, and where it is.
    static func problems(ofHost new: EtcdHost, replacing old: EtcdHost?) -> [FieldProblem] {
        let moves = new.spec.pod != nil && new.spec.url != old?.spec.url
        let field: FieldPath? = new.spec.pod != old?.spec.pod ? "spec.pod" : moves ? "spec.url" : nil
        return field.map { [FieldProblem($0, .forbidden, "is set by the pool; leave it as it is")] } ?? []
    }

    /// The problems of the pools that a record names for the first time: each must exist, and grant its namespace.
    func problems(_ new: Value, replacing old: Value?, of kind: Kind) async throws(StoreError) -> [FieldProblem] {
        guard kind != EtcdHostPool.kind else { return try await sharedNamespaces(of: new) }
        var problems: [FieldProblem] = []
        let namespace = new[path: "metadata", "namespace"]?.string ?? "default"
        for field in Self.fields[kind] ?? [] {
            guard let name = new[path: "spec", field, "pool"]?.string, !name.isEmpty,
                name != old?[path: "spec", field, "pool"]?.string
            else { continue }
            let path = FieldPath("spec").appending(field).appending("pool")
            guard let pool = try await store.find(EtcdHostPool.self, named: name, in: "") else {
                problems.append(
                    FieldProblem(path, .invalid, "there is no EtcdHostPool \"\(name)\"; an administrator creates it"))
                continue
            }
            guard !pool.grants(namespace) else { continue }
            problems.append(
                FieldProblem(
                    path, .forbidden,
                    "namespace \"\(namespace)\" may not use pool \"\(name)\"; an administrator adds it to spec.namespaces "
                        + "of the pool"))
        }
        return problems
    }

    /// With two pools for one namespace, the resources of two Kubernetes clusters would share records.
    private func sharedNamespaces(of document: Value) async throws(StoreError) -> [FieldProblem] {
        guard let pool = try? EtcdHostPool(document: document), !pool.spec.customResourceNamespaces.isEmpty else {
            return []
        }
        return try await store.list(EtcdHostPool.self).filter { other in
            other.metadata.name != pool.metadata.name
                && (pool.spec.customResourceNamespaces.contains(where: other.mirrors)
                    || other.spec.customResourceNamespaces.contains(where: pool.mirrors))
        }.map {
            FieldProblem(
                "spec.customResourceNamespaces", .duplicate,
                "pool \"\($0.metadata.name)\" has one of these namespaces already; remove it from one pool")
        }
    }

    /// Why a pool may not be deleted; nil if it may.
    func objection(toRemoving record: Value) async throws(StoreError) -> String? {
        let name = record[path: "metadata", "name"]?.string
        let hosts = try await store.list(EtcdHost.self).filter { $0.spec.pod?.pool == name }
        guard let first = hosts.first, let owner = first.spec.pod else { return nil }
        let others = hosts.count == 1 ? "" : " and \(hosts.count - 1) more"
        return
            "it has the Pod \(first.metadata.name) of \(owner.namespace)/\(owner.name)\(others); first move or delete "
            + "their clusters and gateways, and wait until `lodestone host list` shows none of its Pods"
    }
}
