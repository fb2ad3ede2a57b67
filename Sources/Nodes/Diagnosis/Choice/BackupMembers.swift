package import Archive
package import Etcd
import Model

/// The members of a stored state: those that its cluster reported, or else those in its database.
package struct BackupMembers: Sendable, Equatable {
    /// The voters and learners.
    package let members: [EtcdMember]
    /// The other members that the database remembers.
    package let leftovers: [EtcdMember]
    /// Whether nothing proves which members are leftovers.
    package let isInDoubt: Bool
    /// Whether the cluster itself reported the list; only then are its peer URLs certain.
    package let isReported: Bool
    /// The raft index of the database.
    package let index: UInt64

    /// Judges a state whose backup came from this version of etcd.
    package init(reported: [EtcdMember]?, stored: StoredMembers, etcdVersion: String) {
        let listed: [EtcdMember] = reported ?? stored.members
        // From 3.6 on, etcd lists what the database remembers, also if raft does not know it (etcd-io/etcd#20967).
        let listsDatabase: Bool = EtcdVersion(etcdVersion).map { ($0.major, $0.minor) >= (3, 6) } ?? false
        let returned: Set<MemberID> = listsDatabase ? Set(stored.leftovers.map(\.id)) : []
        let kept: [EtcdMember] = listed.filter { !returned.contains($0.id) }
        members = kept
        leftovers = (stored.members + stored.leftovers).filter { entry in !kept.contains { $0.id == entry.id } }
        isInDoubt = reported == nil ? stored.isInDoubt : kept.count < listed.count
        isReported = reported != nil
        index = stored.index
    }

    package init(of state: StateFile) {
        self.init(
            reported: state.reportedMembers, stored: state.summary.membership,
            etcdVersion: state.plan.backup.etcdVersion)
    }

    /// All that may be members.
    package var candidates: [EtcdMember] { isInDoubt ? members + leftovers : members }
}
