package import Model
import Hosts
package import Plans

/// The etcd binaries with which the members of a cluster can run: those on their hosts.
package struct InstalledEtcd: Sendable {
    private let board: HostBoard
    private let records: @Sendable () async -> [EtcdHost]
    /// How long the first member with a new version is watched.
    package let watch: Duration

    package init(on board: HostBoard, watch: Duration, records: @escaping @Sendable () async -> [EtcdHost]) {
        (self.board, self.watch, self.records) = (board, watch, records)
    }

    /// The versions that each host of a cluster has or can fetch.
    package func versions(for cluster: EtcdCluster) async -> HostVersions {
        var found = HostVersions()
        let (views, releases) = (board.views(at: .now, of: cluster.metadata), await board.releases())
        for name in Set(cluster.hostedMembers.map(\.hostName)) {
            guard name != board.own.name else {
                found.byHost[name] = await board.installedVersions()
                found.architectures[name] = ReleaseArchive.ownArchitecture
                continue
            }
            var host = views.first { $0.name == name }
            // A controller that does not lead has only the records of the hosts.
            if host == nil, let record = await records().first(where: { $0.metadata.name == name }) {
                host = HostView(record, isOwn: false, isSilent: false, at: .now)
            }
            // The record of a host shows a release a moment after it was added.
            found.byHost[name] = (host?.versions ?? []) + releases.versions(for: host?.architecture ?? "")
            found.architectures[name] = host?.architecture
            found.pools[name] = host?.pod?.pool
        }
        for name in found.byHost.keys where !cluster.plannedMembers.contains(where: { $0.hostName == name }) {
            found.ofLearners[name] = found.byHost.removeValue(forKey: name)
        }
        return found
    }

    /// The versions that any host has or can fetch, the oldest first.
    package func versionsOfFleet() async -> [String] {
        let hosts = await records()
        let all = Set(await board.installedVersions() + hosts.flatMap(\.status.usableVersions))
        return all.compactMap { text in EtcdVersion(text).map { ($0, text) } }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    /// Makes the hosts of a cluster fetch a version which they lack.
    ///
    /// - Throws: `AccessProblem` if one cannot get it.
    package func provide(_ version: String, for cluster: EtcdCluster) async throws {
        try await board.provide(version, for: cluster)
    }

    /// Starts a version on a copy of each voting member, one after the other: each has its own log.
    ///
    /// - Throws: `HostError` if a host does not answer, so that the rehearsal is tried again.
    package func rehearse(_ next: EtcdVersion, for cluster: EtcdCluster) async throws -> RehearsalVerdict {
        for member in cluster.plannedMembers {
            let current: String = member.settings?.version ?? member.version
            var order: RehearsalOrder = RehearsalOrder(cluster.identity(of: member), from: current, to: "\(next)")
            order.writesSnapshot = EtcdVersion(current)?.needsRaftSnapshot(before: next) ?? false
            order.v2Deprecation = cluster.spec.args["v2-deprecation"]
            do {
                let obstacle: String? = try await board.host(of: member).rehearse(order)
                if let obstacle { return .failed(member: member.name, obstacle) }
            } catch let error as HostError where error.code != .failed {
                throw error
            } catch {
                try Task.checkCancellation()
                return .notMade(member: member.name, "\(error)")
            }
        }
        return .passed
    }

    /// Why a version rejects the flags of a cluster; nil if it accepts them, or if no host of the cluster answers.
    package func objection(toFlagsOf cluster: EtcdCluster, by version: String) async throws -> FlagObjection? {
        try await board.objection(toFlagsOf: cluster, by: version).map { FlagObjection($0, of: version) }
    }
}
