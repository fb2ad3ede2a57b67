import Inspectors
package import Model

/// Decides which etcd cluster a record is for, by the cluster ID that etcd assigned.
///
/// A record is for the first cluster found at its endpoints. If another cluster answers there later, a finding reports
/// it, and a person must accept the new cluster ID. Backups of an imported cluster follow the cluster that
/// answers, unless the record has left it. Each cluster ID has its own incarnation, so that retention of one never
/// removes backups of the other.
package struct ClusterIdentity {
    /// Stores the cluster ID that the members agree on; returns whether backups now go to another incarnation.
    package static func settle(_ cluster: inout EtcdCluster, by health: HealthObservation) -> Bool {
        // Members of different clusters have a finding of their own. A cluster that did not answer is not accepted
        // either.
        guard let id = health.clusterID, health.clusterIDs.contains(id) else { return false }
        if health.expectedClusterID == nil, !health.strangers.isEmpty || !health.separateEndpoints.isEmpty {
            return false
        }
        let text = id.text
        let isAccepted = cluster.metadata.annotations[EtcdCluster.acceptedClusterID] == text
        guard !cluster.formerClusterIDs.contains(text) else { return false }
        if isAccepted, cluster.spec.provider == .imported { accept(text, &cluster, at: health.takenAt) }
        if cluster.status.clusterID.isEmpty || isAccepted { cluster.status.clusterID = text }
        // The incarnation of a Local cluster names its data directories, so the controller assigns it.
        guard cluster.spec.provider == .imported, cluster.status.incarnation != text else { return false }
        let hadOne = !cluster.status.incarnation.isEmpty
        cluster.status.incarnation = text
        return hadOne
    }

    /// Leaves the present cluster for an accepted one, and notes that as a person's choice.
    ///
    /// The sync of a node chooses nothing; it has left the present cluster already.
    private static func accept(_ id: String, _ cluster: inout EtcdCluster, at time: Timestamp) {
        let present: String = cluster.status.clusterID
        guard !present.isEmpty, present != id, !cluster.formerClusterIDs.contains(present) else { return }
        var acceptance: ClusterAcceptance = ClusterAcceptance()
        (acceptance.clusterID, acceptance.before) = (id, cluster.everLeftClusterIDs + [present])
        acceptance.time = time.wholeSeconds
        cluster.status.acceptances = cluster.status.acceptances.suffix(7) + [acceptance]
        leave(present, &cluster)
    }

    /// Notes that the record is no longer for a cluster, whose nodes may still return.
    static func leave(_ id: String, _ cluster: inout EtcdCluster) {
        guard !id.isEmpty, id != cluster.wantedClusterID, !cluster.formerClusterIDs.contains(id) else { return }
        cluster.formerClusterIDs.append(id)
        if cluster.status.members.count > cluster.formerSize ?? 0 { cluster.formerSize = cluster.status.members.count }
    }

    /// Stores the highest revision of the cluster, or that the revision went back.
    package static func followHistory(_ cluster: inout EtcdCluster, by health: HealthObservation) {
        cluster.status.history = HistoryJudge(health, of: cluster).history
        if cluster.metadata.annotations[EtcdCluster.givenUpIncarnation] != cluster.acceptedIncarnation {
            cluster.metadata.annotations[EtcdCluster.givenUpIncarnation] = nil
        }
        // The annotation must not accept a later loss.
        if !(cluster.history?.wentBack ?? false) { cluster.metadata.annotations[EtcdCluster.acceptedLoss] = nil }
    }

    /// Stores the revision of the newest backup if no observation has seen one as high.
    package static func followHistory(_ cluster: inout EtcdCluster, by backup: EtcdBackup) {
        guard let history = cluster.history, !history.wentBack, backup.status.clusterID == history.clusterID,
            !backup.isInDoubt, !cluster.status.doubtedMembers.contains(where: { $0.name == backup.status.member }),
            let revision = backup.status.revision, revision > history.highestRevision,
            let start = backup.status.startTime, history.acceptedTime.map({ start > $0 }) ?? true,
            cluster.metadata.creationTimestamp.map({ start >= $0 }) ?? true
        else { return }
        cluster.status.history?.highestRevision = revision
        cluster.status.history?.seenTime = backup.status.completionTime
    }

    /// Stores that the cluster lacks a change that its change log has; that counts like a revision that went back.
    ///
    /// While members are doubted, the stored change may be the wrong one, and its withdrawal decides.
    static func noteFork(_ cluster: inout EtcdCluster, lacking revision: Int64) {
        guard var history = cluster.history, !history.wentBack, cluster.status.doubtedMembers.isEmpty,
            cluster.status.backup?.log?.incarnation == cluster.acceptedIncarnation
        else { return }
        history.forkedRevision = revision
        history.highestRevision = max(history.highestRevision, revision)
        cluster.status.history = history
    }

    /// Takes an accepted loss from the backups if the record does not know it, for example because it was created again.
    ///
    /// Otherwise the present changes would be added to the log of the lost history.
    package static func recallAcceptance(_ cluster: inout EtcdCluster, from backups: [EtcdBackup]) {
        guard let history = cluster.history, history.acceptedTime == nil,
            let second = acceptances(of: cluster.status.incarnation, among: backups).first
        else { return }
        cluster.status.history?.acceptedTime = Timestamp(secondsSinceEpoch: second)
    }

    /// The incarnations of backups that belong to one incarnation of a cluster, the last accepted one first.
    package static func histories(of incarnation: String, among backups: [EtcdBackup]) -> [String] {
        acceptances(of: incarnation, among: backups).map { "\(incarnation)\(EtcdCluster.acceptedInfix)\($0)" }
            + [incarnation]
    }

    /// The seconds at which losses were accepted, the last one first.
    private static func acceptances(of incarnation: String, among backups: [EtcdBackup]) -> [Int64] {
        let start = incarnation + EtcdCluster.acceptedInfix
        let names = Set(backups.map(\.status.incarnation)).filter { $0.hasPrefix(start) }
        return names.compactMap { UInt32($0.dropFirst(start.count)) }.map { Int64($0) }.sorted(by: >)
    }

    /// Whether a member belongs to the cluster whose backup has this `incarnation`.
    package static func isMember(_ sample: StatusSample, of cluster: EtcdCluster, incarnation: String) -> Bool {
        let wanted = cluster.spec.provider == .imported ? incarnation : cluster.status.clusterID
        return sample.clusterID.text == wanted
    }
}
