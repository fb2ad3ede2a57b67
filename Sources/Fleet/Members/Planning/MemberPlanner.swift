package import Model
import Hosts
package import Plans
import Synchronization

/// Plans names, hosts and ports of new members; it starts none.
///
/// It is an actor, so that a choice of hosts is noted before the next cluster chooses.
package actor MemberPlanner {
    private let hosts: HostBoard
    private let executor: MemberExecutor
    private let planned: PendingPlans

    init(hosts: HostBoard, executor: MemberExecutor, planned: PendingPlans) {
        (self.hosts, self.executor, self.planned) = (hosts, executor, planned)
    }

    // MARK: New clusters

    /// Plans a token, names and ports for a new cluster.
    ///
    /// - Throws: `AccessProblem` if the version is not installed, no host fits or no ports are free.
    package func plan(_ cluster: EtcdCluster) async throws -> (incarnation: String, members: [MemberStatus]) {
        if hosts.all(for: cluster).count == 1, cluster.spec.pool.isEmpty || cluster.isDrill {
            _ = try await hosts.version(for: cluster)
        }
        if let plan = planned[cluster.metadata.uid] { return plan }
        try await requireNoLeftovers(of: cluster)
        let members = try await planMembers(of: cluster)
        let plan = (Self.newIncarnation(of: cluster.metadata), members)
        planned[cluster.metadata.uid] = plan
        return plan
    }

    /// A new name for the data directories and backups of a cluster, which etcd gets as the cluster token.
    package static func newIncarnation(of cluster: ObjectMeta) -> String {
        "\(cluster.namespace)-\(cluster.name)-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
    }

    /// Releases the ports of a plan that was never stored because its record was deleted.
    package func forgetPlan(ofClusterWith uid: String) async throws {
        hosts.ledger.withLock { $0.forget(clusterWith: uid) }
        guard let plan = planned.take(uid) else { return }
        for (name, members) in plan.members.byHost {
            try await hosts.reach(name) { try await $0.releasePorts(members.ports()) }
        }
    }

    /// Plans names, hosts and ports for the members of a cluster.
    ///
    /// - Throws: `AccessProblem` if no host fits or no ports are free.
    package func planMembers(of cluster: EtcdCluster) async throws -> [MemberStatus] {
        let places = try place(cluster) { placement throws(ChangeRefusal) in
            try placement.spread(cluster.spec.size ?? 3).map(\.name)
        }
        hosts.notePlan(on: places)
        var unplanned = cluster
        unplanned.status.members = []
        hosts.ledger.withLock { $0.note(unplanned, planned: places) }
        var cluster = cluster
        if places.contains(where: { $0 != hosts.own.name }) || !HostName.isLoopback(hosts.own.address) {
            cluster.requireTLS()
        }
        var ports: [String: ArraySlice<Int>] = [:]
        for name in Set(places) {
            ports[name] = try await self.ports(for: places.count { $0 == name }, on: hosts.named(name))[...]
        }
        var members: [MemberStatus] = []
        for (number, name) in places.enumerated() {
            members.append(
                try await planMember(number, of: cluster, on: hosts.named(name), ports: ports[name]?.prefix(2) ?? []))
            ports[name]?.removeFirst(2)
        }
        return members
    }

    /// Plans other ports for a cluster that has not formed yet, if another process listens on its ports.
    ///
    /// Returns nil if the ports are free, or if any member has held data: then the other members know its addresses.
    ///
    /// - Returns: The ports in use, and the members with new ports, which must be stored before any member starts.
    /// - Throws: `AccessProblem` if no ports are free.
    package func replan(_ cluster: EtcdCluster) async throws -> (taken: [Int], members: [MemberStatus])? {
        guard cluster.status.clusterID.isEmpty, try await isUntouched(cluster) else { return nil }
        var taken: [Int] = []
        for (host, members) in try hosts.placed(cluster) {
            taken += try await host.portsInUse(among: members.ports(with: cluster.status.restore?.fence))
        }
        guard !taken.isEmpty else { return nil }
        // A pending restart would start a member on its old ports.
        try await executor.perform(.stop(), for: cluster)
        guard try await isUntouched(cluster) else { return nil }
        let known = cluster.plannedMembers.ports()
        if let plan = planned[cluster.metadata.uid], plan.members.ports() != known {
            return (taken, plan.members)  // From a pass whose result was not stored.
        }
        let members = try await planMembers(of: cluster)
        for (host, members) in try hosts.placed(cluster) {
            try await host.releasePorts(members.ports(with: cluster.status.restore?.fence))
        }
        planned[cluster.metadata.uid] = (cluster.status.incarnation, members)
        return (taken, members)
    }

    /// Whether no member is running or has ever held data.
    private func isUntouched(_ cluster: EtcdCluster) async throws -> Bool {
        for member in cluster.plannedMembers {
            let identity = cluster.identity(of: member)
            // Nothing is known about a host that does not answer.
            guard try await hosts.reach(member.hostName, { try await $0.isUntouched(identity) }) ?? false else {
                return false
            }
        }
        return true
    }

    /// Stops a new cluster if members of an earlier cluster with its name run or have data.
    ///
    /// This happens if the record was lost and its manifest is applied again. An empty cluster beside the old one would
    /// take its clients, but not its data.
    ///
    /// - Throws: `AccessProblem` with the processes, the directories and the remedy, or with the hosts that may have some.
    package func requireNoLeftovers(of cluster: EtcdCluster) async throws {
        var (homes, silent): ([MemberHome], [String]) = ([], [])
        for host in hosts.all(for: cluster) {
            let found = try await hosts.reach(host.name) { try await $0.examine(cluster.displayName) }
            if found == nil { silent.append(host.name) }
            homes += (found ?? []).map(\.home).filter { $0.pid != nil || $0.holdsData }
        }
        guard !homes.isEmpty else {
            return try UnheardHosts(for: cluster, hosts.placement(for: cluster), silent: silent).requireNone()
        }
        throw AccessProblem(reason: "MembersExist", description: Self.describe(homes, of: cluster.metadata))
    }

    /// The leftovers of a cluster and the remedy.
    private static func describe(_ homes: [MemberHome], of metadata: ObjectMeta) -> String {
        let pids: [String] = homes.compactMap { home in home.pid.map { "\($0)" } }
        let running: String = pids.joined(separator: " ")
        let paths = homes.map(\.path).joined(separator: ", ")
        let removal = running.isEmpty ? "move" : "run \("kill \(pids)" as ShellCommand) and move"
        return "members of an earlier cluster with this name exist"
            + (running.isEmpty ? "" : "; running processes: \(running)")
            + "; data: \(paths). No member is started beside them. To keep their data, run "
            + "\(metadata.command("adopt \(metadata.name)")). If it is not needed, \(removal) these directories out of "
            + "the data directory."
    }

    // MARK: Single members

    /// Plans the host, the name and the addresses of another member: the lowest number that is free.
    ///
    /// It gets a client port that the cluster had on its host, unless one of `others` or a process has it now.
    ///
    /// - Throws: `AccessProblem` if no host fits or no ports are free.
    package func planMember(of cluster: EtcdCluster, for cause: ClusterAction.Cause, among others: [EtcdCluster])
        async throws
        -> MemberStatus
    {
        let host = try nextHost(for: cluster)
        var taken = Set(cluster.status.members.map(\.name))
        var member = MemberStatus()
        repeat {
            let number = (0...).first { !taken.contains("\(cluster.metadata.name)-\($0)") } ?? 0
            member.name = "\(cluster.metadata.name)-\(number)"
            taken.insert(member.name)
            // A member that was replaced while the host was away may still have its home there.
        } while try await !host.isUntouched(cluster.identity(of: member))
        let isPod = hosts.pod(of: host.name) != nil
        let vacant = isPod ? [] : ClientPorts(of: cluster).vacant(on: host.name, among: others + [cluster])
        let used = vacant.isEmpty ? [] : try await host.portsInUse(among: vacant)
        var allocated = Array(vacant.filter { !used.contains($0) }.prefix(1))
        try await host.reservePorts(allocated)
        allocated += try await allocated.isEmpty ? ports(on: host) : allocate(1, on: host)
        member = try await planMember(member.ordinal, of: cluster, on: host, ports: allocated[...])
        member.joiningFor = cause
        return member
    }

    /// Plans the host, the name and the addresses of another member of `spec.learners`.
    ///
    /// - Throws: `AccessProblem` if no host fits or no ports are free.
    package func planLearner(of cluster: EtcdCluster) async throws -> MemberStatus {
        let host = try host(for: cluster) { placement throws(ChangeRefusal) in
            try placement.nextForLearner(of: cluster.status)
        }
        return MemberStatus(learnerOf: cluster, on: host.name, at: host.address, ports: try await ports(on: host))
    }

    /// Plans other hosts for members whose host does not answer or was removed.
    ///
    /// - Throws: `AccessProblem` if no host fits or no ports are free.
    package func replaceSilentHosts(of cluster: inout EtcdCluster) async throws {
        for index in cluster.status.members.indices where !cluster.status.members[index].peerURL.isEmpty {
            let former = cluster.status.members[index]
            // An adopted member whose host is gone is listed on the controller's host, with its former address.
            let hasMoved = hosts.placement(for: cluster).hasNewAddress(former)
            guard hosts[former.hostName] == nil || hosts.isSilent(former.hostName) || hasMoved else { continue }
            let members = cluster.plannedMembers
            let host = try host(for: cluster) { placement throws(ChangeRefusal) in
                try placement.refuge(besides: members)
            }
            let ports = try await ports(on: host)
            var member = try await planMember(former.ordinal, of: cluster, on: host, ports: ports[...])
            (member.name, member.settings) = (former.name, former.settings)
            cluster.status.members[index] = member
        }
    }

    /// Finds the members that a new record takes over.
    ///
    /// Nothing is changed: the result must be stored before `MemberEffect.handOver` changes the homes.
    ///
    /// - Parameters:
    ///   - wish: The value of the annotation.
    ///   - cluster: The new record.
    /// - Returns: the members on all hosts that answer, with ports for those whose client URL is unknown.
    /// - Throws: `AccessProblem` if the members cannot be adopted.
    package func adoption(_ wish: String, for cluster: EtcdCluster) async throws -> Adoption {
        let silent = hosts.silentHosts(for: cluster)
        let found = try await hosts.foundMembers(of: cluster)
        if cluster.status.incarnation.isEmpty {
            let unheard = UnheardHosts(
                for: cluster, hosts.placement(for: cluster), silent: silent + hosts.silentHosts(for: cluster))
            // The Pods of a cluster get their new certificates at different times.
            if unheard.includesPod || !found.contains(where: \.isUsed) { try unheard.requireNone() }
        }
        var adoption = try Adoption(of: found, wish, for: cluster)
        for index in adoption.members.indices {
            let member = adoption.members[index]
            if member.host.isEmpty {
                // No home was found: the host may not answer, or have lost the data.
                let address = MemberStatus.host(of: member.peerURL)
                adoption.members[index].host = hosts.all.first { $0.address == address }?.name ?? hosts.own.name
            }
            guard member.endpoint.isEmpty else { continue }
            // The member publishes its new client URL when it starts.
            let host = try hosts.named(adoption.members[index].host)
            let port = try await hosts.pod(of: host.name) == nil ? allocate(1, on: host)[0] : PodNames.clientPort
            adoption.members[index].endpoint =
                "\(member.peerURL.prefix { $0 != ":" })://\(host.address):\(port)"
        }
        adoption.note(try await versions(of: adoption, for: cluster))
        return adoption
    }

    /// The etcd versions of the members that run, by name.
    private func versions(of adoption: Adoption, for cluster: EtcdCluster) async throws -> [String: String] {
        var adopted = cluster
        adopted.status.incarnation = adoption.incarnation
        var versions: [String: String] = [:]
        for member in adoption.members + adoption.learners {
            let spec = executor.processes.spec(of: member, in: adopted)
            let reports = try await hosts.reach(member.hostName) { try await $0.observe([spec]) }
            versions[member.name] = reports?.first?.process?.version
        }
        return versions
    }

    /// Plans the member with a number, at two ports of a host.
    private func planMember(
        _ number: Int, of cluster: EtcdCluster, on host: any MemberHost, ports: ArraySlice<Int>
    ) async throws -> MemberStatus {
        var member = MemberStatus(number, of: cluster, on: host.name, at: host.address, ports: Array(ports))
        if member.settings?.tls == .optional { member.otherPeerURL = try await planOtherPeerURL(of: member) }
        return member
    }

    // MARK: Hosts and ports

    /// Plans private client URLs for the members until they are verified; no client knows these ports.
    ///
    /// - Throws: `AccessProblem` if no ports are free.
    package func planFence(of cluster: EtcdCluster) async throws -> [String: String] {
        var fence: [String: String] = [:]
        for (host, members) in try hosts.placed(cluster) {
            let ports = try await allocate(members.count, on: host)
            for (member, port) in zip(members, ports) {
                fence[member.name] = "\(member.usesTLS ? "https" : "http")://\(host.address):\(port)"
            }
        }
        return fence
    }

    /// Plans another peer URL for a member, for the other way of connecting.
    ///
    /// - Throws: `AccessProblem` if no port is free.
    package func planOtherPeerURL(of member: MemberStatus) async throws -> String {
        let host = try hosts.host(of: member)
        let port = try await allocate(1, on: host)[0]
        let url = MemberStatus.otherScheme(of: member.peerURL)
        // The host may have another address than when the member was created.
        return "\(url.prefix { $0 != ":" })://\(host.address):\(port)"
    }

    /// Chooses hosts for a cluster.
    ///
    /// - Throws: `AccessProblem` with the rule that each host fails.
    private func place<Choice>(
        _ cluster: EtcdCluster, _ choose: (Placement) throws(ChangeRefusal) -> Choice
    ) throws(AccessProblem) -> Choice {
        do throws(ChangeRefusal) {
            return try choose(hosts.placement(for: cluster))
        } catch {
            throw AccessProblem(reason: error.reason, description: error.description)
        }
    }

    /// Chooses the host for one more member of a cluster.
    ///
    /// - Throws: `AccessProblem` with the rule that each host fails.
    private func nextHost(for cluster: EtcdCluster) throws(AccessProblem) -> any MemberHost {
        try host(for: cluster) { placement throws(ChangeRefusal) in
            try placement.next(besides: placement.staying(cluster.plannedMembers))
        }
    }

    /// Chooses one host, and notes that it gets a member.
    private func host(
        for cluster: EtcdCluster, _ choose: (Placement) throws(ChangeRefusal) -> HostView
    ) throws(AccessProblem) -> any MemberHost {
        let name = try place(cluster, choose).name
        hosts.notePlan(on: [name])
        hosts.ledger.withLock { $0.note(cluster, planned: [name]) }
        return try hosts.named(name)
    }

    /// A client port and a peer port for each member; those of a Pod are fixed, because its Service names them.
    private func ports(for members: Int = 1, on host: any MemberHost) async throws -> [Int] {
        guard hosts.pod(of: host.name) == nil else { return [PodNames.clientPort, PodNames.peerPort] }
        return try await allocate(members * 2, on: host)
    }

    private func allocate(_ count: Int, on host: any MemberHost) async throws -> [Int] {
        do {
            return try await host.allocatePorts(count)
        } catch let error as NodeError {
            throw AccessProblem(reason: "PortsExhausted", description: error.description)
        }
    }
}
