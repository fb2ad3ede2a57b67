import Model
import Store
package import Members
import Plans

extension ControllerServices {
    var clusterReconciler: ClusterReconciler {
        ClusterReconciler(
            reader: clusterReader, executor: clusterExecutor, recovery: recovery, creation: creation,
            certificates: certificates, search: memberSearch, oldClients: oldClientWatch, users: users,
            succession: succession, restorer: restorer,
            drills: drills, backups: backupScheduler, events: events)
    }

    private var clusterReader: ClusterReader {
        ClusterReader(
            store: store, access: access, finder: members, observer: observing, hosts: local.hosts,
            processes: local.processes, planner: local.planner, installed: installedEtcd, oldClients: oldClients,
            restores: restores, changes: changes, users: users)
    }

    private var clusterExecutor: ClusterExecutor {
        ClusterExecutor(
            store: store, events: events, connections: connections, members: local.executor, processes: local.processes,
            membership: membership, finder: members, observations: observations, restores: restores, changes: changes,
            logs: logs, actuator: { actuator(for: $0, $1) },
            checker: {
                RolloutChecker(
                    cluster: $0, before: $1, versions: $2, access: access, consistency: consistency, finder: members,
                    engine: engine, installed: installedEtcd)
            })
    }

    /// The etcd binaries on the hosts.
    package var installedEtcd: InstalledEtcd {
        InstalledEtcd(on: local.hosts, watch: upgradeWatch) { [store] in (try? await store.list(EtcdHost.self)) ?? [] }
    }
}
