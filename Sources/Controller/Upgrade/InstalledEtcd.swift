import Members
import Model
import Nodes
import Plans
import Store

/// The etcd binaries with which the members of a cluster can run: those on their machines.
public struct InstalledEtcd: Sendable {
    /// The hosts, the records and ``watch``; they change with the leadership.
    let parts: @Sendable () -> (hosts: HostBoard, store: RecordStore, watch: Duration)

    /// How long the first member with a new version is watched.
    var watch: Duration { parts().watch }
    private var board: HostBoard { parts().hosts }

    /// The versions on each machine of a cluster.
    func versions(for cluster: EtcdCluster) async -> MachineVersions {
        var installed: [String: [String]] = [:]
        for name in Set(cluster.plannedMembers.map(\.machine)) { installed[name] = await versions(on: name) }
        return MachineVersions(byMachine: installed)
    }

    /// The versions that are installed on any machine, the oldest first.
    func versionsOfFleet() async -> [String] {
        let hosts = (try? await parts().store.list(EtcdHost.self)) ?? []
        let all = Set(await board.installedVersions() + hosts.flatMap(\.status.etcdVersions))
        return all.compactMap { text in EtcdVersion(text).map { ($0, text) } }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    private func versions(on machine: String) async -> [String] {
        guard machine != board.own.name else { return await board.installedVersions() }
        if let known = board.views(at: .now).first(where: { $0.name == machine }) { return known.versions }
        // A controller that does not lead has only the records of the machines.
        let hosts = (try? await parts().store.list(EtcdHost.self)) ?? []
        return hosts.first { $0.metadata.name == machine }?.status.etcdVersions ?? []
    }

    /// Why a version rejects the flags of a cluster; nil if it accepts them, or if no machine of the cluster answers.
    func objection(toFlagsOf cluster: EtcdCluster, by version: String) async throws -> FlagObjection? {
        try await board.objection(toFlagsOf: cluster, by: version).map { FlagObjection($0, of: version) }
    }
}
