import Archive
import Model
import Nodes
import Observers
import Plans

/// What a recovery does with the data and processes of members, on all machines.
extension LocalProvider {
    /// The names of the machines that do not answer.
    var silentMachines: [String] { machines.map(\.name).filter { hosts.isSilent($0) } }

    /// Finds the data of all voting members, at their places and in quarantine.
    func remains(of cluster: EtcdCluster) async throws -> [MemberRemains] {
        let stored = try await storedData(of: cluster)
        var all: [MemberRemains] = []
        for (name, members) in byMachine(cluster.plannedMembers.filter { !$0.isJoining }) {
            let specs = members.map { spec(of: $0, in: cluster) }
            let seen = try await reach(name) { host in
                (reports: try await host.observe(specs), homes: try await host.homes())
            }
            for (index, member) in members.enumerated() {
                var remains = MemberRemains(name: member.name)
                let identity = identity(of: member, in: cluster)
                if let seen {
                    let state = seen.reports[index].state
                    let home = seen.homes.first { $0.place == identity.place }
                    (remains.isInPlace, remains.lastWrite) = (home?.holdsData ?? false, home?.lastWrite)
                    remains.isRunning = state.isRunning
                    (remains.trouble, remains.message) = (MemberTrouble(state), view(of: state, restarts: 0).message)
                } else if hosts[name] != nil {
                    remains.silentMachine = name
                }
                if !remains.hasData, let entry = stored[member.name]?.entry {
                    (remains.quarantineTime, remains.lastWrite) = (entry.at, entry.lastWrite)
                }
                all.append(remains)
            }
        }
        return all
    }

    /// Lets etcd apply the log of a member to a copy of its data; see `MemberHost.survey`.
    func survey(_ member: MemberStatus, of cluster: EtcdCluster) async throws -> SurvivingData {
        let data = try await data(of: member, in: cluster)
        return try await data.host.survey(data.identity, in: data.entry, version: data.version)
    }

    /// How many keys of surveyed data were changed after each revision; see `MemberHost.changedKeys`.
    func changedKeys(
        of member: MemberStatus, in cluster: EtcdCluster, after revisions: [Int64], through last: Int64
    ) async throws -> [Int64] {
        let data = try await data(of: member, in: cluster)
        return try await data.host.changedKeys(of: data.identity, after: revisions, through: last)
    }

    /// Makes a snapshot of a member's data on its machine, from which the new members are created.
    ///
    /// - Returns: The figures of the snapshot, those after its revision was increased by `bump`, and the etcd version of
    ///   the data.
    func extract(
        _ member: MemberStatus, of cluster: EtcdCluster, bumpedBy bump: Int64
    ) async throws -> (snapshot: SnapshotFigures, bumped: SnapshotFigures?, etcdVersion: String) {
        let data = try await data(of: member, in: cluster)
        let version = try await data.host.installedVersion(for: data.version)
        let snapshot = try await data.host.extract(data.identity, in: data.entry, version: version)
        guard bump > 0 else { return (snapshot, nil, version) }
        return (snapshot, try await raiseStaged(of: cluster, by: bump, etcdVersion: version, on: data.host), version)
    }

    /// Stops the members on all machines that answer.
    func stopReachable(_ cluster: EtcdCluster) async throws {
        for member in cluster.plannedMembers {
            let identity = identity(of: member, in: cluster)
            try await reach(member.machine) { try await $0.stop(identity, grace: Self.stopGrace) }
        }
    }

    /// Stops the members of earlier incarnations of the cluster, and moves their data to quarantine.
    func quarantineFormerData(of cluster: EtcdCluster) async throws {
        for host in machines {
            try await reach(host.name) { try await quarantineFormerData(of: cluster, on: $0) }
        }
    }

    private func quarantineFormerData(of cluster: EtcdCluster, on host: any MemberHost) async throws {
        for place in try await host.examine(cluster.displayName).map(\.home.place) where place.count == 4 {
            guard place[2] != cluster.status.incarnation else { continue }
            let former = MemberIdentity(
                cluster: cluster.displayName, clusterUID: cluster.metadata.uid, incarnation: place[2], member: place[3])
            try await host.stop(former, grace: Self.stopGrace)
            try await host.quarantine(
                former, reason: "EtcdCluster \(cluster.displayName) was created again from other data", copy: nil,
                record: nil)
        }
    }

    /// The incarnations under which the cluster has served, the last one first.
    ///
    /// After a recovery, revisions of an earlier incarnation belong to another history.
    func servedIncarnations(of cluster: EtcdCluster) async throws -> [String] {
        Self.servedIncarnations(of: cluster, besides: try await storedHomes())
    }

    private static func servedIncarnations(of cluster: EtcdCluster, besides homes: [StoredHome]) -> [String] {
        let former = homes.filter { $0.entry.copy == nil }.compactMap(\.entry.owner)
            .filter { $0.clusterUID == cluster.metadata.uid }.map(\.incarnation)
        // The homes of a recovery that has not succeeded yet contain only copies.
        let current = cluster.status.recovery?.isBegun ?? false ? [] : [cluster.status.incarnation]
        return (current + former).reduce(into: []) { all, one in
            if !all.contains(one) { all.append(one) }
        }
    }

    // MARK: Places

    /// Plans other machines for members whose machine does not answer or was removed.
    ///
    /// - Throws: `AccessProblem` if no machine fits or no ports are free.
    func replaceSilentMachines(of cluster: inout EtcdCluster) async throws {
        for index in cluster.status.members.indices where !cluster.status.members[index].peerURL.isEmpty {
            let former = cluster.status.members[index]
            guard hosts[former.machine] == nil || hosts.isSilent(former.machine) else { continue }
            let host = try nextMachine(for: cluster)
            let ports = try await allocate(2, on: host)
            var member = try await planMember(former.ordinal, of: cluster, on: host, ports: ports[...])
            (member.name, member.settings) = (former.name, former.settings)
            cluster.status.members[index] = member
        }
    }

    /// Where the newest data of a member is.
    private func data(
        of member: MemberStatus, in cluster: EtcdCluster
    ) async throws -> (host: any MemberHost, identity: MemberIdentity, entry: String?, version: String) {
        let (identity, version) = (
            identity(of: member, in: cluster), member.settings?.version ?? cluster.spec.version ?? ""
        )
        // While the cluster is created again, its homes contain copies.
        if cluster.status.recovery?.phase != .recovering, let host = hosts[member.machine] {
            let homes = try await reach(member.machine) { try await $0.homes() } ?? []
            if homes.contains(where: { $0.place == identity.place && $0.lastWrite != nil }) {
                return (host, identity, nil, version)
            }
        }
        guard let stored = try await storedData(of: cluster)[member.name] else {
            throw NodeError.dataLost(directory: "the quarantine", member: identity)
        }
        return (stored.host, identity, stored.entry.name, version)
    }

    /// The newest homes of the cluster's members in quarantine that contain original data, by member.
    private func storedData(of cluster: EtcdCluster) async throws -> [String: StoredHome] {
        let homes = try await storedHomes()
        let last = Self.servedIncarnations(of: cluster, besides: homes).first
        var newest: [String: StoredHome] = [:]
        for (host, entry) in homes {
            guard let owner = entry.owner, owner.clusterUID == cluster.metadata.uid, owner.incarnation == last,
                entry.copy == nil, entry.lastWrite != nil, newest[owner.member] == nil
            else { continue }
            newest[owner.member] = (host, entry)
        }
        return newest
    }

    /// A home in quarantine, and its machine.
    private typealias StoredHome = (host: any MemberHost, entry: Quarantine.Entry)

    /// The homes in quarantine on all machines that answer, the newest first.
    ///
    /// - Throws: the error of a machine that cannot read them: they would seem to be missing.
    private func storedHomes() async throws -> [StoredHome] {
        var homes: [StoredHome] = []
        for host in machines {
            homes += (try await reach(host.name) { try await $0.quarantined() } ?? []).map { (host, $0) }
        }
        // Homes of one second have numbered names.
        return homes.sorted { ($0.entry.at, $0.entry.name) > ($1.entry.at, $1.entry.name) }
    }
}

extension MemberIdentity {
    /// The place of the member's home on its machine.
    fileprivate var place: [String] { cluster.split(separator: "/").map(String.init) + [incarnation, member] }
}
