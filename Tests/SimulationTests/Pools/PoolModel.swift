import Model

@testable import Plans

/// The loops of one pool and of its hosts around the real `PoolStep` and `HostStep`; it decides nothing.
final class PoolModel {
    /// The records of the pool and of its hosts.
    struct Records {
        fileprivate let pool: EtcdHostPool
        fileprivate let hosts: [EtcdHost]
    }

    /// What a heartbeat would show; a host is asked soon after that has changed.
    private struct Pulse: Equatable {
        var answers: Bool
        var isEnding: Bool
        var members: Int
        var versions: [String]
        var sighting: PodSighting
    }

    static let image = "registry.example/lodestone:1"
    static let quarantineAge = Duration.seconds(900)

    let kubernetes: KubernetesModel
    private(set) var pool = EtcdHostPool()
    /// Whether nothing happens in this life that may cost the quorum.
    var expectsQuorum = false
    private let controller: ControllerModel
    private let world: World
    private var due: Timestamp
    private var quietPasses = 0
    private var startTime: Timestamp?
    /// What the last pass has seen of the cluster, of the API server and of the records of hosts.
    private var outline: [String] = []
    private var writes = 0
    private var irreplaceable: Set<String> = []
    private var pulses: [String: Pulse] = [:]
    private var heartbeats: [String: Timestamp] = [:]

    init(_ controller: ControllerModel) {
        (self.controller, world, due) = (controller, controller.world, controller.life.now)
        kubernetes = KubernetesModel(controller.world)
        pool.metadata = ObjectMeta(name: "kubernetes", namespace: "")
        pool.metadata.uid = "pool-1"
        (pool.spec.namespace, pool.spec.image, pool.spec.namespaces) = ("etcd", Self.image, ["default"])
        for version in World.versions { pool.spec.etcdImages[version] = "registry.example/etcd:v\(version)" }
    }

    private var life: Life { world.life }
    private var mirror: MirrorModel { kubernetes.mirror }
    private var hosts: [EtcdHost] { world.hosts.compactMap(\.record) }

    // MARK: The store

    var records: Records { Records(pool: pool, hosts: hosts) }

    func restore(_ records: Records) {
        pool = records.pool
        for host in world.hosts where host.isPod {
            put(records.hosts.first { $0.metadata.name == host.name }, on: host)
        }
    }

    func use(image: String) { (pool.spec.image, writes) = (image, writes + 1) }

    func use(template: PodTemplate?) { (pool.spec.podTemplate, writes) = (template, writes + 1) }

    /// Changes the record of a host; it ends with its last finalizer.
    func edit(_ name: String, _ change: (inout EtcdHost) -> Void) {
        guard let host = world.host(name), let before = host.record else { return }
        var record = before
        change(&record)
        if record.spec != before.spec { record.metadata.generation = (before.metadata.generation ?? 0) + 1 }
        put(record.metadata.deletionTimestamp != nil && record.metadata.finalizers.isEmpty ? nil : record, on: host)
    }

    private func put(_ record: EtcdHost?, on host: Host) {
        (host.record, host.isRemoved, host.isDrained) = (record, record == nil, record?.spec.drained ?? false)
        (pulses[host.name], heartbeats[host.name], writes) = (nil, nil, writes + 1)
        if record == nil { (host.isUnheard, host.silentSince) = (true, nil) }
    }

    // MARK: The loops

    var nextEvent: Timestamp? {
        guard controller.startTime <= life.now else { return kubernetes.nextEvent }
        return [kubernetes.nextEvent, mirror.nextEvent, due, heartbeats.values.min()].compactMap(\.self).min()
    }

    func work() {
        kubernetes.work()
        check()
        if startTime != controller.startTime {
            for host in world.hosts where host.isPod { (host.isUnheard, host.silentSince) = (true, nil) }
            (pulses, heartbeats) = ([:], [:])
        }
        guard controller.startTime <= life.now else { return }
        let isStart = startTime != controller.startTime
        startTime = controller.startTime
        let isNews = mirror.receive(all: isStart)
        for host in world.hosts { ask(host) }
        let present = outlineOfRecords
        if isStart || isNews || present != outline { (due, quietPasses, outline) = (life.now, 0, present) }
        guard due <= life.now else { return }
        let before = writes
        pass()
        // Passes that change nothing follow each other ever more slowly.
        quietPasses += 1
        due = life.now + .seconds(writes != before ? 0 : min(110, 10 * quietPasses * quietPasses))
        kubernetes.work()
    }

    /// What wakes the pool, like `PoolChanges`.
    private var outlineOfRecords: [String] {
        let cluster = controller.record
        return ["\(writes) \(mirror.isDown) \(mirror.emptyKinds.count) \(cluster?.metadata.generation ?? 0)"]
            + (cluster?.hostedMembers ?? []).map { "\($0.host) \($0.isJoining)" }
    }

    private func ask(_ host: Host) {
        guard let record = host.record else { return }
        let sighting = mirror.sighting(of: host.name)
        let pulse = Pulse(
            answers: host.trouble == nil && sighting.mayAnswer(record), isEnding: host.isEnding,
            members: host.homes.count { $0.data != nil }, versions: kubernetes.versions[host.name] ?? [],
            sighting: sighting)
        guard pulse != pulses[host.name] else { return heartbeats[host.name] = nil }
        let time = heartbeats[host.name] ?? life.now + .seconds(life.chance(15) ? 4 : 0)
        guard time <= life.now else { return heartbeats[host.name] = time }
        (pulses[host.name], heartbeats[host.name]) = (pulse, nil)

        var status = EtcdHostStatus()
        (status.address, status.members, status.etcdVersions) = (host.address, Int64(pulse.members), pulse.versions)
        status.pod = HostPodStatus()
        status.pod?.ending = pulse.isEnding
        var facts = HostFacts(
            answer: pulse.answers ? .status(status, clockOffset: 0) : .silence("no answer"),
            clusters: [controller.record].compactMap(\.self))
        facts.pod = sighting
        let step = HostStep.step(record, facts, now: life.now)
        host.record = step.record
        let (old, new) = (record.status, step.record.status)
        if (old.conditions[.ready]?.status, old.members, old.etcdVersions)
            != (new.conditions[.ready]?.status, new.members, new.etcdVersions)
        {
            writes += 1
        }
        for effect in step.effects {
            switch effect {
            case .publish(let silence, _):
                if host.isUnheard != (silence != nil) { controller.endQuietTime() }
                (host.isUnheard, host.silentSince) = (
                    silence != nil, silence == nil ? nil : host.silentSince ?? life.now
                )
            case .wakeClusters: controller.wake()
            // Each pass over the cluster looks for former members.
            case .retireFormerMembers, .removeRelease, .connect, .forgetRemovedHosts: break
            }
        }
    }

    // MARK: A pass

    private var step: PoolStep {
        var facts = PoolFacts()
        (facts.objects, facts.hosts, facts.quarantineAge) = (mirror.objects, hosts, Self.quarantineAge)
        facts.clusters = [controller.record].compactMap(\.self)
        (facts.clientSecrets, facts.irreplaceable) = (["default/orders": "1"], irreplaceable)
        return PoolStep(pool, facts, now: life.now)
    }

    private func pass() {
        // Without the objects, `PoolReconciler` takes no step.
        guard !mirror.isDown else { return }
        life.count("pool pass")
        let (effects, isCurrent) = (step.effects, mirror.isCurrent)
        irreplaceable = []
        for effect in effects {
            guard !life.chance(controller.mishaps.lostWrites) else {
                life.count("a write of the pool fails")
                continue
            }
            let before = (writes, kubernetes.version)
            perform(effect, isCurrent: isCurrent)
            if before != (writes, kubernetes.version), life.chance(controller.mishaps.kills / 4) {
                return controller.kill()
            }
        }
    }

    private func perform(_ effect: PoolEffect, isCurrent: Bool) {
        let key = effect.key
        switch effect {
        case .createHost(var record):
            life.count("a host is created", "host \(key.name) is created \(record.metadata.annotations.keys.sorted())")
            let host = world.hosts.first { $0.name == key.name } ?? addHost(for: record)
            (record.metadata.uid, record.metadata.generation) = ("host-\(writes)", 1)
            put(record, on: host)
        case .updateHost(let record):
            life.note("host \(key.name) is \(record.metadata.finalizers.isEmpty ? "released" : "drained")")
            edit(key.name) { $0 = record }
        case .deleteHost:
            life.count("a host is deleted", "host \(key.name) is deleted")
            edit(key.name) { $0.metadata.deletionTimestamp = life.now }
        case .create(_, let document, _), .recreate(let document): kubernetes.create(document, as: key)
        case .check(let dryRun): _ = passes(dryRun, as: key)
        case .startTrial(_, let document, let dryRun, _):
            guard passes(dryRun, as: key) else { return }
            life.count("a trial Pod is created")
            kubernetes.create(document, as: PoolObject(document, of: .pod).key)
        case .patch(let object, let patch, _):
            guard kubernetes.has(object) else { return }
            kubernetes.patch(key, patch)
            if kubernetes.objects[key]?.quarantineTime != nil { checkQuarantine(of: key.name) }
        case .extend(let object, let containers):
            guard kubernetes.has(object), let pod = kubernetes.pod(key.name) else { return }
            life.count("a Pod gets another etcd")
            kubernetes.extend(pod, by: containers)
        case .evict(let object, let dryRun):
            guard passes(dryRun, as: key), kubernetes.has(object), let pod = kubernetes.pod(key.name) else { return }
            // With old facts, the budget has to refuse.
            let (serves, other) = (pod.isReady, kubernetes.pods.first { $0 !== pod && $0.isRenewed })
            let isGranted = kubernetes.evict(pod)
            guard serves, isGranted || isCurrent else { return }
            life.require(other == nil, .oneRenewal, "\(key) is taken while \(other?.name ?? "") ends")
            pod.isRenewed = isGranted
            life.count("a Pod is renewed")
        case .delete(let object):
            guard kubernetes.has(object), object.version == kubernetes.objects[key]?.version else { return }
            life.count("a \(key.kind.name) is deleted", "\(key) is deleted")
            checkDeletion(of: object)
            kubernetes.delete(key)
        }
    }

    /// The dry run of a Pod, whose name is taken.
    private func passes(_ dryRun: PodDryRun, as key: PoolObject.Key) -> Bool {
        let status = kubernetes.admits(dryRun.document) ? 409 : 403
        guard dryRun.objection(status: status, message: "it is refused") != nil else { return true }
        life.count("a successor is refused")
        irreplaceable.insert(key.name)
        return false
    }

    private func addHost(for record: EtcdHost) -> Host {
        let host = Host(name: record.metadata.name, address: MemberStatus.host(of: record.spec.url) ?? "", isPod: true)
        (host.trouble, host.isUnheard) = (.off, true)
        world.hosts.append(host)
        return host
    }

    // MARK: Invariants

    private func check() {
        let ids = world.homes.compactMap { $0.process == nil ? nil : $0.data?.id }
        life.require(Set(ids).count == ids.count, .oneProcess, "a member runs twice")
        // A move of five members, and a host for each fault.
        let count = world.hosts.count { $0.record != nil }
        life.require(count <= 12 && world.hosts.count <= 24, .hostsBounded, "the pool has \(count) hosts")
        guard expectsQuorum else { return }
        life.require(world.rafts.allSatisfy(\.hasQuorum), .quorumKept, "no quorum serves")
    }

    private func checkQuarantine(of name: String) {
        life.count("a claim is quarantined", "claim \(name) is quarantined")
        let voter = world.homes.first { home in
            home.host.name == name && home.data.map { $0.raft[$0.id]?.isLearner == false } == true
        }
        life.require(voter == nil, .quorumKept, "the claim of \(voter?.name ?? "") is taken while it has a vote")
    }

    private func checkDeletion(of object: PoolObject) {
        let key = object.key
        guard !key.name.hasSuffix(TrialPod.ending) else { return }
        let name = key.kind == .secret ? String(key.name.dropLast("-host".count)) : key.name
        let record = world.host(name)?.record
        if key.kind == .claim {
            let isOver = object.quarantineTime.map { life.now - $0 >= Self.quarantineAge } ?? false
            life.require(isOver && record == nil, .claimKept, "\(key) is deleted")
        } else if key.kind == .pod || key.name == PodNames.identity(of: name) {
            let hasLeft =
                record.map { $0.metadata.deletionTimestamp != nil }
                ?? (mirror.objects[.init(.claim, name)]?.quarantineTime != nil)
            life.require(hasLeft, .deletedOnPurpose, "\(key) is deleted while its host stays")
        } else {
            let user = kubernetes.pods.first { $0.isReady }
            life.require(user == nil, .deletedOnPurpose, "\(key) is deleted while \(user?.name ?? "") serves")
        }
    }

    /// How Kubernetes or the hosts differ from the spec; nil if they do not, and another pass would do nothing.
    var gap: String? {
        let spec = controller.record?.spec
        let members = controller.record?.hostedMembers.map(\.hostName).sorted() ?? []
        let names = hosts.map(\.metadata.name).sorted()
        guard names == (spec?.pool.isEmpty == false ? members : []) else {
            return "the pool has the hosts \(names), and the members are on \(members)"
        }
        var wanted = names.flatMap { [PoolObject.Key(.pod, $0), .init(.claim, $0), .init(.secret, "\($0)-host")] }
        if !names.isEmpty {
            wanted += [.init(.service, "lodestone-kubernetes"), .init(.secret, "default-orders-client")]
            wanted += [.init(.service, "default-orders"), .init(.budget, "default-orders")]
        }
        let odd = Set(kubernetes.objects.keys).symmetricDifference(wanted)
        guard odd.isEmpty else { return "missing or left: \(odd.map(\.description).sorted())" }
        let quota = spec?.storage.quota ?? .gibibytes(2)
        for pod in kubernetes.pods {
            let claim = kubernetes.objects[.init(.claim, pod.name)]
            guard pod.isRunning, !pod.isDeleting, pod.image == pool.spec.image,
                kubernetes.objects[pod.key]?.pod?.limits == spec?.resources ?? ClusterResources(),
                claim?.isDeleting == false, claim?.boundSize?.bytes ?? 0 > 3 * quota.bytes,
                kubernetes.versions[pod.name]?.count == World.versions.count
            else { return "Pod \(pod.name) or its claim differs from the spec" }
        }
        guard kubernetes.drains.isEmpty, mirror.isCurrent else { return "a drain or a watch has not ended" }
        return step.effects.first.map { "another pass changes \($0.key)" }
    }
}
