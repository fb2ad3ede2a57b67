import Model

@testable import Plans

/// The loop of the hosts that are Pods, around the real `HostStep`.
///
/// A host is asked only after its answer would have changed, because a heartbeat every second would cost more than all else.
final class PodHostModel {
    /// What a heartbeat would show.
    private struct Pulse: Equatable {
        var answers: Bool
        var isEnding: Bool
        var members: Int
        var versions: [String]
        var sighting: PodSighting
    }

    private unowned let controller: ControllerModel
    private let world: World
    private let kubernetes: KubernetesModel
    private lazy var loop = controller.addLoop(over: controller.store.hosts) { [unowned self] in try reconcile(&$0) }
    /// What the last heartbeat of each host has shown.
    private var pulses: [String: Pulse] = [:]

    init(_ controller: ControllerModel, _ kubernetes: KubernetesModel) {
        (self.controller, world, self.kubernetes) = (controller, controller.world, kubernetes)
        controller.store.hosts.watch { [unowned self] old, new in
            guard let record = new ?? old else { return }
            let host = host(of: record)
            (host.record, host.isRemoved, host.isDrained) = (new, new == nil, new?.spec.drained ?? false)
            if new == nil { forget(host) }
        }
        controller.onKill { [unowned self] in world.hosts.filter(\.isPod).forEach(forget) }
        loop.isQuiet = { $0.status.conditions == $1.status.conditions }
    }

    func wakeChangedHosts() {
        for record in controller.store.hosts.all {
            let name = record.metadata.name
            guard !loop.isWoken(name), pulse(of: record) != pulses[name] else { continue }
            loop.wake(name, after: .seconds(world.life.chance(15) ? 4 : 0))
        }
    }

    private func host(of record: EtcdHost) -> Host {
        if let host = world.hosts.first(where: { $0.name == record.metadata.name }) { return host }
        let host = Host(name: record.metadata.name, address: MemberStatus.host(of: record.spec.url) ?? "", isPod: true)
        (host.trouble, host.isUnheard) = (.off, true)
        world.hosts.append(host)
        return host
    }

    private func forget(_ host: Host) { (host.isUnheard, host.silentSince, pulses[host.name]) = (true, nil, nil) }

    private func pulse(of record: EtcdHost) -> Pulse {
        let (host, sighting) = (host(of: record), kubernetes.mirror.sighting(of: record.metadata.name))
        return Pulse(
            answers: host.trouble == nil && sighting.mayAnswer(record), isEnding: host.isEnding,
            members: host.homes.count { $0.data != nil }, versions: kubernetes.versions[host.name] ?? [],
            sighting: sighting)
    }

    private func reconcile(_ record: inout EtcdHost) throws -> Outcome {
        var now = world.life.now
        _ = try controller.run(HostStep.self, &record, &now, isRoutine: { _ in true }) { record, _ in
            facts(of: record)
        } perform: { effect, record, _ in
            perform(effect, on: host(of: record))
        }
        return .settled
    }

    private func facts(of record: EtcdHost) -> HostFacts {
        let pulse = pulse(of: record)
        pulses[record.metadata.name] = pulse
        var status = EtcdHostStatus()
        (status.address, status.members) = (host(of: record).address, Int64(pulse.members))
        (status.etcdVersions, status.pod) = (pulse.versions, HostPodStatus())
        status.pod?.ending = pulse.isEnding
        var facts = HostFacts(
            answer: pulse.answers ? .status(status, clockOffset: 0) : .silence("no answer"),
            clusters: controller.store.clusters.all)
        facts.pod = pulse.sighting
        return facts
    }

    private func perform(_ effect: HostEffect, on host: Host) {
        switch effect {
        case .publish(let silence, _):
            if host.isUnheard != (silence != nil) { controller.endRest() }
            host.isUnheard = silence != nil
            host.silentSince = silence == nil ? nil : host.silentSince ?? world.life.now
        case .wakeClusters: controller.clusters.loop.wakeAll()
        // Each pass over a cluster looks for its former members; connections and releases are not modelled.
        case .retireFormerMembers, .removeRelease, .connect, .forgetRemovedHosts: break
        }
    }
}
