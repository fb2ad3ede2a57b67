import Model

/// Decides whether a record stays although its custom resource is deleted; admission decides that for clusters.
///
/// Removing a manifest from a chart must not take an address from running Pods, forget a route or lift a freeze.
struct RecordProtection {
    /// The annotation of a resource whose record is deleted nevertheless.
    static let key: String = "lodestone.dev/unprotect"

    private let facts: MirrorFacts

    init(_ facts: MirrorFacts) { self.facts = facts }

    /// Why the record must stay; nil if it can go.
    var cause: String? {
        guard facts.resource?.isUnprotected != true else { return nil }
        switch facts.kind {
        case EtcdGateway.kind: return EtcdGateway(reading: facts.record).flatMap(cause(of:))
        case EtcdMigration.kind: return EtcdMigration(reading: facts.record).flatMap(cause(of:))
        case EtcdBackup.kind:
            guard facts.isNamespaceDeleted, let backup = EtcdBackup(reading: facts.record) else { return nil }
            return backup.status.phase == .succeeded && backup.spec.deletionPolicy == .retain
                ? "its namespace is deleted, and a restored resource needs the backup" : nil
        default: return nil
        }
    }

    private func cluster(_ name: String) -> EtcdCluster? {
        facts.clusters.first { $0.metadata.name == name && $0.metadata.deletionTimestamp == nil }
    }

    private func cause(of gateway: EtcdGateway) -> String? {
        guard let served = cluster(gateway.clusterName) else { return nil }
        if let former = gateway.route?.formerClusters.last(where: { cluster($0) != nil }) {
            return "it keeps the clients of \(former) at \(served.metadata.name), away from the former data"
        }
        if !served.metadata.hasDeletedResource, let protection = gateway.protectionFromDeletion { return protection }
        // The Secrets of a cluster go with its resource.
        let rivals: [EtcdGateway] = facts.gateways.filter {
            $0.metadata.name != facts.name && !$0.metadata.hasDeletedResource
        }
        guard served.spec.provider == .local, served.metadata.annotations[RecordOrigin.key] != nil,
            !served.metadata.hasDeletedResource,
            EtcdGateway.forClients(of: served, among: rivals + [gateway])?.metadata.name == facts.name
        else { return nil }
        return "running Pods can have its address from Secret \"\(served.clientSecret)\"; new Pods get another one"
    }

    private func cause(of migration: EtcdMigration) -> String? {
        let (spec, status) = (migration.spec, migration.status)
        // A retired cluster stays retired without the migration.
        guard status.retiredCluster.isEmpty, status.wayBack?.state != .returned else {
            return status.wayBack?.isActive == true ? "it keeps the way back to \(spec.sourceRef.name)" : nil
        }
        let left: String? =
            switch status.phase {
            case .cutOver: spec.sourceRef.name
            case .completed where spec.selection.isEmpty && spec.cutover.source == .frozen: spec.sourceRef.name
            case .rolledBack where migration.isDestinationFrozen: spec.destinationRef.name
            default: nil
            }
        return left.flatMap(cluster).map {
            "it keeps clients from writing to \($0.metadata.name), which they have left"
        }
    }
}

extension ObjectMeta {
    /// Whether the custom resource of the record was deleted on purpose.
    var hasDeletedResource: Bool { RecordOrigin(annotation: annotations[RecordOrigin.key])?.isDeleted ?? false }
}
