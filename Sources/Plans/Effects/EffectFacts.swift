package import Model

/// The other records on which the effects of a write depend.
package struct EffectFacts {
    /// A group of records that ``WriteEffects/needs(_:replacing:of:)`` asks for.
    package enum Need {
        /// The clusters that the written gateway serves or names.
        case clustersOfGateway
        /// The clusters that name the written Secret.
        case usersOfSecret
        case allClusters
        case hosts
        case rollouts
        case migrationsOfNamespace
    }

    package var clusters: [EtcdCluster] = []
    package var hosts: [EtcdHost] = []
    package var rollouts: [EtcdRollout] = []
    package var migrations: [EtcdMigration] = []
    let now: Timestamp

    package init(now: Timestamp) { self.now = now }

    /// The clusters by the names of the Secrets that their specs refer to.
    package static func bySecret(_ clusters: [EtcdCluster]) -> [String: [EtcdCluster]] {
        var users: [String: [EtcdCluster]] = [:]
        for cluster in clusters {
            for name in cluster.spec.encoded.referencedSecrets {
                users[name, default: []].append(cluster)
            }
        }
        return users
    }

    /// The machines as placement sees them, the controller's own first; `changed` stands for the record of its name.
    package func machines(with changed: EtcdHost? = nil) -> [HostView] {
        var machines: [HostView] = []
        for stored in hosts {
            var record: EtcdHost = stored
            if let changed, changed.metadata.name == stored.metadata.name {
                record.metadata.labels = changed.metadata.labels
                record.spec = changed.spec
            }
            let isOwn: Bool = record.metadata.name == HostName.own
            let machine: HostView = HostView(record, isOwn: isOwn, isSilent: !isOwn && !record.status.answers, at: now)
            machines.insert(machine, at: isOwn ? 0 : machines.endIndex)
        }
        return machines
    }
}
