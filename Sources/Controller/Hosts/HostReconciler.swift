import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Services
import Store

/// Keeps the record of each host up to date: asks the host what it has, and notes when it does not answer.
struct HostReconciler: StageReconciler {
    typealias Decider = HostStep
    typealias Object = EtcdHost

    /// How often members that were replaced while their host was away are looked for.
    private static let searchInterval: Duration = .seconds(60)

    let reader: HostReader
    let store: RecordStore
    let hosts: HostBoard
    let formerMembers: FormerMembers
    let wakeups: Wakeups
    let events: EventRecorder

    func facts(of record: EtcdHost, in _: Timestamp) async throws -> HostFacts {
        guard let host = hosts.connection(of: record) else { return HostFacts(answer: .unconnected) }
        return try await reader.facts(of: record, through: .success(host))
    }

    func perform(_ effect: HostEffect, for record: EtcdHost, noting facts: inout HostFacts) async throws {
        switch effect {
        case .connect: facts = try await reader.facts(of: record, through: Result { try hosts.connect(record) })
        case .forgetRemovedHosts:
            for name in hosts.others where try await store.find(EtcdHost.self, named: name) == nil {
                hosts.remove(name)
            }
            // After an error, the next pass tries again.
            try? await HostLedger(store: store).update()
        case .publish(let silence, let missing): hosts.put(record, silence: silence, missing: missing)
        case .wakeClusters:
            if let pod = record.spec.pod {
                let kind = pod.purpose == .member ? EtcdCluster.kind : EtcdGateway.kind
                return wakeups.wake(RecordID(kind, namespace: pod.namespace, name: pod.name))
            }
            for cluster in try await store.list(EtcdCluster.self) where cluster.spec.provider == .local {
                wakeups.wake(RecordID(of: cluster))
            }
        // After an error, the next pass tries again.
        case .removeRelease(let version): try? await hosts[record.metadata.name]?.releases.remove(version)
        case .retireFormerMembers:
            let name = record.metadata.name
            guard hosts.beginSearch(on: name, every: Self.searchInterval), let host = hosts[name] else { return }
            if try await !formerMembers.retire(on: host) { hosts.repeatSearch(on: name) }
        }
    }

    /// Whether only measured figures and times changed.
    func isRoutine(_ record: EtcdHost, since base: EtcdHost) -> Bool {
        let (old, new) = (base.status, record.status)
        var quiet = new
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.disk, in: &quiet.disk)
        Routine.keep(old.diskLoad, in: &quiet.diskLoad)
        Routine.keep(old.memory, in: &quiet.memory)
        Routine.keep(old.fsyncDuration, in: &quiet.fsyncDuration)
        Routine.keep(old.clockOffset, in: &quiet.clockOffset)
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }
}
