import Model
import Nodes

/// The etcd binaries with which the members of a cluster can run: those on their machines.
public struct InstalledEtcd: Sendable {
    private let local: LocalProvider
    /// How long the first member with a new version is watched.
    let watch: Duration

    /// The binaries that the controller's services use.
    public init(_ services: ControllerServices) {
        (local, watch) = (services.local, services.upgradeWatch)
    }

    /// The versions on each machine of a cluster.
    func versions(for cluster: EtcdCluster) async -> MachineVersions {
        var installed: [String: [String]] = [:]
        let machines = local.hosts.machines(at: .now)
        for name in Set(cluster.plannedMembers.map(\.machine)) {
            installed[name] =
                name == local.hosts.own.name
                ? await local.installedVersions() : machines.first { $0.name == name }?.versions
        }
        return MachineVersions(byMachine: installed)
    }

    /// Why a version rejects the flags of a cluster; nil if it accepts them, or if no machine of the cluster answers.
    func objection(toFlagsOf cluster: EtcdCluster, by version: String) async throws -> FlagObjection? {
        for (name, _) in local.byMachine(cluster.plannedMembers) {
            let answer = try await local.reach(name) { try await $0.objection(to: cluster.spec.args, by: version) }
            if let answer { return answer.map { FlagObjection($0, of: version) } }
        }
        return nil
    }
}
