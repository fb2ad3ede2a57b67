extension EtcdClient {
    /// The hash at the newest revision if that is still `revision`; nil if the member has a newer one.
    ///
    /// This request avoids the cached answer that `mustBeRequestedAgain(at:)` detects.
    ///
    /// - Throws: the errors of `hashKV(revision:timeout:)`.
    public func newestHashKV(
        at revision: Int64, timeout: Duration = .seconds(60)
    ) async throws(EtcdError) -> HashKV? {
        let newest = try await hashKV(revision: 0, timeout: timeout)
        return newest.header.revision == revision ? newest : nil
    }
}

extension Collection<HashKV> {
    /// Whether hashes of several members at `revision` must be requested again with `newestHashKV(at:timeout:)`.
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
