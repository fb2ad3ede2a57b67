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
    private struct Entry {
        var counts: [String: Int] = [:]
        var problem: String?
        var quietSince: Timestamp?
        var time: Timestamp
    }

    /// The time between two counts.
    private static let interval = Duration.seconds(5)

    /// How long no client may be connected in the old way before members reject it.
    static let patience = Duration.seconds(60)

    private let entries = Mutex<[String: Entry]>([:])

    /// Stores the connections in the old way to each member; nil for a member that does not show them.
    func put(_ counts: [String: Int?], of cluster: EtcdCluster, at now: Timestamp) {
        let unknown = counts.filter { $0.value == nil }.keys.sorted()
        let connected = counts.compactMapValues(\.self).filter { $0.value > 0 }
        entries.withLock { entries in
            // Clients may have come and gone if no count was made for a while.
            let last = entries[cluster.metadata.uid].flatMap { now - $0.time < Self.patience ? $0 : nil }
            entries[cluster.metadata.uid] = Entry(
                counts: connected,
                problem: unknown.isEmpty ? nil : "\(unknown.joined(separator: ", ")) did not answer",
                quietSince: unknown.isEmpty && connected.isEmpty ? last?.quietSince ?? now : nil, time: now)
        }
    }

    /// Whether the clients of a cluster must be counted again.
    func isDue(_ cluster: EtcdCluster, at now: Timestamp) -> Bool {
        guard let time = entries.withLock({ $0[cluster.metadata.uid]?.time }) else { return true }
        return now - time >= Self.interval || time > now
    }

    /// Removes the counts of a cluster after its change.
    func forget(_ cluster: EtcdCluster) { entries.withLock { $0[cluster.metadata.uid] = nil } }

    /// What is known about the clients of a cluster.
    func verdict(on cluster: EtcdCluster, at now: Timestamp) -> OldClients {
        if cluster.metadata.annotations[EtcdCluster.dropOldClients] == "true" { return .gone }
        guard let entry = entries.withLock({ $0[cluster.metadata.uid] }) else { return .quiet }
        if !entry.counts.isEmpty { return .connected(entry.counts) }
        if let problem = entry.problem { return .unknown(problem) }
        // An old count says nothing about clients that have connected since.
        guard let since = entry.quietSince, now - since >= Self.patience, now - entry.time < Self.patience else {
            return .quiet
        }
        return .gone
    }
}
