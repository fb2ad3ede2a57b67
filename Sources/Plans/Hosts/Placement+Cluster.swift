package import Model

extension Placement {
    /// Whether cordons and drains apply to the members of a cluster.
    ///
    /// A trial restore can run on no other host than the controller's, and does not stay there.
    static func heedsDrains(_ cluster: EtcdCluster) -> Bool { !cluster.isDrill }

    /// What decides where the members of a cluster run.
    package init(for cluster: EtcdCluster, on hosts: [HostView]) {
        let hosts = hosts.filter { $0.pod == nil || $0.pod?.owner == .of(cluster.metadata, for: .member) }
        self.hosts = hosts
        for index in hosts.indices where !Self.heedsDrains(cluster) {
            (self.hosts[index].isCordoned, self.hosts[index].isDrained) = (false, false)
        }
        if !cluster.isDrill { (pool, learnerPool) = (cluster.spec.pool, cluster.spec.learnerPool) }
        learnerHosts = cluster.status.learners.map(\.hostName)
        selector = cluster.spec.placement?.hostSelector ?? [:]
        learnerSelector = cluster.spec.learners?.hostSelector ?? [:]
        let versions = cluster.plannedMembers.compactMap { $0.settings.flatMap { EtcdVersion($0.version) } }
        version = versions.min()?.description ?? cluster.spec.version ?? ""
        dataSize = cluster.status.members.compactMap(\.dbSize?.bytes).max() ?? 0
        limits = cluster.spec.resources ?? ClusterResources()
        let files = cluster.spec.storage.sharedMemory
        sharedMemory = files
        sharedMemoryHosts = cluster.plannedMembers.filter { $0.settings?.sharedMemory ?? 0 >= files }.map(\.hostName)
        for learner in cluster.status.learners {
            guard let own = learner.settings, let index = hosts.firstIndex(where: { $0.name == learner.hostName })
            else { continue }
            self.hosts[index].reserved = self.hosts[index].reserved.adding(own.resources ?? ClusterResources())
            self.hosts[index].reservedSharedMemory += own.sharedMemory
        }
        isHomebound = Self.isHomebound(cluster, hosts)
        // A member without TLS gets a new address when it changes to TLS, before any other one joins.
        hiddenMember = cluster.plannedMembers.first(where: isHidden)?.name
        // The hosts of all members may be gone, but their clients are not.
        if cluster.networkEndpoint != nil { isOnLoopback = false }
        hasRemoteClients = isOnLoopback == false || cluster.status.source?.networkEndpoint.isEmpty == false
        guard !cluster.status.clusterID.isEmpty else { return }
        let holders = cluster.plannedMembers.filter { !$0.isJoining }.compactMap(host(of:))
        // The address of a host that has never answered is unknown.
        isOnLoopback = holders.first { $0.silentSince == nil }?.isLoopback ?? isOnLoopback
        clientPorts = ClientPorts(of: cluster)
        isLeavingLoopback = leavesLoopback(cluster)
    }

    /// Whether a cluster stays on the controller's host.
    ///
    /// Trial restores run there. Other clusters that run there have clients that use their addresses, so they leave
    /// only if `spec.placement` or a drained host asks for it.
    private static func isHomebound(_ cluster: EtcdCluster, _ hosts: [HostView]) -> Bool {
        if cluster.isDrill { return true }
        guard !cluster.status.clusterID.isEmpty else { return false }
        if let own = hosts.first, own.isDrained || own.isTemporary { return false }
        return cluster.spec.placement == nil
            && cluster.plannedMembers.allSatisfy { HostName.isController($0.hostName) }
    }

    /// The host of a member; nil if its record was deleted.
    package func host(of member: MemberStatus) -> HostView? { hosts.first { $0.name == member.hostName } }

    /// The hosts of the members that stay where they are.
    package func staying(_ members: [MemberStatus]) -> [String] {
        members.filter { isLeavingLoopback || !mustLeave($0) }.map(\.hostName)
    }

    /// Whether a member cannot stay on its host.
    package func mustLeave(_ member: MemberStatus) -> Bool {
        isMisplaced(member) || host(of: member)?.silentSince != nil
    }

    /// Whether a member belongs on another host, even if its own one answers.
    private func isMisplaced(_ member: MemberStatus) -> Bool {
        guard let host = host(of: member) else { return true }
        return isLeft(host) || !matches(host)
    }

    /// Whether the host of a member has got another address, at which the member does not listen.
    ///
    /// etcd cannot start with the old address. A loopback address always works.
    package func hasNewAddress(_ member: MemberStatus) -> Bool {
        guard let host = host(of: member), !host.isLoopback,
            let known = MemberStatus.host(of: member.peerURL), !HostName.isLoopback(known)
        else { return false }
        return known != host.address
    }

    /// Whether the members of this cluster leave a host that answers.
    private func isLeft(_ host: HostView) -> Bool { host.isDrained || host.isTemporary && !isHomebound }

    /// Whether a host has the pool and the labels that the cluster asks for.
    private func matches(_ host: HostView) -> Bool {
        host.pool == pool && selector.allSatisfy { host.labels[$0.key] == $0.value }
    }

    // MARK: Learners

    /// What decides where the members of `spec.learners` run.
    package var forLearners: Placement {
        var placement = self
        (placement.selector, placement.learnerSelector, placement.clientPorts) = (learnerSelector, [:], ClientPorts())
        (placement.pool, placement.learnerHosts) = (learnerPool, [])
        placement.isLeavingLoopback = false
        if !learnerSelector.isEmpty || !learnerPool.isEmpty { placement.isHomebound = false }
        return placement
    }

    /// Whether a host gets no new voting member, because it may be far away and the cluster has another one.
    func isMeantForLearners(_ host: HostView) -> Bool {
        func isFar(_ host: HostView) -> Bool { learnerSelector.allSatisfy { host.labels[$0.key] == $0.value } }
        return !learnerSelector.isEmpty && !isHomebound && host.pod == nil && isFar(host)
            && hosts.contains { !isFar($0) && matches($0) && !isLeft($0) }
    }

    /// The host for one more learner of a cluster.
    ///
    /// - Throws: `ChangeRefusal` that names the rule which each host fails.
    package func nextForLearner(of status: EtcdClusterStatus) throws(ChangeRefusal) -> HostView {
        let voters = status.members.filter { !$0.peerURL.isEmpty }.map(\.hostName)
        return try forLearners.next(besides: voters + forLearners.staying(status.learners))
    }

    /// The host for a voting member that a recovery creates again; one of the learners' hosts if no other one is left.
    ///
    /// - Throws: `ChangeRefusal` that names the rule which each host fails.
    package func refuge(besides members: [MemberStatus]) throws(ChangeRefusal) -> HostView {
        do {
            return try next(besides: staying(members))
        } catch {
            guard !learnerSelector.isEmpty, let far = try? forLearners.next(besides: forLearners.staying(members))
            else {
                throw error
            }
            return far
        }
    }

    // MARK: Moves

    /// A member that should run on another host.
    package struct Move: Equatable {
        var member: String
        var source: String
        /// The host of the member that replaces it.
        var target: String
        var reason: String
    }

    /// The next move of a member to a better host; nil if all are where they should be, or no host fits.
    ///
    /// Members leave drained hosts and those without the right labels. All other moves must improve the spread.
    package func nextMove(of members: [MemberStatus]) -> Move? {
        if isLeavingLoopback {
            guard let hidden = members.first(where: isHidden), let own = try? next(besides: staying(members))
            else { return nil }  // `verdict` says why.
            return Move(
                member: hidden.name, source: own.name, target: own.name,
                reason: "other machines cannot reach its loopback address")
        }
        let leaving = members.first { member in
            host(of: member).map { $0.silentSince == nil && (isLeft($0) || !matches($0)) } ?? isStranded(member)
        }
        if let leaving {
            guard let target = try? next(besides: staying(members)) else { return nil }  // `verdict` says why.
            let host = host(of: leaving)
            let isDrained = host?.isDrained ?? false
            return Move(
                member: leaving.name, source: leaving.hostName, target: target.name,
                reason: isDrained
                    ? "machine \(leaving.hostName) is drained"
                    : host?.isTemporary ?? true
                        ? "machine \(leaving.hostName) is one of several controllers"
                        : host?.pool != pool
                            ? "spec.placement.pool has changed"
                            : "machine \(leaving.hostName) does not have the labels of spec.placement.hostSelector")
        }
        let taken = members.map(\.hostName)
        guard !isHomebound, !members.contains(where: mustLeave), let target = try? next(besides: taken) else {
            return nil
        }
        guard let crowded = members.last(where: { isBetter(target, than: $0.hostName, for: taken) }) else { return nil }
        return Move(
            member: crowded.name, source: crowded.hostName, target: target.name,
            reason: "machine \(target.name) spreads the members better than \(crowded.hostName)")
    }

    /// Whether a member that joins for a move is still wanted.
    ///
    /// Free space does not count, because the copy of the data uses it, and neither does a host that is silent.
    package func needs(_ joining: MemberStatus, besides others: [MemberStatus]) -> Bool {
        if isLeavingLoopback { return others.contains(where: isHidden) }
        guard let target = host(of: joining), !isMisplaced(joining) else { return false }
        let taken = others.map(\.hostName)
        guard reachable(from: taken).contains(target) else { return false }
        return others.contains { isMisplaced($0) || isBetter(target, than: $0.hostName, for: taken) }
    }

    /// Whether a restore has left a member on the host of another controller, which led then.
    ///
    /// Other members reach it there, but this controller does not reach its process.
    private func isStranded(_ member: MemberStatus) -> Bool {
        HostName.isController(member.hostName) && !HostName.isLoopback(MemberStatus.host(of: member.peerURL) ?? "")
    }

    /// The member that leaves first when there are more members than `spec.size`; nil if the place does not matter.
    ///
    /// All of them serve, so it does not matter whether the agents of their hosts answer.
    package func surplus(of members: [MemberStatus]) -> MemberStatus? {
        guard hosts.count > 1 else { return nil }
        if isLeavingLoopback, let hidden = members.first(where: isHidden) { return hidden }
        if let leaving = members.last(where: isMisplaced) { return leaving }
        let taken = members.map(\.hostName)
        func load(_ member: MemberStatus) -> (Int, Int, Int, Int) {
            let zone = host(of: member)?.zone
            return (
                taken.count { $0 == member.hostName }, members.count { host(of: $0)?.zone == zone },
                clientPorts.rank(of: member), member.ordinal
            )
        }
        return members.max { load($0) < load($1) }
    }

    // MARK: The condition

    /// The condition Placed of a cluster with these members; nil if there is only one host to choose from.
    package func verdict(on members: [MemberStatus], replaceAfter: Duration) -> Condition? {
        guard hosts.count > 1 || !selector.isEmpty || !pool.isEmpty || hosts.first?.isDrained ?? false, !members.isEmpty
        else {
            return nil
        }
        if let lost = members.first(where: { host(of: $0)?.silentSince != nil || host(of: $0) == nil }) {
            return Condition(
                .placed, .unknown, reason: "HostSilent",
                message: "machine \(lost.hostName) \(host(of: lost)?.silence ?? "does not answer"); \(lost.name) is "
                    + "replaced after \(replaceAfter.goText) if it does not serve")
        }
        if let leaving = members.first(where: isLeavingLoopback ? isHidden : mustLeave) {
            do throws(ChangeRefusal) {
                let target = try next(besides: staying(members))
                let place: String =
                    isLeavingLoopback
                    ? "\(target.address) first, because other machines cannot reach its loopback address"
                    : "machine \(target.name)"
                return Condition(.placed, .false, reason: "Moving", message: "\(leaving.name) moves to \(place)")
            } catch {
                return Condition(.placed, .false, reason: error.reason, message: error.description)
            }
        }
        guard pool.isEmpty else { return verdict(onPodsOf: members) }
        let taken = members.map(\.hostName)
        let used = Set(taken)
        guard used.count < members.count else {
            return Condition(
                .placed, .true, reason: "Spread", message: "each member runs on a machine of its own")
        }
        let shared = used.sorted().first { name in taken.count { $0 == name } > 1 } ?? ""
        let names = members.filter { $0.hostName == shared }.map(\.name).joined(separator: ", ")
        let advice = isHomebound ? "to spread the members over the other machines, set spec.placement" : "add a machine"
        return Condition(
            .placed, .false, reason: "MachineShared", message: "machine \(shared) runs \(names); \(advice)")
    }

    private func verdict(onPodsOf members: [MemberStatus]) -> Condition {
        let nodes = members.map { host(of: $0)?.podStatus?.node ?? "" }
        guard !nodes.contains("") else {
            return Condition(.placed, .unknown, reason: "NodeUnknown", message: "Kubernetes has not named the nodes")
        }
        guard let shared = nodes.sorted().first(where: { node in nodes.count { $0 == node } > 1 }) else {
            return Condition(.placed, .true, reason: "Spread", message: "each member runs on a node of its own")
        }
        let sharing = zip(members, nodes).filter { $1 == shared }.map(\.0)
        return Condition(
            .placed, .false, reason: "MachineShared",
            message: "node \(shared) runs \(sharing.map(\.name).joined(separator: ", ")); when another node has room, "
                + "run `lodestone host drain \(shell: sharing.last?.hostName ?? "")`")
    }
}
