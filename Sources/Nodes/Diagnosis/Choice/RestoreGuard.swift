import Inspectors
package import Archive
package import Etcd
package import Model

/// What `restore member` would harm that its user has not asked for.
package struct RestoreGuard: Sendable {
    package let own: EtcdMember
    package let sightings: [PeerSighting]
    package let disk: NodeFacts.Disk
    package let plan: StatePlan
    /// The ID of the restored cluster, whose members may already serve; nil in a dry run.
    package let restored: ClusterID?
    /// Whether other members may have been restored and started already.
    package var isFollowing: Bool = false
    /// The highest revision that the write-ahead log beside a damaged database can add to the backup.
    package var logReach: Int64 = 0

    package init(
        own: EtcdMember, sightings: [PeerSighting], disk: NodeFacts.Disk, plan: StatePlan, restored: ClusterID?,
        isFollowing: Bool = false
    ) {
        self.own = own
        self.sightings = sightings
        self.disk = disk
        self.plan = plan
        self.restored = restored
        self.isFollowing = isFollowing
    }

    /// Names the serving cluster from which this member would split off; nil if there is none.
    package var split: String? {
        let source: ClusterID = ClusterID(text: plan.backup.cluster.id) ?? 0
        let group: ServingGroup? = ServingGroup.all(among: sightings).first { group in
            group.cluster != restored && !group.members.allSatisfy(own.hasAddress)
                && (group.lists(own) || group.cluster == source
                    || RestoredCluster.isRestored(group.cluster, from: source))
        }
        let hidden: [String] = sightings.filter { $0.distrust != nil }.map(\.member.label)
        if group == nil, !isFollowing, hidden.count * 2 > sightings.count {
            return "\(hidden.listed) still run and may serve; this machine has no certificate to ask them"
        }
        return group.map {
            "a majority still serves (\($0.names.listed)), and this member would become a second cluster"
        }
    }

    /// Names the data that is newer than the state; nil if none is known.
    package var newerData: String? {
        let newer: String = "which is newer than the restored revision \(plan.revision)"
        if logReach > plan.revision {
            return "the write-ahead log on this disk may be newer than the restored revision \(plan.revision)"
        }
        // A member that was restored and has not served has only a raised revision.
        if let revision = disk.revision, disk.reach ?? 0 > plan.revision, !disk.isUnstarted {
            return "this disk has \(revision > plan.revision ? "revision \(revision)" : "a write-ahead log"), \(newer)"
        }
        return sightings.first { $0.cluster != restored && $0.revision ?? 0 > plan.revision }.map {
            "\($0.member.label) has revision \($0.revision ?? 0), \(newer)"
        }
    }
}
