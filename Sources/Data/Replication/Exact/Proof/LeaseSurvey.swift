import Etcd

/// Reads the state of many leases, several at the same time.
enum LeaseSurvey {
    /// The state of each lease.
    ///
    /// Leases that do not exist are left out.
    static func read(
        _ ids: [Int64], in cluster: EtcdEndpoints, includesKeys: Bool, concurrency: Int = 8, timeout: Duration? = nil
    ) async throws(EtcdError) -> [Int64: LeaseStatus] {
        let answers: [LeaseStatus] = try await LeaseCalls.each(ids, concurrency: concurrency) {
            (id) throws(EtcdError) in
            try await cluster.perform { (client) throws(EtcdError) in
                try await client.leaseTimeToLive(id, includesKeys: includesKeys, timeout: timeout)
            }
        }
        var found: [Int64: LeaseStatus] = [:]
        for status in answers where status.granted > .zero {
            found[status.id] = status
        }
        return found
    }

    /// The state of some leases, for a comparison.
    static func read(
        _ ids: some Sequence<Int64>, of cluster: EtcdEndpoints, includesKeys: Bool
    ) async throws(ReplicationError) -> [Int64: LeaseStatus] {
        do {
            return try await read(Array(ids), in: cluster, includesKeys: includesKeys, concurrency: 16)
        } catch {
            throw ReplicationError(error, ClusterHead.name(cluster))
        }
    }

    /// The state of all leases, with their keys.
    static func readAll(in cluster: EtcdEndpoints) async throws(ReplicationError) -> [Int64: LeaseStatus] {
        let ids: [Int64]
        do {
            ids = try await cluster.perform { (client) throws(EtcdError) in try await client.leases() }
        } catch {
            throw ReplicationError(error, ClusterHead.name(cluster))
        }
        return try await read(ids, of: cluster, includesKeys: true)
    }

    /// How the leases of a destination differ from those of its source.
    static func differences(_ expected: [Int64: LeaseStatus], _ found: [Int64: LeaseStatus]) -> [ExactDifference] {
        var differences: [ExactDifference] = []
        for (id, lease) in expected.sorted(by: { $0.key < $1.key }) {
            guard let other = found[id] else {
                differences.append(.leaseMissing(id))
                continue
            }
            if lease.granted != other.granted {
                differences.append(
                    .leaseTimeToLive(
                        id, source: lease.granted.components.seconds, destination: other.granted.components.seconds))
            }
            let (atSource, atDestination) = (Set(lease.keys), Set(other.keys))
            if atSource != atDestination {
                differences.append(
                    .leaseKeys(
                        id, onlyAtSource: atSource.subtracting(atDestination).count,
                        onlyAtDestination: atDestination.subtracting(atSource).count))
            }
        }
        return differences + found.keys.filter { expected[$0] == nil }.sorted().map { .leaseUnexpected($0) }
    }
}
