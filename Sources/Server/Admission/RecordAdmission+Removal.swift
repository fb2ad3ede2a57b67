public import Model
import Store

/// Protects data from accidental deletion.
extension RecordAdmission {
    /// What the deletion of a record means for what still runs, as warnings.
    public func consequences(ofRemoving record: Value, of kind: Kind) async -> [String] {
        guard kind == EtcdGateway.kind else { return [] }
        do throws(StoreError) {
            return try await GatewayRules(store: store).consequence(ofRemoving: record).map { [$0] } ?? []
        } catch {
            return ["the controller cannot check whether clients return to former data: \(error)"]
        }
    }

    /// Whether a record may be deleted.
    ///
    /// - Parameters:
    ///   - record: The stored document.
    ///   - kind: The kind.
    /// - Returns: Why it may not be deleted, with the remedy; nil if it may.
    public func objection(toRemoving record: Value, of kind: Kind) async -> String? {
        if let objection = OriginRules.objection(toRemoving: record, of: kind) { return objection }
        do throws(StoreError) {
            if let loss = try await loss(byRemoving: record, of: kind) { return loss }
            return try await PruningRules(store: store).objection(toRemoving: record, of: kind)
        } catch {
            return "the controller cannot check whether data would be lost: \(error); try again"
        }
    }

    private func loss(byRemoving record: Value, of kind: Kind) async throws(StoreError) -> String? {
        switch kind {
        case EtcdCluster.kind: return protection(of: record)
        case EtcdGateway.kind: return protection(ofGateway: record)
        case EtcdHost.kind: return try await residents(of: record)
        case EtcdHostPool.kind: return try await PoolRules(store: store).objection(toRemoving: record)
        case EtcdMigration.kind: return try await undeclaredStorage(behind: record)
        case EtcdRelease.kind: return try await ReleaseRules(store: store).objection(toRemoving: record)
        case Secret.kind:
            if let objection = try await AuthorityRules(store: store).objection(toRemoving: record) {
                return objection
            }
            return try await needers(ofSecret: record)
        case Namespace.kind: return try await protectedContent(of: record)
        default: return nil
        }
    }

    private func protection(of record: Value) -> String? {
        // A record that cannot be read may belong to a cluster with data.
        guard let cluster = try? EtcdCluster(document: record) else {
            return "it cannot be read and may hold data; set spec.deletionProtection to false first"
        }
        guard cluster.isProtectedFromDeletion else { return nil }
        let why = cluster.spec.deletionProtection ?? false ? "it is protected" : "it holds data and is protected"
        return "\(why); to delete it, run \(cluster.metadata.command("delete ec \(cluster.metadata.name) --unprotect"))"
    }

    private func protection(ofGateway record: Value) -> String? {
        guard let gateway = try? EtcdGateway(document: record) else { return nil }
        // After the deletion of a custom resource, the mirror decides whether clients still need the gateway.
        guard RecordOrigin(of: record)?.isDeleted != true || gateway.spec.deletionProtection == true,
            let why = gateway.protectionFromDeletion
        else { return nil }
        return "\(why); to delete it, run \(gateway.metadata.command("delete eg \(gateway.metadata.name) --unprotect"))"
    }

    /// A new controller finds a storage that the destination has only inherited through the migration.
    ///
    /// A set of manifests is judged by `DestinationStorage`. A custom resource is gone before its record is deleted, and
    /// the deletion of a migration that has not completed is a way to end it.
    private func undeclaredStorage(behind record: Value) async throws(StoreError) -> String? {
        guard ProposedSet.current == nil, RecordOrigin(of: record)?.isDeleted != true,
            let migration = try? EtcdMigration(document: record), migration.status.phase == .completed
        else { return nil }
        let name: String = migration.spec.destinationRef.name
        guard let cluster = try await store.find(EtcdCluster.self, named: name, in: migration.metadata.namespace),
            cluster.metadata.isApplied, cluster.metadata.deletionTimestamp == nil, cluster.status.retirement == nil,
            let field = cluster.outsideStorageField, !cluster.declares("backup", field), !cluster.declares("restore")
        else { return nil }
        let show: ShellCommand = cluster.metadata.command("get ec \(name) -o yaml")
        return "the manifest of EtcdCluster \"\(name)\" lacks spec.backup.\(field), so a new controller would find no "
            + "backups and start it empty; copy spec.backup from the output of \(show), and apply the manifest first"
    }

    /// Without its keys, the backups encrypted with them cannot be read.
    private func needers(ofSecret record: Value) async throws(StoreError) -> String? {
        guard let secret = try? Secret(document: record),
            secret.metadata.annotations[Secret.deletionProtection] != "false"
        else { return nil }
        guard let needers = try await needers(of: nil, in: secret) else { return nil }
        return
            "\(needers) cannot be read without its keys; keep a copy of the keys, then run "
            + "\(secret.metadata.command("delete secret \(secret.metadata.name) --unprotect"))"
    }

    private func protectedContent(of record: Value) async throws(StoreError) -> String? {
        let name = record[path: "metadata", "name"]?.string ?? ""
        for gateway in try await store.list(StoreQuery(EtcdGateway.kind, namespace: name)).records {
            guard let why = protection(ofGateway: gateway.document) else { continue }
            return "it contains EtcdGateway \"\(gateway.id.name)\": \(why)"
        }
        let protected = try await store.list(StoreQuery(EtcdCluster.kind, namespace: name)).records
            .filter { protection(of: $0.document) != nil }
        guard let first = protected.first else { return try await neededKeys(in: name) }
        let others = protected.count == 1 ? "" : " and \(protected.count - 1) more"
        return
            "it contains EtcdCluster \"\(first.id.name)\"\(others), which \(protected.count == 1 ? "is" : "are") "
            + "protected; delete the clusters first"
    }

    /// The first Secret of a namespace whose keys backups need, with the remedy; nil if there is none.
    private func neededKeys(in namespace: String) async throws(StoreError) -> String? {
        let users: KeyUsers = try await keyUsers(in: namespace)
        for name in Set(users.clusters.keys).union(users.backups.keys).sorted() {
            guard let secret = try await store.find(Secret.self, named: name, in: namespace),
                let needers = try await needers(ofSecret: secret.document)
            else { continue }
            return "it contains Secret \"\(name)\": \(needers)"
        }
        return nil
    }
}
