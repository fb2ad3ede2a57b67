import Model
import Plans
import Store

/// A set of writes does not delete a Secret or a cluster that a record needs which stays.
///
/// A single deletion is not checked, because its author may be about to create the record again.
struct PruningRules {
    let store: RecordStore

    /// Why the set in force may not delete a record, with the remedy; nil if it may.
    func objection(toRemoving record: Value, of kind: Kind) async throws(StoreError) -> String? {
        let namespace: String = record[path: "metadata", "namespace"]?.string ?? ""
        let id: RecordID = RecordID(kind, namespace: namespace, name: record[path: "metadata", "name"]?.string ?? "")
        guard kind == Secret.kind || kind == EtcdCluster.kind, ProposedSet.current?.deletes(id) ?? false,
            record[path: "metadata", "annotations", Secret.deletionProtection]?.string != "false"
        else { return nil }
        let all: [RecordID: [RecordID]] = try await ProposedSet.once("users \(namespace)") {
            () async throws(StoreError) -> [RecordID: [RecordID]] in try await users(in: namespace)
        }
        guard let users = all[id], let first = users.first else { return nil }
        let who: String = users.count == 1 ? " still needs" : " and \(users.count - 1) more still need"
        return "\(first.kind.name) \"\(first.name)\"\(who) it; keep its manifest, or change or remove its users too"
    }

    /// The records that need each Secret and each cluster of a namespace.
    private func users(in namespace: String) async throws(StoreError) -> [RecordID: [RecordID]] {
        var users: [RecordID: [RecordID]] = [:]
        for kind in [EtcdCluster.kind, EtcdGateway.kind, EtcdNotifier.kind, EtcdMigration.kind] {
            for record in try await store.list(StoreQuery(kind, namespace: namespace)).records {
                for needed in Self.needs(of: record) { users[needed, default: []].append(record.id) }
            }
        }
        return users
    }

    private static func needs(of record: Record) -> Set<RecordID> {
        let document: Value = record.document
        guard document[path: "metadata", "deletionTimestamp"] == nil else { return [] }
        var (spec, clusters): (Value, [String]) = (document["spec"] ?? [:], [])
        switch record.id.kind {
        case EtcdCluster.kind:
            guard (try? record.decoded(as: EtcdCluster.self))?.isDrill != true else { return [] }
            // The source of the first data is not needed later.
            spec = spec.merging(patch: ["restore": nil])
        case EtcdGateway.kind:
            guard let gateway = try? record.decoded(as: EtcdGateway.self) else { break }
            let wanted: String = gateway.spec.clusterRef.name
            clusters = [gateway.route?.formerClusters.contains(wanted) ?? false ? gateway.clusterName : wanted]
        case EtcdMigration.kind:
            guard let migration = try? record.decoded(as: EtcdMigration.self), !migration.status.phase.isOver else {
                return []
            }
            clusters = [migration.spec.sourceRef.name, migration.spec.destinationRef.name]
        default: break
        }
        let namespace: String = record.id.namespace
        return Set(
            clusters.map { RecordID(EtcdCluster.kind, namespace: namespace, name: $0) }
                + spec.referencedSecrets.map { RecordID(Secret.kind, namespace: namespace, name: $0) })
    }
}
