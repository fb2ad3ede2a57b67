import ControllerRuntime
import Members
import Model
import Hosts
import Observers
import Store

/// Reports changes of members' processes: wakes the cluster and its health inspection, and records an event.
struct MemberWatch: Component {
    let name: String = "member watch"
    let store: RecordStore
    let hosts: HostBoard
    let processes: MemberProcesses
    let observations: ObservationBoard
    let finder: MemberFinder
    let wakeups: Wakeups
    let events: EventRecorder

    func run() async {
        await withDiscardingTaskGroup { group in
            for await arrival in hosts.arrivals {
                group.addTask { await follow(arrival) }
            }
        }
    }

    /// Watches the members on a host until its record is deleted.
    private func follow(_ arrival: HostBoard.Arrival) async {
        await withTaskGroup { group in
            group.addTask {
                // A name that is asked for before its Pod runs stays unknown in the caches of the DNS.
                while hosts.isStartingPod(arrival.host.name), (try? await Task.sleep(for: .milliseconds(200))) != nil {}
                await arrival.host.run()
            }
            group.addTask {
                for await change in arrival.host.changes { await pass(on: change) }
            }
            for await _ in arrival.life {}
            group.cancelAll()
        }
    }

    private func pass(on change: MemberChange) async {
        let parts = change.identity.cluster.split(separator: "/").map(String.init)
        guard parts.count == 2 else { return }
        let id = RecordID(EtcdCluster.kind, namespace: parts[0], name: parts[1])
        // A deleted record needs no event.
        let cluster = try? await store.get(EtcdCluster.self, named: parts[1], in: parts[0])
        // The end of a process that the controller removes or restarts is no failure.
        let isIntended = cluster?.status.action?.member == change.identity.member && !change.state.isRunning
        if !(isIntended && change.state.hasLeftCluster) { processes.noteExit(change) }
        observations.invalidate(change.identity.cluster)
        // A process also ends when its member is removed from the cluster; it must not count as down then.
        finder.refresh(change.identity.cluster)
        if case .running = change.state {
            observations.noteStart(of: change.identity.member, in: change.identity.cluster)
        }
        wakeups.wake(id)
        guard let cluster, !isIntended else { return }
        let member = change.identity.member
        switch change.state {
        case .running(let pid, _): events.normal(cluster, "MemberStarted", "\(member) runs as process \(pid)")
        case .exited(let exit): events.warning(cluster, "MemberFailed", "\(member): \(exit)")
        case .backingOff(_, _, let exit): events.warning(cluster, "MemberExited", "\(member): \(exit)")
        case .blocked(let error): events.warning(cluster, "MemberBlocked", error.description)
        case .stopping, .stopped: break
        }
    }
}

extension MemberState {
    /// Whether the process ended because its member was removed from the cluster.
    fileprivate var hasLeftCluster: Bool {
        if case .exited(let exit) = self { exit.reason == .removedFromCluster } else { false }
    }
}
