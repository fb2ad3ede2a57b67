package import Model

/// What ``ClusterPlan`` needs beside the record and the observation.
package struct DecisionFacts {
    /// The etcd versions that are installed on the members' hosts.
    package var installed: HostVersions
    /// What is known for a change of the etcd version, with all backups of the cluster if it waits for one.
    package var upgrade: UpgradeEvidence
    package var oldClients: OldClients
    package var placement: Placement
    /// The rollouts of all namespaces; they are read only if the members lack settings of the spec.
    package var rollouts: [EtcdRollout] = []

    package init(installed: HostVersions, upgrade: UpgradeEvidence, oldClients: OldClients, placement: Placement) {
        (self.installed, self.upgrade, self.oldClients, self.placement) = (installed, upgrade, oldClients, placement)
    }
}

/// What is needed to carry out a decision; each field is read only for the decision that it names.
package struct ChangeFacts {
    /// For `extend`: the next member, after it was planned.
    package var newMember: MemberStatus?
    /// For `configure`: whether users are being changed; no member gets another version meanwhile.
    package var areUsersChanging: Bool = false
    /// For a defragmentation: the backups and the migrations of the cluster's namespace.
    package var backups: [EtcdBackup] = []
    package var migrations: [EtcdMigration] = []

    package init() {}
}

/// The failure of a change of the member list that etcd rejects only because the last one was a moment ago.
package struct YoungMembership: Error {
    package init() {}
}

/// What is done for a change to the members.
package enum ChangeEffect: Equatable, Sendable {
    /// Starts the job that makes the stored change.
    case make(ClusterAction)
    /// Drops the result of that job, and all that was observed before: the members have changed, whatever it is.
    case conclude
    case retirePorts(MemberStatus)
    /// Adds an entry to the raft log that changes nothing.
    case proposeNothing
    /// Drops the last comparison of the members, which is too old, and starts one unless it is running.
    ///
    /// `before` is the time of reads before the change; `versions` must accept the flags of the spec.
    case compare(before: Int64?, versions: [String])
    /// Creates the record of a backup, unless an interrupted pass has done so.
    case backUp(EtcdBackup)
}

extension EtcdBackup {
    /// The backup that is requested before something is done to a cluster.
    init(of cluster: EtcdCluster, before work: String, at now: Timestamp) {
        self.init()
        let stamp = now.description.filter(\.isNumber)
        metadata = ObjectMeta(name: "\(cluster.metadata.name)-\(work)-\(stamp)", namespace: cluster.metadata.namespace)
        metadata.labels = [EtcdCluster.label: cluster.metadata.name]
        spec.clusterRef = LocalReference(name: cluster.metadata.name)
    }
}
