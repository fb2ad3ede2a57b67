import Model
import Nodes
import Observers
import Plans

extension LocalProvider {
    /// Plans names, machines and ports for the members of a cluster.
    ///
    /// - Throws: `AccessProblem` if no machine fits or no ports are free.
    func planMembers(of cluster: EtcdCluster) async throws -> [MemberStatus] {
        let places = try place(cluster) { placement throws(ChangeRefusal) in
            try placement.spread(cluster.spec.size ?? 3).map(\.name)
        }
        hosts.notePlan(on: places)
        var cluster = cluster
        if places.contains(where: { $0 != hosts.own.name }) || !HostName.isLoopback(home.address) {
            cluster.requireTLS()
        }
        var ports: [String: ArraySlice<Int>] = [:]
        for name in Set(places) {
            ports[name] = try await allocate(places.count { $0 == name } * 2, on: machine(name))[...]
        }
        var members: [MemberStatus] = []
        for (number, name) in places.enumerated() {
            members.append(
                try await planMember(number, of: cluster, on: machine(name), ports: ports[name]?.prefix(2) ?? []))
            ports[name]?.removeFirst(2)
        }
        return members
    }

    /// What decides where the members of a cluster run.
    nonisolated func placement(for cluster: EtcdCluster, at now: Timestamp = .now) -> Placement {
        Placement(for: cluster, on: hosts.machines(at: now))
    }

    /// Chooses machines for a cluster.
    ///
    /// - Throws: `AccessProblem` with the rule that each machine fails.
    func place<Choice>(
        _ cluster: EtcdCluster, _ choose: (Placement) throws(ChangeRefusal) -> Choice
    ) throws(AccessProblem) -> Choice {
        do throws(ChangeRefusal) {
            return try choose(placement(for: cluster))
        } catch {
            throw AccessProblem(reason: error.reason, description: error.description)
        }
    }

    /// Chooses the machine for one more member of a cluster.
    ///
    /// - Throws: `AccessProblem` with the rule that each machine fails.
    func nextMachine(for cluster: EtcdCluster) throws(AccessProblem) -> any MemberHost {
        let name = try place(cluster) { placement throws(ChangeRefusal) in
            try placement.next(besides: placement.staying(cluster.plannedMembers)).name
        }
        hosts.notePlan(on: [name])
        return try machine(name)
    }

    /// The machine with a name.
    ///
    /// - Throws: `AccessProblem` if its record was deleted a moment ago.
    func machine(_ name: String) throws(AccessProblem) -> any MemberHost {
        guard let host = hosts[name] else {
            throw AccessProblem(reason: "HostMissing", description: "the machine \"\(name)\" has no record any more")
        }
        return host
    }

    /// Plans the member with a number, at two ports of a machine.
    func planMember(
        _ number: Int, of cluster: EtcdCluster, on host: any MemberHost, ports: ArraySlice<Int>
    ) async throws -> MemberStatus {
        var member = MemberStatus()
        member.name = "\(cluster.metadata.name)-\(number)"
        member.host = host.name
        member.endpoint = "http://\(host.address):\(ports[ports.startIndex])"
        member.peerURL = "http://\(host.address):\(ports[ports.startIndex + 1])"
        member.settings = MemberSettings(of: cluster.spec)
        try await encrypt(&member, of: cluster)
        return member
    }

    func allocate(_ count: Int, on host: any MemberHost) async throws -> [Int] {
        do {
            return try await host.allocatePorts(count)
        } catch let error as NodeError {
            throw AccessProblem(reason: "PortsExhausted", description: error.description)
        }
    }

    /// Plans other ports for a cluster that has not formed yet, if another process listens on its ports.
    ///
    /// Returns nil if the ports are free, or if any member has held data: then the other members know its addresses.
    ///
    /// - Returns: The ports in use, and the members with new ports, which must be stored before any member starts.
    /// - Throws: `AccessProblem` if no ports are free.
    func replan(_ cluster: EtcdCluster) async throws -> (taken: [Int], members: [MemberStatus])? {
        guard cluster.status.clusterID.isEmpty, try await isUntouched(cluster) else { return nil }
        var taken: [Int] = []
        for (host, members) in try placed(cluster) {
            taken += try await host.portsInUse(among: Self.ports(of: members, cluster.status.restore?.fence))
        }
        guard !taken.isEmpty else { return nil }
        // A pending restart would start a member on its old ports.
        try await stop(cluster)
        guard try await isUntouched(cluster) else { return nil }
        let known = Self.ports(of: cluster.plannedMembers)
        if let plan = planned[cluster.metadata.uid], Self.ports(of: plan.members) != known {
            return (taken, plan.members)  // From a pass whose result was not stored.
        }
        let members = try await planMembers(of: cluster)
        for (host, members) in try placed(cluster) {
            try await host.releasePorts(Self.ports(of: members, cluster.status.restore?.fence))
        }
        planned[cluster.metadata.uid] = (cluster.status.incarnation, members)
        return (taken, members)
    }

    /// Whether no member is running or has ever held data.
    private func isUntouched(_ cluster: EtcdCluster) async throws -> Bool {
        for member in cluster.plannedMembers {
            let identity = identity(of: member, in: cluster)
            // Nothing is known about a machine that does not answer.
            guard try await reach(member.machine, { try await $0.isUntouched(identity) }) ?? false else { return false }
        }
        return true
    }
}
