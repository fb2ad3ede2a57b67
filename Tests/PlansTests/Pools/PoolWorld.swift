import Model

@testable import Plans

/// A pool with its facts, whose effects succeed at once.
struct PoolWorld {
    var pool = EtcdHostPool()
    var facts = PoolFacts()
    var now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private(set) var documents: [PoolObject.Key: Value] = [:]

    /// A pool without clusters.
    init() {
        pool.metadata = ObjectMeta(name: "main", namespace: "")
        pool.metadata.uid = "pool-uid"
        (pool.spec.namespace, pool.spec.image, pool.spec.namespaces) = ("etcd", "registry.example/lodestone:1", ["*"])
    }

    /// A pool with healthy clusters whose Pods run; the first member of each leads.
    init(clusters names: [String], size: Int = 3) {
        self.init()
        facts.clusters = names.map { Self.cluster($0, size: size) }
        for _ in 0..<3 { pass() }
        runPods()
        for index in facts.clusters.indices {
            var cluster = facts.clusters[index]
            cluster.status.members = (0..<size).map { Self.member($0, of: cluster) }
            cluster.status.phase = .running
            for type in [ConditionType.ready, .available] {
                cluster.status.conditions.set(Condition(type, .true, reason: "", message: ""), at: now, generation: 1)
            }
            facts.clusters[index] = cluster
        }
    }

    static func cluster(_ name: String, in namespace: String = "default", size: Int = 3) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name, namespace: namespace)
        (cluster.metadata.generation, cluster.spec.size, cluster.spec.version) = (1, size, "3.5.30")
        cluster.spec.place(in: "main")
        return cluster
    }

    static func member(_ number: Int, of cluster: EtcdCluster) -> MemberStatus {
        let host = "default-\(cluster.metadata.name)-\(number)"
        let address = "\(host).lodestone-main.etcd.svc.cluster.local"
        var member = MemberStatus(number, of: cluster, on: host, at: address, ports: [2379, 2380])
        (member.phase, member.role) = (.running, number == 0 ? .leader : .follower)
        return member
    }

    /// The first cluster.
    var cluster: EtcdCluster {
        get { facts.clusters[0] }
        set { facts.clusters[0] = newValue }
    }

    var step: PoolStep { PoolStep(pool, facts, now: now) }

    /// The effects of the next pass, as `evict Pod orders-1`.
    var effects: [String] { step.effects.map(Self.words) }

    /// The condition Ready after the next pass.
    var ready: Condition? { step.status(refusals: []).record.status.conditions[.ready] }

    private static func words(_ effect: PoolEffect) -> String {
        let text =
            switch effect {
            case .createHost: "create host \(effect.key.name)"
            case .updateHost(let host):
                "\(host.metadata.finalizers.isEmpty ? "release" : "drain") host \(effect.key.name)"
            case .deleteHost: "delete host \(effect.key.name)"
            case .startTrial: "try \(effect.key)"
            case .check: "check \(effect.key)"
            case .create, .recreate: "create \(effect.key)"
            case .patch: "patch \(effect.key)"
            case .extend: "extend \(effect.key)"
            case .evict: "evict \(effect.key)"
            case .delete: "delete \(effect.key)"
            }
        return text.replacing("default-", with: "").replacing("PersistentVolumeClaim", with: "claim")
            .replacing("PodDisruptionBudget", with: "budget")
    }

    /// Performs the effects of one pass, and returns them.
    @discardableResult
    mutating func pass() -> [String] {
        let effects = step.effects
        for effect in effects {
            let key = effect.key
            switch effect {
            case .createHost(var host):
                host.metadata.uid = "uid-\(key.name)"
                facts.hosts.append(host)
            case .updateHost(let host):
                edit(host: key.name) { $0 = host }
                facts.hosts.removeAll { $0.metadata.finalizers.isEmpty }
            case .deleteHost: edit(host: key.name) { [now] in $0.metadata.deletionTimestamp = now }
            case .create(_, let document, _), .recreate(let document): put(document, as: key)
            case .check: break
            case .startTrial(_, let document, _, _): put(document, as: PoolObject(document, of: .pod).key)
            case .patch(_, let patch, _): self.patch(key.kind, key.name, patch)
            case .extend(_, let containers):
                let known = documents[key]?[path: "spec", "ephemeralContainers"]?.array ?? []
                patch(.pod, key.name, ["spec": ["ephemeralContainers": .array(known + containers)]])
            case .evict, .delete: put(nil, as: key)
            }
        }
        return effects.map(Self.words)
    }

    // MARK: Kubernetes and the agents

    mutating func put(_ document: Value?, as key: PoolObject.Key) {
        documents[key] = document
        facts.objects[key] = document.map { PoolObject($0, of: key.kind) }
    }

    mutating func patch(_ kind: PoolObject.Kind, _ name: String, _ patch: Value) {
        put(documents[.init(kind, name)]?.merging(patch: patch), as: .init(kind, name))
    }

    /// Marks an object as deleted; something still keeps it.
    mutating func delete(_ kind: PoolObject.Kind, _ name: String) {
        patch(kind, name, ["metadata": ["deletionTimestamp": .string(now.description)]])
    }

    /// Gives a Pod a node and a status.
    mutating func report(_ name: String, runs: Bool = true, isReady: Bool = true, lastEnd: Value? = nil) {
        var container: Value = ["name": "host", "state": runs ? ["running": [:]] : ["waiting": [:]]]
        container["lastState"] = lastEnd.map { ["terminated": $0] }
        let status: Value = [
            "containerStatuses": [container],
            "conditions": [["type": "Ready", "status": runs && isReady ? "True" : "False"]],
        ]
        patch(.pod, name, ["spec": ["nodeName": "node-a"], "status": status])
    }

    /// Lets all Pods run, and their agents answer with one member each.
    mutating func runPods() {
        for index in facts.hosts.indices {
            report(facts.hosts[index].metadata.name)
            patch(.claim, facts.hosts[index].metadata.name, ["status": ["phase": "Bound"]])
            var status = EtcdHostStatus()
            status.members = 1
            let answer = HostFacts(answer: .status(status, clockOffset: 0))
            facts.hosts[index] = HostStep.step(facts.hosts[index], answer, now: now).record
        }
    }

    mutating func edit(host name: String, _ change: (inout EtcdHost) -> Void) {
        for index in facts.hosts.indices where facts.hosts[index].metadata.name == name { change(&facts.hosts[index]) }
    }

    /// Makes a host silent since some seconds.
    mutating func silence(_ name: String, for seconds: Int) {
        let since = now - .seconds(seconds)
        edit(host: name) { $0 = HostStep.step($0, HostFacts(answer: .silence("no route")), now: since).record }
    }

    /// Gives a condition of the first cluster a status.
    mutating func show(_ type: ConditionType, _ isTrue: Bool) {
        let condition = Condition(type, isTrue ? .true : .false, reason: "", message: "")
        facts.clusters[0].status.conditions.set(condition, at: now, generation: 1)
    }

    /// The effects of a pass over the cluster `orders` after a change.
    static func effects(size: Int = 3, after change: (inout PoolWorld) -> Void) -> [String] {
        var world = PoolWorld(clusters: ["orders"], size: size)
        change(&world)
        return world.effects
    }
}
