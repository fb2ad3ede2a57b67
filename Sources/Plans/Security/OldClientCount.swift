package import Model

/// The last count of the clients that connect in the old way, while a cluster changes to TLS or back.
package struct OldClientCount: Sendable {
    /// The connections to each member that has any.
    private let connected: [String: Int]
    private let problem: String?
    private let quietSince: Timestamp?
    private let time: Timestamp

    /// The time between two counts.
    private static let interval: Duration = .seconds(5)

    /// How long no client may be connected in the old way before members reject it.
    private static let patience: Duration = .seconds(60)

    /// `counts` has the connections in the old way to each member; nil for a member that does not show them.
    package init(_ counts: [String: Int?], after last: OldClientCount?, at now: Timestamp) {
        let unknown: [String] = counts.filter { $0.value == nil }.keys.sorted()
        // Clients may have come and gone if no count was made for a while.
        let recent: OldClientCount? = last.flatMap { now - $0.time < Self.patience ? $0 : nil }
        connected = counts.compactMapValues(\.self).filter { $0.value > 0 }
        problem = unknown.isEmpty ? nil : "\(unknown.joined(separator: ", ")) did not answer"
        quietSince = unknown.isEmpty && connected.isEmpty ? recent?.quietSince ?? now : nil
        time = now
    }

    /// Whether the clients must be counted again.
    package func isOld(at now: Timestamp) -> Bool { now - time >= Self.interval || time > now }

    /// What the last count, if there is one, says about the clients of a cluster.
    package static func verdict(on cluster: EtcdCluster, by count: OldClientCount?, at now: Timestamp) -> OldClients {
        if cluster.metadata.annotations[EtcdCluster.dropOldClients] == "true" { return .gone }
        guard let count else { return .quiet }
        if !count.connected.isEmpty { return .connected(count.connected) }
        if let problem = count.problem { return .unknown(problem) }
        // An old count says nothing about clients that have connected since.
        guard let since = count.quietSince, now - since >= patience, now - count.time < patience else { return .quiet }
        return .gone
    }
}
