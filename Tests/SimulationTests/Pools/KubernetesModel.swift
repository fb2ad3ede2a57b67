import Model

@testable import Plans

/// One namespace of Kubernetes with its nodes: the objects, the scheduler, the kubelets, and the agent in each Pod.
///
/// It reads the real documents of a pool, and writes the status that Kubernetes would. A volume is attached to one node
/// at a time. Not modelled: DNS, the delay of probes, and more than one Pod for a name.
final class KubernetesModel {
    final class Node {
        let name: String
        var isCordoned = false
        /// Since when neither Kubernetes nor other nodes reach it; its processes continue.
        var silentSince: Timestamp?

        init(_ name: String) { self.name = name }
    }

    final class Pod {
        let host: Host
        let uid: String
        var document: Value
        var node: Node?
        var isRunning = false
        var isDeleting = false
        /// False after a deletion by force, until its node has noticed that.
        var isListed = true
        /// Whether the controller has evicted it while its member served.
        var isRenewed = false
        /// When it starts, or when its agent stops waiting for the controller.
        var due: Timestamp?
        /// What its last status was made from.
        fileprivate var reported: [Bool] = []

        init(_ document: Value, uid: String, of host: Host) {
            (self.document, self.uid, self.host) = (document, uid, host)
        }

        var name: String { host.name }
        var key: PoolObject.Key { .init(.pod, name) }
        var image: String? { document[path: "spec", "containers"]?.array?.first?["image"]?.string }
        var isReady: Bool { isRunning && host.homes.contains(where: \.serves) }
    }

    /// An image that cannot be pulled, and one whose Pods run without a network.
    static let (missingImage, muteImage) = ("registry.example/missing:1", "registry.example/mute:1")
    /// How long the Pods of a silent node stay before Kubernetes deletes them.
    private static let toleration = Duration.seconds(300)

    let nodes = (0..<4).map { Node("node-\($0)") }
    let mirror: MirrorModel
    private(set) var pods: [Pod] = []
    private(set) var objects: [PoolObject.Key: PoolObject] = [:]
    /// The etcd versions on each claim.
    private(set) var versions: [String: [String]] = [:]
    /// The claims whose volume was on a node that is gone.
    private(set) var strandedClaims: Set<String> = []
    /// The number of writes so far.
    private(set) var version = 0
    /// The nodes that are drained, one after the other.
    var drains: [Node] = []
    private var documents: [PoolObject.Key: Value] = [:]
    private let world: World

    init(_ world: World) { (self.world, mirror) = (world, MirrorModel(world.life)) }

    private var life: Life { world.life }

    var nextEvent: Timestamp? {
        pods.compactMap { pod in
            guard let since = pod.node?.silentSince else { return pod.due }
            return pod.isDeleting ? nil : since + Self.toleration
        }.filter { $0 > life.now }.min()
    }

    func pod(_ name: String) -> Pod? { pods.first { $0.isListed && $0.name == name } }

    // MARK: Requests

    /// Whether an object passes admission; no priority class exists.
    func admits(_ document: Value) -> Bool { document[path: "spec", "priorityClassName"] == nil }

    /// Creates an object, unless it is refused or one has its name.
    func create(_ document: Value, as key: PoolObject.Key) {
        guard admits(document) else { return life.count("a creation is refused") }
        guard objects[key] == nil else { return life.count("a creation finds its object") }
        let uid = "object-\(version)"
        var document = document.merging(patch: ["metadata": ["uid": .string(uid)]])
        if key.kind == .claim { document["status"] = ["phase": "Bound"] }
        if key.name.hasSuffix(TrialPod.ending) {
            let isMissing = document[path: "spec", "containers"]?.array?.first?["image"]?.string == Self.missingImage
            let state: Value = isMissing ? ["waiting": ["reason": "ImagePullBackOff"]] : ["running": [:]]
            document["status"] = ["containerStatuses": [["name": "host", "state": state]]]
        }
        store(document, as: key)
        guard key.kind == .pod, let host = world.hosts.first(where: { $0.name == key.name }) else { return }
        let claims = document[path: "spec", "volumes"]?.array?.compactMap {
            $0[path: "persistentVolumeClaim", "claimName"]
        }
        life.require(claims == [.string(key.name)], .oneProcess, "\(key) has the claim of another Pod")
        pods.append(Pod(document, uid: uid, of: host))
    }

    /// Whether an object is still the one that a request names.
    func has(_ object: PoolObject) -> Bool { objects[object.key]?.uid == object.uid }

    func patch(_ key: PoolObject.Key, _ patch: Value) {
        if key.kind == .pod, let pod = pod(key.name) { pod.document = pod.document.merging(patch: patch) }
        store(documents[key]?.merging(patch: patch), as: key)
    }

    /// Adds ephemeral containers, which do their work at once.
    func extend(_ pod: Pod, by containers: [Value]) {
        let known = pod.document[path: "spec", "ephemeralContainers"]?.array ?? []
        let all = known + containers.filter { !known.contains($0) }
        pod.document = pod.document.merging(patch: ["spec": ["ephemeralContainers": .array(all)]])
        pod.reported = []
    }

    func delete(_ key: PoolObject.Key) {
        switch key.kind {
        case .pod where key.name.hasSuffix(TrialPod.ending): store(nil, as: key)
        case .pod: pod(key.name)?.isDeleting = true
        case .claim: patch(key, ["metadata": ["deletionTimestamp": .string(life.now.description)]])
        case .service, .secret, .budget: store(nil, as: key)
        }
    }

    /// Deletes a Pod without waiting for its node.
    func deleteByForce(_ pod: Pod) {
        if pod.isListed { store(nil, as: pod.key) }
        (pod.isListed, pod.isDeleting) = (false, true)
    }

    /// Deletes a Pod if its budget allows that.
    @discardableResult
    func evict(_ pod: Pod) -> Bool {
        guard !pod.isDeleting else { return false }
        let needed = documents.first { $0.key.kind == .budget }?.value[path: "spec", "minAvailable"]?.integer ?? 0
        guard !pod.isReady || pods.count(where: { $0.isReady && !$0.isDeleting }) > needed else {
            life.count("the budget refuses an eviction")
            return false
        }
        pod.isDeleting = true
        life.note("Pod \(pod.name) is evicted")
        return true
    }

    private func store(_ document: Value?, as key: PoolObject.Key) {
        version += 1
        documents[key] = document?.merging(patch: ["metadata": ["resourceVersion": .string("\(version)")]])
        objects[key] = documents[key].map { PoolObject($0, of: key.kind) }
        mirror.send(objects[key], as: key)
    }

    // MARK: Volumes

    /// Ends the processes in a Pod, and destroys the data on its claim; `isStranded` if no node can attach it again.
    func destroyVolume(of host: Host, isStranded: Bool = false) {
        for home in host.homes { world.stop(home) }
        (host.homes, host.quarantine, versions[host.name]) = ([], [], nil)
        if isStranded { strandedClaims.insert(host.name) } else { strandedClaims.remove(host.name) }
    }

    /// Removes the deleted claims that no Pod uses.
    private func releaseClaims() {
        for host in world.hosts where host.isPod && objects[.init(.claim, host.name)]?.isDeleting == true {
            guard !pods.contains(where: { $0.host === host && $0.node != nil }) else { continue }
            life.note("claim \(host.name) is gone")
            destroyVolume(of: host)
            store(nil, as: .init(.claim, host.name))
        }
    }

    // MARK: Nodes

    /// Lets everything happen that is due.
    func work() {
        let before = world.hosts.map(\.trouble)
        if !mirror.isDown { drain() }
        for pod in pods { follow(pod) }
        releaseClaims()
        for host in world.hosts where host.isPod {
            let running = pods.filter { $0.host === host && $0.isRunning }
            life.require(running.count < 2, .oneProcess, "two Pods run with the claim \(host.name)")
            let isCut = running.contains { $0.node?.silentSince != nil || $0.image == Self.muteImage }
            host.trouble = running.isEmpty ? .off : isCut ? .cut : nil
        }
        if world.hosts.map(\.trouble) != before { world.connect() }
        for pod in pods where pod.isListed { report(pod) }
    }

    private func drain() {
        while let node = drains.first {
            node.isCordoned = true
            let own = pods.filter { $0.node === node && $0.isListed }
            for pod in own { evict(pod) }
            guard own.isEmpty else { return }
            life.count("a node is empty", "\(node.name) is drained")
            drains.removeFirst().isCordoned = false
        }
    }

    private func follow(_ pod: Pod) {
        let owner = pod.document[path: "metadata", "ownerReferences"]?.array?.first
        if objects[.init(.secret, owner?["name"]?.string ?? "")]?.uid != owner?["uid"]?.string { pod.isDeleting = true }
        if let since = pod.node?.silentSince {
            if life.now - since >= Self.toleration { pod.isDeleting = true }
        } else if pod.isDeleting {
            end(pod)
        } else if pod.node == nil {
            schedule(pod)
        } else if pod.isRunning {
            copyVersions(from: "ephemeralContainers", of: pod)
        } else if let due = pod.due, due <= life.now, pod.image != Self.missingImage,
            !pods.contains(where: { $0.host === pod.host && $0.isRunning })
        {
            start(pod)
        }
    }

    private func schedule(_ pod: Pod) {
        guard objects[.init(.claim, pod.name)]?.isDeleting == false, !strandedClaims.contains(pod.name) else { return }
        let open = nodes.filter { !$0.isCordoned && $0.silentSince == nil }
        pod.node = life.pick(open.filter { node in !pods.contains { $0.node === node } }) ?? life.pick(open)
        pod.due = life.now + .seconds(life.either(2, 2, 15))
        guard let node = pod.node, objects[.init(.claim, pod.name)]?.isPlaced == false else { return }
        let choice: Value = ["volume.kubernetes.io/selected-node": .string(node.name)]
        patch(.init(.claim, pod.name), ["metadata": ["annotations": choice]])
    }

    /// The agent starts the members that the controller has not stopped.
    private func start(_ pod: Pod) {
        (pod.isRunning, pod.due) = (true, nil)
        life.count("a Pod starts", "Pod \(pod.name) starts on \(pod.node?.name ?? "")")
        copyVersions(from: "initContainers", of: pod)
        for home in pod.host.homes {
            if let order = home.launch { world.ensureRunning(home, order) }
        }
    }

    private func copyVersions(from list: String, of pod: Pod) {
        for container in pod.document[path: "spec", list]?.array ?? [] {
            guard let image = container["image"]?.string?.split(separator: ":v"), image.count == 2 else { continue }
            let version = String(image[1])
            if versions[pod.name]?.contains(version) != true { versions[pod.name, default: []].append(version) }
        }
    }

    /// The agent waits for the controller to stop a member that serves, like `PodAgent`.
    private func end(_ pod: Pod) {
        if pod.isRunning {
            let host = pod.host
            if !host.isEnding { (host.isEnding, pod.due) = (true, life.now + .seconds(pod.isReady ? 45 : 0)) }
            let isBusy = host.homes.contains { $0.process != nil }
            if pod.isListed, isBusy, pod.due ?? life.now > life.now { return }
            if pod.isReady { life.count("an agent stops its member", "the agent of \(pod.name) stops its member") }
            for home in host.homes {
                let order = home.launch
                world.stop(home)
                home.launch = order
            }
            host.isEnding = false
        }
        life.note("Pod \(pod.name) is gone")
        if pod.isListed { store(nil, as: pod.key) }
        pods.removeAll { $0 === pod }
    }

    private func report(_ pod: Pod) {
        let state = [pod.node != nil, pod.isRunning, pod.isReady, pod.isDeleting]
        guard state != pod.reported else { return }
        pod.reported = state
        let waiting: Value = ["reason": pod.image == Self.missingImage ? "ImagePullBackOff" : "ContainerCreating"]
        let container: Value = ["name": "host", "state": pod.isRunning ? ["running": [:]] : ["waiting": waiting]]
        let conditions: Value = [
            ["type": "PodScheduled", "status": pod.node == nil ? "False" : "True", "reason": "Unschedulable"],
            ["type": "Ready", "status": pod.isReady ? "True" : "False"],
        ]
        var document = pod.document
        // Each Pod has another address.
        document["status"] = ["podIP": .string(pod.uid), "conditions": conditions, "containerStatuses": [container]]
        document["spec"]?["nodeName"] = pod.node.map { .string($0.name) }
        if pod.isDeleting { document["metadata"]?["deletionTimestamp"] = .string(life.now.description) }
        store(document, as: pod.key)
    }
}
