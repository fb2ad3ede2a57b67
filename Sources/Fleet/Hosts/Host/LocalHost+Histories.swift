public import Etcd

/// Surveyed data is compared with that of other machines by the prints of its last writes.
extension LocalHost {
    /// The last writes of surveyed data up to a revision.
    public func lastWrites(of member: MemberIdentity, upTo revision: Int64) async throws -> [WritePrint] {
        try await copy(of: member).lastWrites(upTo: revision)
    }

    /// Whether surveyed data has these writes; nil if a compaction hides the answer.
    public func hasWrites(_ prints: [WritePrint], in member: MemberIdentity) async throws -> Bool? {
        try await copy(of: member).hasWrites(prints)
    }
}
