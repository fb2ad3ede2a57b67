package import Model

/// Creates the record of every enabled inspection of a cluster, and deletes those of disabled ones.
package enum OwnedInspectionStage: ClusterStage {
    /// The records with the names of the cluster's inspections, by their type in that name.
    package typealias Facts = [InspectionType: EtcdInspection]

    package enum Effect: Equatable, Sendable {
        case apply(EtcdInspection)
        case delete(EtcdInspection)
    }

    package static func step(_ cluster: EtcdCluster, _ found: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Effect
    > {
        var step: Step<EtcdCluster, Effect> = Step(cluster)
        var inspections: [EtcdInspection] = []
        for type in InspectionType.allCases {
            let (settings, existing) = (cluster.spec.inspections[type], found[type])
            let isOwned = existing?.metadata.ownerReferences.contains { $0.uid == cluster.metadata.uid } ?? true
            // A record of this name that another client created is left unchanged.
            guard isOwned else { continue }
            // A checkup would judge the flags and the backups that a standby has only until it serves.
            guard settings.enabled, type != .checkup || !cluster.status.isFollowing else {
                if let existing { step.effects.append(.delete(existing)) }
                continue
            }
            var wanted = existing ?? EtcdInspection()
            if existing == nil {
                wanted.metadata = ObjectMeta(
                    name: EtcdCluster.inspectionName(type, of: cluster.metadata.name),
                    namespace: cluster.metadata.namespace)
                wanted.metadata.ownerReferences = [OwnerReference(to: cluster)]
                wanted.metadata.labels[EtcdCluster.label] = cluster.metadata.name
            }
            wanted.spec.clusterRef = LocalReference(name: cluster.metadata.name)
            wanted.spec.type = type
            wanted.spec.interval = settings.interval
            wanted.spec.timeout = settings.timeout
            wanted.spec.thresholds = settings.thresholds
            wanted.spec.checks = type == .checkup ? cluster.spec.inspections.checkup.checks : [:]
            wanted.spec.suspend =
                cluster.isRetired || cluster.status.phase == .hibernated
                || HibernationPlan(cluster: cluster).early == .rest
            wanted.applyDefaults()
            if wanted != existing { step.effects.append(.apply(wanted)) }
            inspections.append(wanted)
        }
        pass.observed.inspections = inspections
        return step
    }
}
