extension Collection<HashKV> {
    /// Whether hashes of several members at `revision` must be requested again with the revision 0.
    ///
    /// From etcd 3.5.5 on, a member that is compacted at its newest revision answers from a cache, with the compact
    /// revision before that. A restarted member or a restored copy has no such cache. For the same data their answers
    /// then differ in hash and compact revision, until the next write.
    public func mustBeRequestedAgain(at revision: Int64) -> Bool {
        let compactRevisions = Set(map(\.compactRevision))
        return compactRevisions.count > 1 && compactRevisions.contains(revision)
            && allSatisfy { $0.header.revision == revision }
    }
}
