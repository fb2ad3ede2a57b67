import Model

@testable import Plans

/// What the module `Members` does, in the world: it performs ``MemberEffect``, reports processes and hosts, and finds
/// places for new members.
struct MemberModel {
    private unowned let controller: ControllerModel
    private let world: World

    init(_ controller: ControllerModel) { (self.controller, world) = (controller, controller.world) }

    private var life: Life { world.life }

    // MARK: Effects

    /// If the effect has changed a process, something may go wrong after it.
    func performInPass(_ effect: MemberEffect, for cluster: EtcdCluster) throws {
        let before = world.events
        try perform(effect, for: cluster)
        guard world.events != before else { return }
        try controller.mayBeKilled()
        try controller.answer()
    }

    func perform(_ effect: MemberEffect, for cluster: EtcdCluster) throws {
        switch effect {
        case .run(let peers):
            for launch in MemberLaunch.all(in: cluster, joining: peers) { start(launch, of: cluster) }
        case .runFenced(let fence):
            for launch in MemberLaunch.all(in: cluster, behind: fence) { start(launch, of: cluster, isFenced: true) }
        case .restart(let member, _): try restart(member, of: cluster)
        case .leaveAlone:
            for home in reachableHomes(of: cluster) { (home.launch, home.restartTime) = (nil, nil) }
        case .stop: try stop(cluster)
        case .stopReachable:
            let homes = reachableHomes(of: cluster)
            requireNoClients(at: homes, of: cluster)
            for home in homes { world.stop(home) }
        case .stopMember(let member):
            if cluster.status.hasLearner(named: member.name) { life.count("a learner is stopped") }
            guard let home = world.home(of: member, in: cluster), home.host.answers else { return }
            requireQuorum(without: home, "is stopped")
            world.stop(home)
        case .retire(let member, let cause, let reason):
            guard world.host(member.hostName)?.answers ?? false else {
                guard cause == .repair else { return }
                throw ChangeRefusal(reason: "HostSilent", description: "\(member.hostName) does not answer")
            }
            if let home = world.home(of: member, in: cluster) {
                retire(home, reason: reason, isCopy: member.isIncompleteLearner(of: cluster))
            }
        case .retireFormer(let member):
            if let home = try host(member.host).home(member.name, of: member.incarnation) {
                retire(home, reason: member.reason)
            }
        case .quarantineData(let reason, _):
            try stop(cluster)
            for home in reachableHomes(of: cluster) { world.quarantine(home, reason: reason, isCopy: true) }
        case .quarantineFormerData:
            for home in world.homes(of: cluster.metadata.name)
            where home.host.answers && home.incarnation != cluster.status.incarnation {
                world.stop(home)
                world.quarantine(home, reason: "the cluster was created again")
            }
        case .disposeOfData:
            for member in placed(cluster) {
                guard let home = try host(member.hostName).home(member.name, of: cluster.status.incarnation) else {
                    continue
                }
                world.quarantine(home, reason: "the cluster was deleted")
            }
        case .giveUpMembers(let reason):
            for member in cluster.hostedMembers {
                guard let home = try host(member.hostName).home(member.name, of: cluster.status.incarnation) else {
                    continue
                }
                world.quarantine(home, reason: reason, isCopy: true)
            }
        case .handOver: if cluster.plannedMembers.contains(where: \.usesTLS) { try stop(cluster) }
        case .takeBack:
            for member in cluster.hostedMembers {
                let host = try host(member.hostName)
                guard host.home(member.name, of: cluster.status.incarnation) == nil,
                    let index = host.quarantine.lastIndex(where: {
                        $0.home.name == member.name && $0.home.incarnation == cluster.status.incarnation && !$0.isCopy
                    })
                else { continue }
                host.homes.append(host.quarantine.remove(at: index).home)
            }
        // No port is used twice in the model, and snapshots need no space.
        case .removeStaging, .reserve, .releaseFence, .retirePorts, .releaseOtherPeerURL: break
        }
    }

    /// A host that must answer.
    func host(_ name: String) throws -> Host {
        guard let host = world.host(name), host.answers else { throw ModelError("\(name) does not answer") }
        return host
    }

    /// The planned members; a deletion and a hibernation leave out those on hosts whose record was removed.
    private func placed(_ cluster: EtcdCluster) -> [MemberStatus] {
        let all = cluster.metadata.deletionTimestamp == nil ? cluster.plannedMembers : cluster.hostedMembers
        return cluster.isShuttingDown ? all.filter { world.host($0.hostName) != nil } : all
    }

    private func reachableHomes(of cluster: EtcdCluster) -> [Home] {
        cluster.hostedMembers.compactMap { world.home(of: $0, in: cluster) }.filter(\.host.answers)
    }

    private func start(_ launch: MemberLaunch, of cluster: EtcdCluster, isFenced: Bool = false) {
        let member = launch.member
        guard let host = world.host(member.hostName), host.answers, !host.isEnding else { return }
        let home = host.claim(member.name, of: cluster)
        home.certificate = controller.certificates.certificate(forMembersOf: cluster) ?? home.certificate
        world.ensureRunning(
            home,
            Home.Launch(
                settings: launch.settings, clientURL: launch.clientURL, peerURL: member.peerURL, peers: launch.peers,
                isJoining: member.isJoining, mustHoldData: launch.mustHoldData,
                isFenced: isFenced || cluster.status.isFollowing))
    }

    private func restart(_ member: MemberStatus, of cluster: EtcdCluster) throws {
        let home = try host(member.hostName).claim(member.name, of: cluster)
        let served = home.serves
        requireDispensable(home, "is restarted")
        world.stop(home)
        start(MemberLaunch(of: member, in: cluster), of: cluster)
        home.process?.isChange = served
    }

    private func stop(_ cluster: EtcdCluster) throws {
        let homes = reachableHomes(of: cluster)
        requireNoClients(at: homes, of: cluster)
        for home in homes { world.stop(home) }
        for member in placed(cluster) { _ = try host(member.hostName) }
    }

    private func retire(_ home: Home, reason: String, isCopy: Bool = false) {
        if let data = home.data {
            let isListed = data.raft[data.id] != nil && data.raft.hasQuorum
            life.require(!isListed, .quorumKept, "\(home.name) loses its data while it is in the member list")
        }
        world.stop(home)
        world.quarantine(home, reason: reason, isCopy: isCopy)
    }

    // MARK: Invariants

    /// Checks that the cluster can do without a member for a moment; the only one has to be disturbed.
    func requireDispensable(_ home: Home, _ what: String) {
        guard home.serves, let data = home.data, data.raft.voters.count > 1 else { return }
        requireNoOtherChange(than: home, what)
        requireQuorum(without: home, what)
    }

    private func requireQuorum(without home: Home, _ what: String) {
        guard home.serves, let data = home.data, data.raft.voters.count > 1 else { return }
        life.require(
            data.raft.isQuorum(among: data.raft.voters, without: data.id), .quorumKept,
            "\(home.name) \(what), and the others are no quorum")
    }

    /// Checks that no other member is still starting after the controller has stopped it.
    func requireNoOtherChange(than home: Home, _ what: String) {
        let other = world.homes(of: home.cluster).first {
            $0 !== home && $0.process?.readyTime != nil && $0.process?.isChange == true
        }
        life.require(other == nil, .oneAtATime, "\(home.name) \(what) while \(other?.name ?? "") is being restarted")
    }

    /// Checks that members which serve clients are stopped together only because a user wants that.
    private func requireNoClients(at homes: [Home], of cluster: EtcdCluster) {
        guard !cluster.spec.hibernated, cluster.metadata.deletionTimestamp == nil,
            cluster.status.retirement?.state != .stopped, [nil, .finished].contains(cluster.status.clearing),
            cluster.status.phase != .hibernated, cluster.status.lastOperation?.type != "Adopt"
        else { return }
        let serving = homes.first { $0.servesClients }
        life.require(serving == nil, .quorumKept, "all members are stopped while \(serving?.name ?? "") serves clients")
    }

    // MARK: Facts

    /// The processes of a cluster's members, by name.
    func views(of cluster: EtcdCluster) -> [String: ProcessView] {
        var views: [String: ProcessView] = [:]
        for member in cluster.hostedMembers {
            guard let host = world.host(member.hostName), host.answers else {
                views[member.name] = ProcessView(newRestarts: 0, message: "its host does not answer", isUnknown: true)
                continue
            }
            var view = ProcessView(phase: .stopped, newRestarts: 0, message: "")
            if let home = host.home(member.name, of: cluster.status.incarnation) {
                view = self.view(of: home)
                if let launch = home.process?.launch {
                    // At its private address, a member that a migration fills has flags for larger requests.
                    let isFilled =
                        cluster.spec.restore?.migrationRef != nil && launch.isFenced
                        && launch.clientURL != cluster.status.address(of: member)
                    view.isOutdated = launch.settings != member.settings || isFilled
                }
                (view.newRestarts, view.lastExit) = (home.newExits, home.newExits > 0 ? "it ended" : "")
                view.memoryKills = home.memoryKills
                view.hasNewerData = home.hasNewerData && view.trouble == .settingsRefused
                view.hasStorage = home.process.map { $0.launch.settings.medium == member.settings?.medium } ?? false
                view.resources = home.process?.launch.settings.resources.map { MemberResourceStatus(enforcing: $0) }
                home.newExits = 0
            }
            views[member.name] = view
        }
        return views
    }

    func view(of home: Home) -> ProcessView {
        if let process = home.process {
            return ProcessView(
                phase: life.now - process.startTime < .seconds(30) ? .starting : nil, pid: process.pid,
                startTime: process.startTime.wholeSeconds, newRestarts: 0, message: "")
        }
        guard let trouble = home.trouble else { return ProcessView(phase: .stopped, newRestarts: 0, message: "") }
        return ProcessView(
            phase: home.restartTime == nil ? .failed : .backingOff, newRestarts: 0, message: "it cannot run",
            trouble: trouble, isRestarting: home.restartTime != nil && home.failures <= 3)
    }

    func placement(for cluster: EtcdCluster) -> Placement { Placement(for: cluster, on: hostViews) }

    var hostViews: [HostView] {
        world.hosts.filter { !$0.isRemoved }.map { host in
            if let record = host.record {
                var view = HostView(record, isOwn: false, isSilent: host.isUnheard, at: life.now)
                if host.isUnheard { view.silentSince = host.silentSince ?? life.now }
                return view
            }
            var view = HostView(name: host.name, isOwn: host.isOwn)
            (view.address, view.isDrained, view.silentSince) = (host.address, host.isDrained, host.silentSince)
            view.isExpected = host.silentSince.map { life.now - $0 < HostView.patience } ?? false
            (view.versions, view.members) = (World.versions, host.homes.count)
            view.freeDisk = host.isDiskFull ? 0 : 1 << 40
            view.labels = host.labels
            return view
        }
    }

    // MARK: Places for new members

    /// The members of a new cluster.
    func planMembers(of cluster: EtcdCluster) throws(AccessProblem) -> [MemberStatus] {
        let places = try choose { () throws(ChangeRefusal) in try placement(for: cluster).spread(cluster.spec.size ?? 3)
        }
        var cluster = cluster
        if places.contains(where: { !$0.isOwn || !$0.isLoopback }) { cluster.requireTLS() }
        return places.enumerated().compactMap { number, place in
            world.host(place.name).map { planMember(number, of: cluster, on: $0) }
        }
    }

    /// One more member, with the lowest number that has no home on its host.
    func planMember(of cluster: EtcdCluster, for cause: ClusterAction.Cause) throws -> MemberStatus {
        let placement = placement(for: cluster)
        let place = try choose { () throws(ChangeRefusal) in
            if cluster.isRecoveryBegun { return try placement.refuge(besides: cluster.plannedMembers) }
            return try placement.next(besides: placement.staying(cluster.plannedMembers))
        }
        let host = try host(place.name)
        let taken =
            cluster.status.members.map(\.name)
            + host.homes.filter { $0.incarnation == cluster.status.incarnation && $0.hasHeldData }.map(\.name)
        let number = (0...).first { !taken.contains("\(cluster.metadata.name)-\($0)") } ?? 0
        var member = planMember(number, of: cluster, on: host)
        member.joiningFor = cause
        return member
    }

    func planLearner(of cluster: EtcdCluster) throws -> MemberStatus {
        let place = try choose { () throws(ChangeRefusal) in
            try placement(for: cluster).nextForLearner(of: cluster.status)
        }
        let host = try host(place.name)
        return MemberStatus(
            learnerOf: cluster, on: host.name, at: host.address, ports: host.allocatePorts())
    }

    /// The peer URL of a member for the other way of connecting.
    func planOtherPeerURL(of member: MemberStatus) throws -> String {
        let host = try host(member.hostName)
        return "\(member.peerURL.hasPrefix("https") ? "http" : "https")://\(host.address):\(host.allocatePort())"
    }

    private func planMember(_ number: Int, of cluster: EtcdCluster, on host: Host) -> MemberStatus {
        var member = MemberStatus(number, of: cluster, on: host.name, at: host.address, ports: host.allocatePorts())
        if member.settings?.tls == .optional { member.otherPeerURL = (try? planOtherPeerURL(of: member)) ?? "" }
        return member
    }

    private func choose<Choice>(_ choice: () throws(ChangeRefusal) -> Choice) throws(AccessProblem) -> Choice {
        do {
            return try choice()
        } catch {
            throw AccessProblem(reason: error.reason, description: error.description)
        }
    }
}
