import Etcd
import Model

/// Judges from its record how far the recovery of an Imported cluster has come.
struct ImportedProgress: Sendable {
    /// The IDs of the clusters whose data belongs to the record.
    private let sources: Set<ClusterID>

    init(of record: EtcdCluster, backups: [EtcdBackup]) {
        sources = Set(
            ([record.status.clusterID] + backups.map(\.status.clusterID)).compactMap { ClusterID(text: $0) })
    }

    /// The ID of a cluster that was restored from the record's data, if most members answer for it, or all that answer.
    ///
    /// Any other cluster, such as that of members that started empty, is never accepted here.
    func restoredID(of record: EtcdCluster) -> String? {
        let status = record.status
        let voters = status.members.filter(\.isVoter)
        // The incarnation follows another cluster when all members answer for it. Until then, each has a message.
        let ids = voters.filter { $0.phase != .unreachable }.map { $0.foreignClusterID ?? status.incarnation }
        return ids.first { id in
            let count = ids.count { $0 == id }
            // A cluster can be restored with fewer members than it had.
            return id != status.clusterID && (count * 2 > voters.count || count == ids.count) && isRestored(id)
        }
    }

    /// Whether the record has accepted a restored cluster, which serves.
    func wasRestored(_ record: EtcdCluster) -> Bool { Self.serves(record) && isRestored(record.status.clusterID) }

    /// Whether the record's own cluster has a quorum and all its data.
    static func serves(_ record: EtcdCluster) -> Bool {
        record.status.readyMembers > 0 && record.status.incarnation == record.status.clusterID
            && !(record.history?.wentBack ?? false)
    }

    /// What is missing until the cluster with this ID serves and is protected; nil if nothing is.
    static func missing(in record: EtcdCluster, accepting id: String) -> String? {
        let status = record.status
        guard status.clusterID == id else { return "the controller has not accepted cluster \(id) yet" }
        let voters = status.members.count(where: \.isVoter)
        guard status.readyMembers >= max(1, voters) else {
            return "\(status.readyMembers) of \(voters.counted("member serves", "members serve"))"
        }
        guard let policy = protection(of: record) else { return nil }
        // The status shows only backups of the present incarnation.
        guard status.backup?.kept ?? 0 > 0 else { return "the restored cluster has no backup yet" }
        let isLogged =
            status.backup?.log?.incarnation == record.acceptedIncarnation && status.conditions[.logged]?.status == .true
        return policy.log == nil || isLogged ? nil : "the change log has not started yet"
    }

    /// The confirmed result, as a sentence without its subject.
    static func result(of record: EtcdCluster) -> String {
        let (status, policy) = (record.status, protection(of: record))
        let backups =
            policy.map { $0.log == nil ? "it has a new backup" : "it has a new backup, and its changes are recorded" }
            ?? "no backups are scheduled"
        let members = status.readyMembers.counted("member")
        return
            "the restored cluster \(status.clusterID) serves revision \(status.revision ?? 0) with \(members); \(backups)"
    }

    /// The backup policy, if the controller follows it now.
    private static func protection(of record: EtcdCluster) -> BackupPolicy? {
        record.spec.backup.flatMap { $0.suspend || record.spec.paused ? nil : $0 }
    }

    private func isRestored(_ text: String) -> Bool {
        ClusterID(text: text).map { id in sources.contains { RestoredCluster.isRestored(id, from: $0) } } ?? false
    }
}
