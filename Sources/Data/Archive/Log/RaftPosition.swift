import Etcd
import Model

/// How far a member has come; two positions show what cannot have happened between them.
struct RaftPosition: Equatable {
    var member: MemberID
    var term: UInt64
    /// The last applied entry; 0 if the server does not report it.
    var index: UInt64
    var revision: Int64

    /// Whether the same member has only applied further entries since an earlier position, without an election.
    func continues(_ former: RaftPosition) -> Bool {
        member == former.member && term == former.term && former.index > 0 && index >= former.index
            && revision >= former.revision
    }

    /// How many entries since an earlier position have made no revision, like the grant of a lease; nil if that is unknown.
    func entriesWithoutRevision(since former: RaftPosition) -> Int128? {
        continues(former) ? Int128(index - former.index) - (Int128(revision) - Int128(former.revision)) : nil
    }
}

extension RaftPosition {
    init(_ status: EtcdStatus) {
        self.init(
            member: status.header.memberID, term: status.raftTerm, index: status.raftAppliedIndex,
            revision: status.header.revision)
    }
}
