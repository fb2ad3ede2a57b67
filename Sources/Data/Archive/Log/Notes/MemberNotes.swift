import Etcd

/// Detects changes of the member list, because a watch reports only keys.
///
/// Such a change is an entry of raft that makes no revision, so the list is read only after entries of that kind.
struct MemberNotes {
    private var position: RaftPosition?
    private var noted: [EtcdMember] = []
    private var isDue: Bool = true

    /// The list if it is the first one or has changed; nil also if the member does not answer, until a later call.
    mutating func change(at member: EtcdClient, _ present: RaftPosition, until deadline: ContinuousClock.Instant) async
        -> LogSegment.MemberNote?
    {
        let former: RaftPosition? = exchange(&position, with: present)
        if former.flatMap(present.entriesWithoutRevision) != 0 { isDue = true }
        guard isDue,
            let list = try? await TimelyAnswer.of(until: deadline, { try await member.memberList(linearizable: false) })
        else { return nil }
        isDue = false
        let members: [EtcdMember] = list.members.sorted { $0.id < $1.id }
        guard members != noted, !members.isEmpty, !list.isOfRemovedMember else { return nil }
        noted = members
        return LogSegment.MemberNote(revision: present.revision, members: members)
    }
}
