package import Model

extension Placement {
    /// What decides where the members of a cluster run.
    package init(for cluster: EtcdCluster, on machines: [Machine]) {
        self.machines = machines
        selector = cluster.spec.placement?.hostSelector ?? [:]
        let versions = cluster.plannedMembers.compactMap { $0.settings.flatMap { EtcdVersion($0.version) } }
        version = versions.min()?.description ?? cluster.spec.version ?? ""
        dataSize = cluster.status.members.compactMap(\.dbSize?.bytes).max() ?? 0
        isHomebound = Self.isHomebound(cluster, machines)
        // A member without TLS gets a new address when it changes to TLS, before any other one joins.
        hiddenMember =
            cluster.plannedMembers.first { member in
                member.peerURL.hasPrefix("https://") && HostName.isLoopback(MemberStatus.host(of: member.peerURL) ?? "")
                    && machine(of: member)?.isLoopback == false
            }?.name
        guard !cluster.status.clusterID.isEmpty else { return }
        let holders = cluster.plannedMembers.filter { !$0.isJoining }.compactMap(machine(of:))
        // The address of a machine that has never answered is unknown.
        isOnLoopback = holders.first { $0.silentSince == nil }?.isLoopback
        clientPorts = ClientPorts(of: cluster)
    }

    /// Whether a cluster stays on the controller's machine.
    ///
    /// Trial restores run there. Other clusters that run there have clients that use their addresses, so they leave
    /// only if `spec.placement` or a drained machine asks for it.
    private static func isHomebound(_ cluster: EtcdCluster, _ machines: [Machine]) -> Bool {
        if cluster.isDrill { return true }
        guard !cluster.status.clusterID.isEmpty else { return false }
        if let own = machines.first, own.isDrained || own.isTemporary { return false }
        return cluster.spec.placement == nil
            && cluster.plannedMembers.allSatisfy { HostName.isController($0.machine) }
    }

    /// The machine of a member; nil if its record was deleted.
    package func machine(of member: MemberStatus) -> Machine? { machines.first { $0.name == member.machine } }

    /// The machines of the members that stay where they are.
    package func staying(_ members: [MemberStatus]) -> [String] {
        members.filter { !mustLeave($0) }.map(\.machine)
    }

    /// Whether a member cannot stay on its machine.
    package func mustLeave(_ member: MemberStatus) -> Bool {
        isMisplaced(member) || machine(of: member)?.silentSince != nil
    }

    /// Whether a member belongs on another machine, even if its own one answers.
    private func isMisplaced(_ member: MemberStatus) -> Bool {
        guard let machine = machine(of: member) else { return true }
        return isLeft(machine) || !matches(machine)
    }

    /// Whether the machine of a member has got another address, at which the member does not listen.
    ///
    /// etcd cannot start with the old address. A loopback address always works.
    package func hasNewAddress(_ member: MemberStatus) -> Bool {
        guard let machine = machine(of: member), !machine.isLoopback,
            let known = MemberStatus.host(of: member.peerURL), !HostName.isLoopback(known)
        else { return false }
        return known != machine.address
    }

    /// Whether the members of this cluster leave a machine that answers.
    private func isLeft(_ machine: Machine) -> Bool { machine.isDrained || machine.isTemporary && !isHomebound }

    /// Whether a machine has the labels that the cluster asks for.
    private func matches(_ machine: Machine) -> Bool { selector.allSatisfy { machine.labels[$0.key] == $0.value } }

    // MARK: Moves

    /// A member that should run on another machine.
    package struct Move: Equatable {
        /// The member that leaves.
        var member: String
        /// Its machine.
        var source: String
        /// The machine of the member that replaces it.
        var target: String
        /// Why it moves.
        var reason: String
    }

    /// The next move of a member to a better machine; nil if all are where they should be, or no machine fits.
    ///
    /// Members leave drained machines and those without the right labels. All other moves must improve the spread.
    package func nextMove(of members: [MemberStatus]) -> Move? {
        let leaving = members.first { member in
            machine(of: member).map { $0.silentSince == nil && (isLeft($0) || !matches($0)) } ?? isStranded(member)
        }
        if let leaving {
            guard let target = try? next(besides: staying(members)) else { return nil }  // `verdict` says why.
            let machine = machine(of: leaving)
            let isDrained = machine?.isDrained ?? false
            return Move(
                member: leaving.name, source: leaving.machine, target: target.name,
                reason: isDrained
                    ? "machine \(leaving.machine) is drained"
                    : machine?.isTemporary ?? true
                        ? "machine \(leaving.machine) is one of several controllers"
                        : "machine \(leaving.machine) does not have the labels of spec.placement.hostSelector")
        }
        let taken = members.map(\.machine)
        guard !isHomebound, !members.contains(where: mustLeave), let target = try? next(besides: taken) else {
            return nil
        }
        guard let crowded = members.last(where: { isBetter(target, than: $0.machine, for: taken) }) else { return nil }
        return Move(
            member: crowded.name, source: crowded.machine, target: target.name,
            reason: "machine \(target.name) spreads the members better than \(crowded.machine)")
    }

    /// Whether a member that joins for a move is still wanted.
    ///
    /// Free space does not count, because the copy of the data uses it, and neither does a machine that is silent.
    package func needs(_ joining: MemberStatus, besides others: [MemberStatus]) -> Bool {
        guard let target = machine(of: joining), !isMisplaced(joining) else { return false }
        let taken = others.map(\.machine)
        guard reachable(from: taken).contains(target) else { return false }
        return others.contains { isMisplaced($0) || isBetter(target, than: $0.machine, for: taken) }
    }

    /// Whether a restore has left a member on the machine of another controller, which led then.
    ///
    /// Other members reach it there, but this controller does not reach its process.
    private func isStranded(_ member: MemberStatus) -> Bool {
        HostName.isController(member.machine) && !HostName.isLoopback(MemberStatus.host(of: member.peerURL) ?? "")
    }

    /// The member that leaves first when there are more members than `spec.size`; nil if the place does not matter.
    ///
    /// All of them serve, so it does not matter whether the agents of their machines answer.
    package func surplus(of members: [MemberStatus]) -> MemberStatus? {
        guard machines.count > 1 else { return nil }
        if let leaving = members.last(where: isMisplaced) { return leaving }
        let taken = members.map(\.machine)
        func load(_ member: MemberStatus) -> (Int, Int, Int, Int) {
            let zone = machine(of: member)?.zone
            return (
                taken.count { $0 == member.machine }, members.count { machine(of: $0)?.zone == zone },
                clientPorts.rank(of: member), member.ordinal
            )
        }
        return members.max { load($0) < load($1) }
    }

    // MARK: The condition

    /// The condition Placed of a cluster with these members; nil if there is only one machine to choose from.
    package func verdict(on members: [MemberStatus], replaceAfter: Duration) -> Condition? {
        guard machines.count > 1 || !selector.isEmpty || machines.first?.isDrained ?? false, !members.isEmpty else {
            return nil
        }
        if let lost = members.first(where: { machine(of: $0)?.silentSince != nil || machine(of: $0) == nil }) {
            return Condition(
                .placed, .unknown, reason: "HostSilent",
                message: "machine \(lost.machine) does not answer; \(lost.name) is replaced after "
                    + "\(replaceAfter.goText) if it does not serve")
        }
        if let leaving = members.first(where: mustLeave) {
            do throws(ChangeRefusal) {
                let target = try next(besides: staying(members))
                return Condition(
                    .placed, .false, reason: "Moving", message: "\(leaving.name) moves to machine \(target.name)")
            } catch {
                return Condition(.placed, .false, reason: error.reason, message: error.description)
            }
        }
        let taken = members.map(\.machine)
        let used = Set(taken)
        guard used.count < members.count else {
            return Condition(
                .placed, .true, reason: "Spread", message: "each member runs on a machine of its own")
        }
        let shared = used.sorted().first { name in taken.count { $0 == name } > 1 } ?? ""
        let names = members.filter { $0.machine == shared }.map(\.name).joined(separator: ", ")
        let advice = isHomebound ? "to spread the members over the other machines, set spec.placement" : "add a machine"
        return Condition(
            .placed, .false, reason: "MachineShared", message: "machine \(shared) runs \(names); \(advice)")
    }
}
