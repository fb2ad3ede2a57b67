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
    /// Why the reported list is not used, as the end of a sentence; nil if it is, or if there is none.
    package let objection: String?

    /// Judges a state whose backup came from this version of etcd.
    ///
    /// A list that `isOfBackup` must fit the database; one from the change log can have later changes.
    package init(reported given: [EtcdMember]?, isOfBackup: Bool, stored: StoredMembers, etcdVersion: String) {
        let objection: String? = given.flatMap {
            Self.objection(to: $0, from: isOfBackup ? stored : StoredMembers(), version: EtcdVersion(etcdVersion))
        }
        self.objection = objection
        let reported: [EtcdMember]? = objection == nil ? given : nil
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
            reported: state.reportedMembers, isOfBackup: state.reportedMembers == state.plan.backup.members,
            stored: state.summary.membership, etcdVersion: state.plan.backup.etcdVersion)
    }

    /// Compares a list with all that a database is right about; `StoredMembers` says where it can be wrong.
    private static func objection(to reported: [EtcdMember], from stored: StoredMembers, version: EtcdVersion?)
        -> String?
    {
        guard reported.allSatisfy(\.isWellFormed) else { return "has a name or a URL that is not valid" }
        guard !stored.members.isEmpty else { return nil }
        let keepsFirstEntry: Bool = version.map { (EtcdVersion(3, 5, 1)...EtcdVersion(3, 5, 19)).contains($0) } ?? false
        for member in reported {
            guard let entry = (stored.members + stored.leftovers).first(where: { $0.id == member.id }) else {
                return "has the member \(member.label) (\(member.id)), which the database does not know"
            }
            let isRenamed: Bool = !entry.name.isEmpty && !member.name.isEmpty && entry.name != member.name
            let hasMoved: Bool = !entry.peerURLs.isEmpty && Set(entry.peerURLs) != Set(member.peerURLs)
            let hasLostVote: Bool = member.isLearner && !entry.isLearner
            if isRenamed || hasLostVote || hasMoved && !keepsFirstEntry {
                return "describes the member \(member.id) differently from the database"
            }
        }
        let lacking: EtcdMember? = stored.members.first { entry in !reported.contains { $0.id == entry.id } }
        return stored.isInDoubt ? nil : lacking.map { "lacks the member \($0.label) (\($0.id)) of the database" }
    }

    /// All that may be members.
    package var candidates: [EtcdMember] { isInDoubt ? members + leftovers : members }
}
