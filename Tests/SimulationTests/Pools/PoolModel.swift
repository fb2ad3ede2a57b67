import Model

@testable import Plans

/// The loop of one pool around the real `PoolStep`, with Kubernetes and the loop of its hosts; it decides nothing.
final class PoolModel: Activity {
    /// The records of the pool and of its hosts.
    struct Records {
        fileprivate let pool: EtcdHostPool
        fileprivate let hosts: [EtcdHost]
    }

    static let name = "kubernetes"
    static let image = "registry.example/lodestone:1"
    static let quarantineAge = Duration.seconds(900)

    let kubernetes: KubernetesModel
    /// Whether nothing happens in this life that may cost the quorum.
    var expectsQuorum = false
    private unowned let controller: ControllerModel
    private let world: World
    private let store: RecordStore
    private let podHosts: PodHostModel
    private lazy var loop = controller.addLoop(over: store.pools) { [unowned self] in try reconcile(&$0) }
    /// Whether the controller has listed the objects since its start.
    private var isConnected = false
    /// The troubles of the API server that the last pass could know.
    private var troubles = (isDown: false, emptyKinds: 0)
    private var irreplaceable: Set<String> = []

    /// Stores the record of the pool.
    init(_ controller: ControllerModel) {
        (self.controller, world, store) = (controller, controller.world, controller.store)
        kubernetes = KubernetesModel(controller.world)
        podHosts = PodHostModel(controller, kubernetes)
        var pool = EtcdHostPool()
        pool.metadata.name = Self.name
        (pool.spec.namespace, pool.spec.image, pool.spec.namespaces) = ("etcd", Self.image, ["default"])
        for version in World.versions { pool.spec.etcdImages[version] = "registry.example/etcd:v\(version)" }
        store.pools.create(pool)
        loop.longestRest = .seconds(110)
        controller.onKill { [unowned self] in (isConnected, irreplaceable) = (false, []) }
        // Like `PoolChanges`.
        loop.follow(store.hosts) { old, new in
            let isSame =
                old?.metadata == new?.metadata && old?.status.members == new?.status.members
                && old?.status.etcdVersions == new?.status.etcdVersions
                && old?.status.conditions == new?.status.conditions
            return isSame ? [] : [Self.name]
        }
        loop.follow(store.clusters) { old, new in
            func outline(_ cluster: EtcdCluster?) -> [String]? {
                cluster?.hostedMembers.map { "\($0.host) \($0.isJoining)" }
            }
            return old?.metadata == new?.metadata && outline(old) == outline(new) ? [] : [Self.name]
        }
    }

    private var life: Life { world.life }
    private var mirror: MirrorModel { kubernetes.mirror }
    private var hosts: [EtcdHost] { store.hosts.all }

    // MARK: The store

    var pool: EtcdHostPool { store.pools[Self.name] ?? EtcdHostPool() }

    var records: Records { Records(pool: pool, hosts: hosts) }

    func restore(_ records: Records) {
        store.pools.replace(records.pool)
        for host in hosts { store.hosts.remove(host.metadata.name) }
        for host in records.hosts { store.hosts.replace(host) }
    }

    func use(image: String) { store.pools.edit(Self.name) { $0.spec.image = image } }

    func use(template: PodTemplate?) { store.pools.edit(Self.name) { $0.spec.podTemplate = template } }

    // MARK: Time

    var nextEvent: Timestamp? { earlier(kubernetes.nextEvent, controller.isRunning ? mirror.nextEvent : nil) }

    /// Lets Kubernetes work, and wakes the records that its changes concern.
    func work() {
        kubernetes.work()
        check()
        guard controller.isRunning else { return }
        let present = (isDown: mirror.isDown, emptyKinds: mirror.emptyKinds.count)
        if mirror.receive() || present != troubles { loop.wake(Self.name) }
        troubles = present
        podHosts.wakeChangedHosts()
    }

    // MARK: A pass

    private var facts: PoolFacts {
        var facts = PoolFacts()
        (facts.objects, facts.hosts, facts.quarantineAge) = (mirror.objects, hosts, Self.quarantineAge)
        (facts.clusters, facts.irreplaceable) = (store.clusters.all, irreplaceable)
        for cluster in facts.clusters { facts.clientSecrets[cluster.displayName] = "1" }
        return facts
    }

    private func read() -> PoolStage.Facts {
        guard isConnected else { return .unconnected }
        guard !mirror.isDown else {
            return .unknown(AccessProblem(reason: "NoAnswer", description: "no answer in time"))
        }
        return .known(facts)
    }

    private func reconcile(_ pool: inout EtcdHostPool) throws -> Outcome {
        var now = life.now
        let outcome = try controller.run(PoolStage.self, &pool, &now, isRoutine: { _ in true }) { _, _ in
            read()
        } perform: { effect, _, facts in
            switch effect {
            case .connect:
                mirror.receive(all: true)
                isConnected = true
                facts = read()
            case .disconnect: isConnected = false
            case .write(let step): facts = .written(step, refusals: try write(step.effects))
            // Only the report of the fleet shows it.
            case .publish: break
            }
        }
        return outcome ?? .settled
    }

    /// Returns the errors of the writes that failed.
    private func write(_ effects: [PoolEffect]) throws -> [String] {
        let isCurrent = mirror.isCurrent
        var refusals: [String] = []
        irreplaceable = []
        for effect in effects {
            guard !life.chance(controller.mishaps.lostWrites) else {
                life.count("a write of the pool fails")
                refusals.append("\(effect.key) cannot be written")
                continue
            }
            perform(effect, isCurrent: isCurrent)
            if life.chance(controller.mishaps.kills / 4) { throw ControllerModel.Killed() }
        }
        return refusals
    }

    private func perform(_ effect: PoolEffect, isCurrent: Bool) {
        let key = effect.key
        switch effect {
        case .createHost(let record):
            life.count("a host is created", "host \(key.name) is created \(record.metadata.annotations.keys.sorted())")
            store.hosts.create(record)
        case .updateHost(let record):
            life.note("host \(key.name) is \(record.metadata.finalizers.isEmpty ? "released" : "drained")")
            store.hosts.edit(key.name) { $0 = record }
        case .deleteHost:
            life.count("a host is deleted", "host \(key.name) is deleted")
            store.hosts.delete(key.name)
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
        let spec = controller.store.clusters.all.first?.spec
        let members = controller.store.clusters.all.first?.hostedMembers.map(\.hostName).sorted() ?? []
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
        return PoolStep(pool, facts, now: life.now).effects.first.map { "another pass changes \($0.key)" }
    }
}
