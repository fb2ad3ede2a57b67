import Model

@testable import Plans

/// What Kubernetes and people do to a cluster in Pods.
final class PodEvents {
    enum Kind: String, CaseIterable {
        case eviction = "a Pod is evicted"
        case drains = "all nodes are drained in turn"
        case image = "the image is changed"
        case badImage = "an image is set that does not work"
        case refusedTemplate = "a template is set that Kubernetes refuses"
        case resources = "the limits are changed"
        case outage = "the API server is down"
        case emptyList = "the API server answers with an empty list"
        case kill = "the controller starts again"
        case forcedDeletion = "a Pod is deleted by force"
        case silentNode = "a node is silent"
        case lostNode = "a node is destroyed with its volumes"
        case lostVolume = "a volume is lost"
        case deletedClaims = "claims are deleted while their Pods run"
        case size = "the size is changed"
        case move = "the cluster moves between machines and Pods"
        case drainedHost = "the host of a Pod is drained"
        case olderRecords = "older records of all kinds are restored"
        case edit = "the cluster is edited"
        case member = "a member in a Pod fails"

        /// Whether the cluster has the same members afterwards, if nothing else happens.
        var keepsMembers: Bool {
            keepsPods || [.eviction, .drains, .image, .resources, .forcedDeletion].contains(self)
        }
        /// Whether no Pod ends, if nothing else happens.
        var keepsPods: Bool { [.outage, .emptyList, .kill, .refusedTemplate].contains(self) }
    }

    private let simulator: Simulator
    private let pools: PoolModel
    private let user: User
    private var saved: PoolModel.Records?

    init(_ simulator: Simulator, _ pools: PoolModel) {
        (self.simulator, self.pools, user) = (simulator, pools, User(simulator))
    }

    private var life: Life { simulator.life }
    private var controller: ControllerModel { simulator.controller }
    private var kubernetes: KubernetesModel { pools.kubernetes }
    private var faults: Faults { simulator.faults }

    /// Backs up the records of all kinds.
    func saveRecords() {
        guard simulator.main.raft != nil else { return }
        user.saveRecord()
        saved = pools.records
    }

    func cause(_ kind: Kind) {
        life.count(kind.rawValue, "EVENT \(kind.rawValue)")
        let mirror = kubernetes.mirror
        switch kind {
        case .drains: kubernetes.drains = kubernetes.nodes
        case .image: pools.use(image: "registry.example/lodestone:\(life.draw(2...999))")
        case .badImage: pools.use(image: life.either(KubernetesModel.missingImage, KubernetesModel.muteImage))
        case .refusedTemplate:
            var template = PodTemplate()
            template.spec = ["priorityClassName": "missing"]
            pools.use(template: template)
        case .resources:
            simulator.main.edit {
                $0.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(Int64(life.draw(1...9))))
            }
        case .outage:
            mirror.isDown = true
            faults.later("the API server answers again") { mirror.isDown = false }
        case .emptyList:
            let isTotal = life.chance(40)
            mirror.emptyKinds = PoolObject.Kind.allCases.filter { _ in isTotal || life.chance(50) }
            life.note("the empty lists: \(mirror.emptyKinds.map(\.name))")
            faults.later("the lists are complete again") { mirror.emptyKinds = [] }
        case .kill: controller.kill()
        case .deletedClaims:
            for pod in kubernetes.pods.prefix(life.either(1, 5)) { kubernetes.delete(.init(.claim, pod.name)) }
        case .size: user.make(.size)
        case .move:
            let pool = PoolModel.name
            simulator.main.edit { $0.spec.place(in: $0.spec.pool.isEmpty ? pool : "") }
        case .olderRecords:
            guard let saved else { break }
            user.make(.olderRecord)
            pools.restore(saved)
        case .edit: user.make(life.either(.flag, .version, .quota, .hibernation, .pause, .operation))
        case .member: faults.strike(in: simulator.main.raft, among: [.crash, .hang, .isolation, .corruptData])
        case .eviction, .forcedDeletion, .silentNode, .lostNode, .lostVolume, .drainedHost:
            if let pod = life.pick(kubernetes.pods.filter { $0.node != nil }) { strike(kind, pod) }
        }
        pools.work()
    }

    private func strike(_ kind: Kind, _ pod: KubernetesModel.Pod) {
        guard let node = pod.node else { return }
        life.note("it concerns \(pod.name) on \(node.name)")
        let neighbours = kubernetes.pods.filter { $0.node === node }
        switch kind {
        case .eviction: kubernetes.evict(pod)
        case .forcedDeletion: kubernetes.deleteByForce(pod)
        case .drainedHost: simulator.store.hosts.edit(pod.name) { $0.spec.drained = true }
        case .silentNode where node.silentSince == nil:
            node.silentSince = life.now
            // A person does not wait for the node, although the member still runs there.
            if life.chance(40) { kubernetes.deleteByForce(pod) }
            faults.later("\(node.name) answers again") { node.silentSince = nil }
        case .lostNode where node.silentSince == nil && survives(without: neighbours):
            node.silentSince = life.now
            for pod in neighbours where pod.isRunning { kubernetes.destroyVolume(of: pod.host, isStranded: true) }
            faults.later("\(node.name) is replaced") { [kubernetes] in
                for pod in kubernetes.pods where pod.node === node { kubernetes.deleteByForce(pod) }
                node.silentSince = nil
            }
        case .lostVolume where survives(without: [pod]):
            kubernetes.destroyVolume(of: pod.host)
            kubernetes.delete(.init(.claim, pod.name))
            kubernetes.deleteByForce(pod)
        default: break
        }
    }

    private func survives(without pods: [KubernetesModel.Pod]) -> Bool {
        simulator.main.raft.map { faults.survives($0, without: pods.flatMap(\.host.homes)) } ?? false
    }

    /// Takes back what keeps the controller from reaching the spec, and requires that it is reached.
    func settle() {
        if [KubernetesModel.missingImage, KubernetesModel.muteImage].contains(pools.pool.spec.image) {
            pools.use(image: PoolModel.image)
        }
        if pools.pool.spec.podTemplate != nil { pools.use(template: nil) }
        user.relent()
        simulator.main.edit { $0.spec.hibernated = false }
        simulator.settle(with: user.help)
    }

    /// Deletes the cluster, after which nothing may be left in Kubernetes.
    func deleteCluster() {
        user.make(.deletion)
        simulator.settle()
    }
}
