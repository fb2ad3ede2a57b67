import Etcd
import Transport

/// Reads the latest revision of a cluster.
enum ClusterHead {
    /// Reads the latest revision with a linearizable read, so it includes all acknowledged writes.
    static func read(_ cluster: EtcdEndpoints, timeout: Duration? = nil) async throws(EtcdError) -> ResponseHeader {
        try await cluster.perform { (client) throws(EtcdError) in
            // The key rarely exists. Only the header of the answer is used.
            try await client.range(RangeRequest(.key([0]), content: .countOnly), timeout: timeout).header
        }
    }

    /// Whether a cluster has compacted a revision, so that it cannot be read.
    static func isCompacted(_ revision: Int64, in cluster: EtcdEndpoints) async throws(EtcdError) -> Bool {
        do throws(EtcdError) {
            _ = try await cluster.perform { (client) throws(EtcdError) in
                try await client.range(RangeRequest(.key([0]), content: .countOnly, revision: revision))
            }
            return false
        } catch {
            guard error.code == .compacted else { throw error }
            return true
        }
    }

    /// The revision at which a cluster is compacted, if it was at `known` before.
    static func compaction(of cluster: EtcdEndpoints, from known: Int64) async throws(EtcdError) -> Int64 {
        // The revision of a compaction can still be read, but no earlier one.
        var low: Int64 = max(known, 1)
        guard try await isCompacted(low, in: cluster) else { return known }
        var high: Int64 = try await read(cluster).revision
        while high - low > 1 {
            let middle: Int64 = low + (high - low) / 2
            if try await isCompacted(middle, in: cluster) { low = middle } else { high = middle }
        }
        return high
    }

    static func name(_ cluster: EtcdEndpoints) -> String { cluster.preferred.endpoint.url }
}
