import Model

/// Reads the hashes that a member kept when it compacted, from etcd 3.5.5 on.
public struct KeptHashes: Sendable {
    private let client: EtcdClient

    public init(_ client: EtcdClient) { self.client = client }

    /// The hash of the compaction at a revision.
    ///
    /// A member that has kept none refuses a revision before its last compaction at no cost. At the revision of its last
    /// compaction it computes a new hash, whose compact revision is that revision.
    ///
    /// - Throws: `EtcdError` with `compacted` or `futureRevision` if the revision is not available.
    public func hash(at revision: Int64, timeout: Duration) async throws(EtcdError) -> HashKV {
        let start: ContinuousClock.Instant = .now
        let hash: HashKV = try await client.call(.hashKV, timeout: timeout) { $0.int64(1, revision) }
        if hash.compactRevision >= revision { client.noteHold?(.now - start) }
        return hash
    }
}
