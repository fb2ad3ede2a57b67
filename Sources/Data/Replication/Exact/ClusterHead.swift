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

    static func name(_ cluster: EtcdEndpoints) -> String { cluster.preferred.endpoint.url }
}
