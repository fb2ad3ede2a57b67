package import Model
import Nodes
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

    /// The versions on each host of a cluster.
    package func versions(for cluster: EtcdCluster) async -> HostVersions {
        var installed: [String: [String]] = [:]
        for name in Set(cluster.plannedMembers.map(\.hostName)) { installed[name] = await versions(on: name) }
        return HostVersions(byHost: installed)
    }

    /// The versions that are installed on any host, the oldest first.
    package func versionsOfFleet() async -> [String] {
        let hosts = await records()
        let all = Set(await board.installedVersions() + hosts.flatMap(\.status.etcdVersions))
        return all.compactMap { text in EtcdVersion(text).map { ($0, text) } }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    private func versions(on host: String) async -> [String] {
        guard host != board.own.name else { return await board.installedVersions() }
        if let known = board.views(at: .now).first(where: { $0.name == host }) { return known.versions }
        // A controller that does not lead has only the records of the hosts.
        let hosts = await records()
        return hosts.first { $0.metadata.name == host }?.status.etcdVersions ?? []
    }

    /// Why a version rejects the flags of a cluster; nil if it accepts them, or if no host of the cluster answers.
    package func objection(toFlagsOf cluster: EtcdCluster, by version: String) async throws -> FlagObjection? {
        try await board.objection(toFlagsOf: cluster, by: version).map { FlagObjection($0, of: version) }
    }
}
