import Archive
import Diagnosis
import Etcd
import Model

/// The nodes of an Imported cluster with their etcds, their network and their storage.
final class NodeSite {
    final class Node {
        /// Its name and URLs.
        let member: EtcdMember
        var isOn = true
        var isRunning = true
        /// Nodes reach each other if they are on the same side.
        var side = 0
        var data: NodeData?
        var id: MemberID = 0
        var isDamaged = false
        /// Whether etcd cannot start here, for a cause that the diagnosis does not see.
        var cannotStart = false
        var lacksRoom = false
        /// The members that serve with this one, if it serves.
        var companions: [Node] = []

        init(_ name: String) {
            member = EtcdMember(name: name, peerURLs: ["http://\(name):2380"], clientURLs: ["http://\(name):2379"])
        }

        var name: String { member.name }
        var answers: Bool { isOn && isRunning }
        var serves: Bool { answers && companions.contains { $0 === self } }
    }

    let life: Life
    let nodes: [Node]
    let firstCluster = ClusterID(7)
    /// Nil in a life without backups.
    var stored: [(data: NodeData, time: Timestamp)]?
    var notes: [(cluster: ClusterID, node: String, sourceRevision: Int64?)] = []
    var abandoned: Set<ClusterID> = []
    /// The cluster that the controller backs up.
    var followed = ClusterID(7)
    /// The side of the network on which the controller runs; nil while it is down.
    var controllerSide: Int? = 0
    /// Whether the commands on the nodes reach the controller.
    var answersNodes = false
    /// Whether clients write all the time.
    var isBusy = false
    /// Whether a person has given up the stored history of that cluster.
    var beginsHistory = false
    /// The IDs whose backups have continued with another history.
    private(set) var replacedHistories: Set<ClusterID> = []

    init(_ life: Life, size: Int, hasStorage: Bool) {
        self.life = life
        nodes = (1...size).map { Node("n\($0)") }
        stored = hasStorage ? [] : nil
        for (number, node) in zip(UInt64(1)..., nodes) { node.id = MemberID(number) }
        for node in nodes { node.data = NodeData(cluster: firstCluster, members: nodes.map(entry), log: [0]) }
        settle()
    }

    func entry(of node: Node) -> EtcdMember {
        var member = node.member
        member.id = node.id
        return member
    }

    func node(at member: EtcdMember) -> Node? { nodes.first { $0.member.hasAddress(of: member) } }

    /// The serving members of each cluster.
    var groups: [[Node]] { nodes.filter { $0.serves && $0.companions.first === $0 }.map(\.companions) }

    // MARK: Raft

    /// Elects leaders, lets their followers catch up, and ends the members that learn of their removal.
    func settle() {
        for node in nodes { node.companions = [] }
        let running = nodes.filter(\.answers).sorted {
            ($0.data?.log.count ?? 0, $0.name) > ($1.data?.log.count ?? 0, $1.name)
        }
        for leader in running where leader.companions.isEmpty {
            guard let data = leader.data, data.voters.contains(where: { $0.id == leader.id }) else { continue }
            let near = running.filter { $0.side == leader.side && $0.data?.cluster == data.cluster }
            let followers = near.filter { node in
                node.companions.isEmpty && data.members.contains { $0.id == node.id }
                    && data.log.starts(with: node.data?.log ?? [])
            }
            let voters = followers.filter { node in data.voters.contains { $0.id == node.id } }
            guard voters.count * 2 > data.voters.count else { continue }
            for node in followers { (node.data, node.companions) = (data, voters) }
        }
        for node in running where node.companions.isEmpty {
            let isRemoved = running.contains { other in
                other.serves && other.side == node.side && other.data?.cluster == node.data?.cluster
                    && other.data?.members.contains { $0.id == node.id } == false
                    && node.data?.members.contains { $0.id == other.id } == true
            }
            if isRemoved { node.isRunning = false }
        }
    }

    func change(_ group: [Node], _ body: (inout NodeData) -> Void) {
        guard var data = group.first?.data else { return }
        body(&data)
        for node in group { node.data = data }
        settle()
    }

    func start(_ node: Node) {
        node.isRunning = node.isOn && node.data != nil && !node.isDamaged && !node.cannotStart
        settle()
    }

    func stop(_ node: Node) {
        node.isRunning = false
        settle()
    }

    // MARK: Clients and the controller

    /// Clients write to some of the clusters that serve.
    func write(percent: Int) {
        for group in groups where life.chance(percent) {
            change(group) { data in
                for _ in 1...life.draw(1...3) { data.write(life) }
                if life.chance(15) { (data.compacted, data.removed) = (data.revision, data.revision) }
            }
            life.note("\(group.map(\.name)) write up to revision \(group.first?.data?.revision ?? 0)")
        }
    }

    /// The time of a window of the change log, or of a person's thought, passes.
    func wait() {
        if isBusy { write(percent: 100) }
        record()
    }

    /// The serving cluster that the controller sees; it follows a restored one if its own is silent on its side.
    var observed: NodeData? {
        let serving = groups.compactMap { $0[0].side == controllerSide ? $0[0].data : nil }
        let successor = serving.first {
            RestoredCluster.isRestored($0.cluster, from: followed) && !abandoned.contains($0.cluster)
        }
        return serving.first { $0.cluster == followed } ?? successor
    }

    /// A revision that goes back waits for a person.
    func hasGoneBack(_ data: NodeData) -> Bool {
        stored?.contains { $0.data.cluster == data.cluster && $0.data.revision > data.revision } ?? false
    }

    /// The controller records the cluster that it sees.
    func record() {
        guard var all = stored, let data = observed, !hasGoneBack(data) || beginsHistory else { return }
        let isForked = all.contains { $0.data.cluster == data.cluster && !data.writes.starts(with: $0.data.writes) }
        if hasGoneBack(data) || isForked { replacedHistories.insert(data.cluster) }
        (followed, beginsHistory) = (data.cluster, false)
        life.advance(by: .seconds(60))
        all.removeAll { $0.data.cluster == data.cluster }
        stored = all + [(data, life.now)]
        life.note("the storage gets revision \(data.revision) of \(data.cluster)")
    }

    /// The state that a repair reads; where a person has to name the incarnation, it is that of the record.
    func newestState(knowing abandoned: Set<ClusterID>) -> NodeData? {
        let manifests = (stored ?? []).map { data, time in
            var manifest = BackupManifest()
            (manifest.cluster.id, manifest.cluster.incarnation) = (data.cluster.text, data.cluster.text)
            (manifest.content.revision, manifest.started, manifest.finished) = (data.revision, time, time)
            return manifest
        }
        let incarnation = BackupChoice.lastIncarnation(among: manifests, abandoned: abandoned)
        return (stored?.first { $0.data.cluster.text == incarnation } ?? stored?.last)?.data
    }

    // MARK: What a node sees

    func sightings(from own: Node) -> [PeerSighting] {
        nodes.map { node in
            guard node.answers, node.side == own.side, let data = node.data else {
                return PeerSighting(member: node.member)
            }
            var seen = PeerSighting(
                member: data.members.first { $0.id == node.id } ?? entry(of: node), cluster: data.cluster,
                members: data.members, revision: data.revision,
                servingURL: node.serves ? node.member.clientURLs[0] : nil)
            seen.isLeader = node.companions.first === node
            return seen
        }
    }

    var controllerView: NodeFacts.ControllerView {
        guard answersNodes, controllerSide != nil else { return .unknown }
        return observed == nil ? .noMajority : .majority
    }

    func disk(of node: Node) -> NodeFacts.Disk {
        guard let data = node.data else { return NodeFacts.Disk() }
        let identity = RaftIdentity(member: node.id, cluster: data.cluster)
        if node.isDamaged { return NodeFacts.Disk(identity: identity) }
        // The files of a member that serves are not read.
        return NodeFacts.Disk(
            identity: identity, members: data.members, revision: node.serves ? nil : data.revision,
            isWhole: !node.serves)
    }
}
