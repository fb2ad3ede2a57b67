import Inspectors
package import Model

/// Whether etcd still has the users that were applied, by its auth revision and its switch for authentication.
package enum UserReading: Equatable, Sendable {
    case same
    /// A user, a role or a password may have changed.
    case changed
    /// Authentication is disabled.
    case disabled
    case failed(String)

    /// Whether the users of a cluster are read again, after a reading that began at a time.
    ///
    /// Each comparison and each checkup brings the reading forward, so `lodestone inspect` covers the users too.
    package static func isDue(
        for cluster: EtcdCluster, after last: (reading: UserReading, time: Timestamp)?, at now: Timestamp
    ) -> Bool {
        let status: EtcdClusterStatus = cluster.status
        let isSound: Bool =
            [.running, .degraded].contains(status.phase) && status.alarms.isEmpty && status.conditions[.slow] == nil
        guard isSound else { return false }
        // A time in the future is from a changed clock.
        guard let last, last.time <= now else { return true }
        if case .failed = last.reading { return now - last.time >= .seconds(10) }
        let wasInspected: Bool = status.inspections.contains { summary in
            summary.type != .health && summary.time.map { $0 > last.time && $0 <= now } ?? false
        }
        // Without AuthStatus, a reading costs the whole page of metrics.
        return wasInspected || now - last.time >= .seconds(knowsAuthStatus(cluster) ? 50 : 290)
    }

    /// Whether no member runs etcd 3.4 or returns to it; such a member ends when it applies the request AuthStatus.
    package static func knowsAuthStatus(_ cluster: EtcdCluster) -> Bool {
        let members: [MemberStatus] = cluster.status.members + cluster.status.learners
        let planned: [String?] = members.flatMap { [$0.settings?.version, $0.formerSettings?.version] }
        return (members.map(\.version) + (planned + [cluster.spec.version]).compactMap(\.self)).allSatisfy { text in
            EtcdVersion(text).map { $0 >= EtcdVersion(3, 5, 0) } ?? false
        }
    }
}
