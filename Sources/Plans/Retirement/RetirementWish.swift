package import Model

/// What the stored records ask of a cluster's retirement.
package enum RetirementWish: Equatable, Sendable {
    /// The cluster is not retired, and is not to be.
    case none
    case follow(RetirementOrder, of: EtcdMigration)
    /// The migration is deleted, so the cluster stays retired.
    case remain
    case release

    /// `migrations` are all those of the cluster's namespace.
    package init(for cluster: EtcdCluster, among migrations: [EtcdMigration]) {
        guard let retirement = cluster.status.retirement else {
            self = .none
            // A destination first finishes its restore.
            guard cluster.spec.provider != .local || cluster.hasServingData else { return }
            for migration in migrations {
                guard let order = RetirementOrder(of: migration, for: cluster) else { continue }
                self = .follow(order, of: migration)
                return
            }
            return
        }
        if let migration = cluster.retiringMigration(among: migrations) {
            self = RetirementOrder(of: migration, for: cluster).map { .follow($0, of: migration) } ?? .release
        } else {
            let isAsked: Bool = cluster.metadata.annotations[ClusterRetirement.release] == retirement.successor
            self = isAsked || retirement.state == .releasing ? .release : .remain
        }
    }

    /// What the cluster does while it stays retired; nil if it does not.
    var need: RetirementOrder.Need? {
        switch self {
        case .none, .release: nil
        case .follow(let order, _): order.need
        case .remain: .stop
        }
    }

    /// Whether a job may set the freeze with this tag, by the records that it has just read.
    package static func wantsFreeze(_ tag: String, of cluster: EtcdCluster, among migrations: [EtcdMigration]) -> Bool {
        // A record from the controller's own backup may be older than a rollback.
        guard cluster.isRetired, cluster.status.retirement?.freezeTag == tag,
            cluster.metadata.annotations[ObjectMeta.heldKey] == nil
        else { return false }
        switch RetirementWish(for: cluster, among: migrations) {
        case .none, .release: return false
        case .follow(let order, _): return order.need != .serveMigration && order.freezeTag == tag
        case .remain: return true
        }
    }
}

extension EtcdCluster {
    /// The migration that has retired the cluster; nil if it is deleted, or if the cluster was undeleted under another name.
    package func retiringMigration(among migrations: [EtcdMigration]) -> EtcdMigration? {
        migrations.first {
            $0.metadata.uid == status.retirement?.migrationUID
                && [$0.spec.sourceRef.name, $0.spec.destinationRef.name].contains(metadata.name)
        }
    }

    /// Whether the members of a Local cluster were created, and have served or are being recovered.
    fileprivate var hasServingData: Bool {
        isBeingRecovered || !status.members.isEmpty && !status.isFollowing && !isBeingRestored
    }
}
