import ControllerRuntime
import Members
import Model
import Plans
import System
import Telemetry

extension ControllerServices {
    var membership: MembershipReader {
        MembershipReader(finder: members, observer: health) { [access] in try await access.target(for: $0) }
    }

    var hostReconciler: HostReconciler {
        let former = FormerMembers(store: store, reader: membership, executor: local.executor, events: events)
        return HostReconciler(
            reader: HostReader(store: store, hosts: local.hosts),
            executor: HostExecutor(store: store, hosts: local.hosts, formerMembers: former, wakeups: wakeups),
            events: events)
    }

    var memberWatch: MemberWatch {
        MemberWatch(
            store: store, hosts: local.hosts, processes: local.processes, observations: observations, finder: members,
            wakeups: wakeups, events: events)
    }

    func deletionWatch(logger: Logger) -> DeletionWatch {
        DeletionWatch(
            store: store, planner: local.planner, observing: observing, secretUsers: secretUsers, finder: members,
            endWork: { [logs, drillTurns] uid in
                await logs.forget(recordWith: uid)
                drillTurns.release(uid)
            }, logger: logger)
    }

    /// The job that makes the stored change of a cluster.
    func actuator(for cluster: EtcdCluster, _ action: ClusterAction) -> ClusterActuator {
        ClusterActuator(action, of: cluster, reader: membership, executor: local.executor, engine: engine) {
            [origins] in try await origins.suspicion(of: cluster).culprits
        }
    }
}
