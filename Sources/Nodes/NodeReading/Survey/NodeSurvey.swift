package import Diagnosis
package import Etcd
package import Model
import System
import Threads

/// Gathers the facts of a node for `check` and `recover`: at the members, on the disk and on the machine.
package struct NodeSurvey: Sendable {
    package let node: NodeDescription
    package let peers: PeerSurvey
    private let files: NodeFiles
    private let machine: MachineReader

    /// Describes a survey.
    ///
    /// - Parameters:
    ///   - node: The member as it will be started.
    ///   - files: The files of the machine, with those that are planned.
    ///   - written: The files as they are now; nil if none are planned.
    ///   - peers: Asks the members; it gets the certificates of the node.
    ///   - environment: The variables for journalctl.
    package init(
        node: NodeDescription, files: NodeFiles, written: NodeFiles? = nil, peers: PeerSurvey,
        environment: [String: String]
    ) {
        var peers: PeerSurvey = peers
        peers.identify(as: node, in: files)
        self.node = node
        self.files = files
        self.peers = peers
        machine = MachineReader(
            node: node, files: files, installed: written.flatMap { try? NodeReader(files: $0).reread(node) },
            isPlanned: written != nil, environment: environment)
    }

    package var disk: MemberDisk { MemberDisk(node.dataDirectory ?? "", logDirectory: node.logDirectory) }

    /// Adds the answers of the members and the state of the disk; `further` members are asked besides the node's own.
    ///
    /// The `unproven` members are from saved files of nodes, and are asked without the password.
    package func look(_ facts: inout NodeFacts, further: [EtcdMember], unproven: [EtcdMember] = []) async throws {
        let disk: MemberDisk = disk
        let stored: StoredMembers? = try await BlockingTask.run { disk.stored }
        facts.disk = NodeFacts.Disk(identity: disk.identity, members: stored?.members ?? [], text: "in use")
        if facts.disk.identity == nil || !File.exists(disk.database) {
            facts.disk.isDeleted = true
            facts.disk.text = "deleted while etcd runs"
        }
        // The service that a package has started on a new machine has only a cluster of its own.
        let isOfPackage: Bool =
            machine.isPlanned && node.member.peerURLs != [EtcdMember.defaultPeerURL]
            && facts.disk.members.map(\.peerURLs) == [[EtcdMember.defaultPeerURL]]
        if isOfPackage { facts.disk = NodeFacts.Disk(text: "only the data of a new installation") }
        // The flags of a member that has founded the cluster do not name those that have joined it.
        let logged: [EtcdMember] =
            stored?.members.isEmpty ?? true
            ? try await BlockingTask.run { LoggedMembers(files: disk.logFiles).members } : []
        // An old backup of etcd 3.5.1 to 3.5.19 has no names for the members that have joined.
        facts.remembered = facts.remembered.map { $0.completed(by: facts.disk.members + logged) }
        let id: MemberID? = facts.disk.identity?.member
        let ofDisk: ([EtcdMember]) -> [EtcdMember] = { $0.locating(id ?? .noMember, at: node.member.peerURLs) }
        var known: [EtcdMember] =
            ofDisk(facts.disk.members) + further + (machine.isPlanned ? [] : node.initialMembers) + ofDisk(logged)
        await sight(known, unproven: unproven, as: id, &facts)
        let former: [MemberDisk] = MemberDisk.setAside(in: node.dataDirectory ?? "", logDirectory: node.logDirectory)
        let forgotten: [EtcdMember] = try await ForgottenMembers(disks: former, peers: peers).running(beside: facts)
        if !forgotten.isEmpty {
            known += forgotten
            await sight(known, unproven: unproven, as: id, &facts)
        }
        if !isOfPackage, facts.ownSighting?.serves != true {
            facts.disk = try await BlockingTask.run { NodeFacts.Disk(reading: disk, stored: stored) }
            facts.markSharedIDs()
        }
        facts.disk.byteCount = Int64(File.size(disk.database) ?? 0)
        if !isOfPackage, stored?.isInDoubt == false { facts.disk.leftovers = stored?.leftovers ?? [] }
        facts.mostLearners =
            (node.flags["max-learners"] ?? node.flags["experimental-max-learners"]).flatMap { Int($0) } ?? 1
        // A member that catches up has passed the answers from before the disk was read.
        if facts.peers.contains(where: {
            $0.serves && RevisionOrder(of: $0.revision, to: facts.disk.revision) == .behind
        }) {
            await sight(known, unproven: unproven, as: id, &facts)
        }
    }

    /// Asks the members again, after the data of this node has changed.
    package func lookAgain(_ facts: inout NodeFacts, at former: [PeerSighting]) async {
        await sight(
            former.filter { !$0.isUnproven }.map(\.member), unproven: former.filter(\.isUnproven).map(\.member),
            as: disk.identity?.member, &facts)
    }

    /// Whether the member of this node serves.
    package func serves() async -> Bool {
        if isOwnProven, await peers.ask(node.member).serves { return true }
        guard holdsData else { return false }
        return await askLocally(as: disk.identity?.member)?.serves ?? false
    }

    package func machine(beside facts: NodeFacts, at time: Timestamp) async throws -> MachineFacts {
        try await machine.read(beside: facts, at: time)
    }

    /// Whether an etcd has the database open; it has opened its ports before, so these lead to it.
    private var holdsData: Bool { EtcdProcess.all(in: files).contains { $0.serves(node.dataDirectory ?? "") } }

    /// Whether the member of this node may get the password at its URLs; planned files can be those of another node.
    private var isOwnProven: Bool {
        !machine.isPlanned || peers.credentials == nil
            || (node.member.peerURLs + node.member.clientURLs).allSatisfy { LocalAddress.isOwn(anyOf: [$0]) }
    }

    private func askLocally(as id: MemberID?) async -> PeerSighting? {
        guard let id else { return nil }
        return await peers.askLocally(node.member, as: id)
    }

    /// A member at a new address answers only at its client port, under the name that it has published itself.
    private func mayBeOwn(_ seen: PeerSighting) -> Bool {
        let hasMoved: Bool = seen.peerPortFailure != nil && seen.member.name == node.member.name
        return hasMoved || LocalAddress.isOwn(anyOf: seen.member.peerAddresses)
    }

    /// The member of this node is the one with the ID of its data, whatever its addresses are.
    private func sight(_ known: [EtcdMember], unproven: [EtcdMember], as id: MemberID?, _ facts: inout NodeFacts) async
    {
        facts.own = node.member
        let isRunning: Bool = holdsData
        async let asked: PeerSighting? = isRunning ? askLocally(as: id) : nil
        let proven: [EtcdMember] = isOwnProven ? [facts.own] + known : known
        facts.sightings = await peers.ask([facts.own] + known + unproven, proven: proven)
        defer { facts.markSharedIDs() }
        guard let id else { return }
        let advertised: PeerSighting? = facts.ownSighting
        let elsewhere: [PeerSighting] = facts.peers.filter { !(isRunning && $0.member.id == id && mayBeOwn($0)) }
        let listed: PeerSighting? = facts.sightings.first { seen in
            seen.cluster != nil && seen.member.id == id && seen.member.foundAt.isEmpty && !elsewhere.contains(seen)
        }
        let here: [PeerSighting] = facts.peers.filter { !elsewhere.contains($0) }
        facts.identifyOwn(as: id, beside: elsewhere)
        guard facts.original == nil, isRunning else { return }
        var own: PeerSighting? = advertised?.serves == true ? advertised : nil
        if own == nil, let local = await asked, local.cluster != nil {
            own = local
            own?.isOnlyLocal = advertised == nil
            if !local.serves { own?.distrust = local.distrust ?? advertised?.distrust }
        }
        guard var own else { return }
        own.isAtListedPeerURL = listed.map { $0.peerPortFailure == nil } ?? false
        own.members = own.members.locating(id, at: facts.own.peerURLs)
        own.member = [own.member].locating(id, at: facts.own.peerURLs)[0]
        let others: [PeerSighting] = facts.sightings.filter { !$0.member.matches(facts.own) && !here.contains($0) }
        // Only the member's own list names the others, if its files do not.
        let unasked: [EtcdMember] = own.members.filter { member in
            !member.matches(facts.own) && !others.contains { $0.member.matches(member) }
        }
        let further: [PeerSighting] = await peers.ask(unasked).filter { seen in
            unasked.contains(where: seen.member.matches)
        }
        facts.sightings = (others + further + [own]).sorted { $0.member.label < $1.member.label }
    }
}
