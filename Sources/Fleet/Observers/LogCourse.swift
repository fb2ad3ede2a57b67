import Model

/// What stays equal in a cluster's raft log as long as all its entries are writes of keys.
///
/// A change of the members is an entry that makes no revision. So the answers that a probe has anyway show when a member
/// list may be outdated.
struct LogCourse: Sendable, Equatable {
    private let term: UInt64
    private let entriesWithoutRevision: Int64

    /// Takes the member that has applied most; nil if none has answered.
    init?(of members: [MemberHealth]) {
        let samples: [StatusSample] = members.compactMap { $0.status.answer?.answer }
        guard let newest = samples.max(by: { $0.raftAppliedIndex < $1.raftAppliedIndex }) else { return nil }
        term = newest.raftTerm
        entriesWithoutRevision = Int64(clamping: newest.raftAppliedIndex) - newest.revision
    }
}
