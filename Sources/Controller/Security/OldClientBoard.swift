import Model
import Plans
import Synchronization

/// The connections of clients to one member, by whether they use TLS.
struct ConnectionsByTLS: Equatable, Sendable {
    var plain = 0
    var encrypted = 0

    /// Counts them in the profile of etcd's goroutines, in the text form of Go (`debug=1`).
    ///
    /// Each connection has one goroutine that waits for its next bytes. The reading functions on its stack show whether
    /// it decrypts them. etcd also connects to itself, and these connections do not count.
    init(profile: String) {
        for entry in profile.split(separator: "\n\n") {
            // The first entry follows the title.
            let head = entry.split(separator: "\n").first { $0.contains(" @ ") }
            guard let count = head?.split(separator: " ").first.flatMap({ Int($0) }) else { continue }
            // Only connections to other members have this type.
            guard !entry.contains("transport.timeoutConn.Read") else { continue }
            let isServing = entry.contains("cmux.(*MuxConn).Read")
            guard isServing || entry.contains("transport.(*http2Client).reader") else { continue }
            let change = isServing ? count : -count
            if entry.contains("crypto/tls.(*Conn).Read") { encrypted += change } else { plain += change }
        }
        (plain, encrypted) = (max(0, plain), max(0, encrypted))
    }

    /// Creates counts.
    init(plain: Int = 0, encrypted: Int = 0) { (self.plain, self.encrypted) = (plain, encrypted) }
}

/// The last counts of clients for each cluster that changes between connections with and without TLS.
final class OldClientBoard: Sendable {
    private let entries: Mutex<[String: OldClientCount]> = Mutex([:])

    /// Stores the connections in the old way to each member; nil for a member that does not show them.
    func put(_ counts: [String: Int?], of cluster: EtcdCluster, at now: Timestamp) {
        let uid: String = cluster.metadata.uid
        entries.withLock { $0[uid] = OldClientCount(counts, after: $0[uid], at: now) }
    }

    /// Whether the clients of a cluster must be counted again.
    func isDue(_ cluster: EtcdCluster, at now: Timestamp) -> Bool {
        entries.withLock { $0[cluster.metadata.uid] }?.isOld(at: now) ?? true
    }

    /// Removes the counts of a cluster after its change.
    func forget(_ cluster: EtcdCluster) { entries.withLock { $0[cluster.metadata.uid] = nil } }

    /// What is known about the clients of a cluster.
    func verdict(on cluster: EtcdCluster, at now: Timestamp) -> OldClients {
        OldClientCount.verdict(on: cluster, by: entries.withLock { $0[cluster.metadata.uid] }, at: now)
    }
}
