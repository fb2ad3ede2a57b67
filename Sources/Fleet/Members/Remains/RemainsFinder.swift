package import Archive
package import Etcd
package import Model
import Hosts
package import Plans

/// Finds and reads what is left of members on all hosts, for recoveries and for deleted clusters that return.
package struct RemainsFinder: Sendable {
    let hosts: HostBoard
    let processes: MemberProcesses
    let staging: SnapshotStaging

    /// Finds the data of all voting members and learners, at their places and in quarantine.
    package func remains(of cluster: EtcdCluster) async throws -> [MemberRemains] {
        let stored = try await storedData(of: cluster)
        var all: [MemberRemains] = []
        for (name, members) in (cluster.plannedMembers.filter { !$0.isJoining } + cluster.status.learners).byHost {
            let specs = members.map { processes.spec(of: $0, in: cluster) }
            let seen = try await hosts.reach(name) { host in
                (reports: try await host.observe(specs), homes: try await host.homes())
            }
            for (index, member) in members.enumerated() {
                var remains = MemberRemains(name: member.name)
                remains.isLearner = cluster.status.hasLearner(named: member.name)
                let identity = cluster.identity(of: member)
                if let seen {
                    let state = seen.reports[index].state
                    let home = seen.homes.first { $0.place == identity.place }
                    (remains.isInPlace, remains.lastWrite) = (home?.holdsData ?? false, home?.lastWrite)
                    remains.isRunning = state.isRunning
                    (remains.trouble, remains.message) = (
                        MemberTrouble(state), processes.view(of: state, restarts: 0).message
                    )
                } else if hosts[name] != nil {
                    remains.silentHost = name
                }
                // A learner that copies the data again has its last complete copy in quarantine.
                if !remains.hasData || member.isIncompleteLearner(of: cluster), let entry = stored[member.name]?.entry {
                    (remains.quarantineTime, remains.lastWrite) = (entry.at, entry.lastWrite)
                }
                all.append(remains)
            }
        }
        return all
    }

    /// Lets etcd apply the log of a member to a copy of its data; see `MemberHost.survey`.
    package func survey(_ member: MemberStatus, of cluster: EtcdCluster) async throws -> SurvivingData {
        let data = try await data(of: member, in: cluster)
        return try await data.host.survey(data.identity, in: data.entry, version: data.version)
    }

    /// How many keys of surveyed data were changed after each revision; see `MemberHost.changedKeys`.
    package func changedKeys(
        of member: MemberStatus, in cluster: EtcdCluster, after revisions: [Int64], through last: Int64
    ) async throws -> [Int64] {
        let data = try await data(of: member, in: cluster)
        return try await data.host.changedKeys(of: data.identity, after: revisions, through: last)
    }

    /// The last writes of surveyed data up to a revision.
    package func lastWrites(of member: MemberStatus, in cluster: EtcdCluster, upTo revision: Int64) async throws
        -> [WritePrint]
    {
        let data = try await data(of: member, in: cluster)
        return try await data.host.lastWrites(of: data.identity, upTo: revision)
    }

    /// Whether surveyed data has these writes; nil if a compaction hides the answer.
    package func hasWrites(_ prints: [WritePrint], in member: MemberStatus, of cluster: EtcdCluster) async throws
        -> Bool?
    {
        let data = try await data(of: member, in: cluster)
        return try await data.host.hasWrites(prints, in: data.identity)
    }

    /// Makes a snapshot of a member's data on its host, from which the new members are created.
    ///
    /// - Returns: The figures of the snapshot, those after its revision was increased by `bump` or it was fitted into
    ///   the quota, and the etcd version of the data.
    package func extract(
        _ member: MemberStatus, of cluster: EtcdCluster, bumpedBy bump: Int64
    ) async throws -> (snapshot: SnapshotFigures, bumped: SnapshotFigures?, etcdVersion: String) {
        let data = try await data(of: member, in: cluster)
        let version = try await data.host.installedVersion(for: data.version)
        let snapshot = try await data.host.extract(data.identity, in: data.entry, version: version)
        guard bump > 0 || !cluster.restoredQuota.takesWrite(at: snapshot.size) else { return (snapshot, nil, version) }
        return (
            snapshot, try await staging.raiseStaged(of: cluster, by: bump, etcdVersion: version, on: data.host), version
        )
    }

    /// The incarnations under which the cluster has served, the last one first.
    ///
    /// After a recovery, revisions of an earlier incarnation belong to another history.
    package func servedIncarnations(of cluster: EtcdCluster) async throws -> [String] {
        Self.servedIncarnations(of: cluster, besides: try await storedHomes(near: cluster))
    }

    private static func servedIncarnations(of cluster: EtcdCluster, besides homes: [StoredHome]) -> [String] {
        let former = homes.filter { $0.entry.copy == nil }.compactMap(\.entry.owner)
            .filter { $0.clusterUID == cluster.metadata.uid }.map(\.incarnation)
        return cluster.servedIncarnations(besides: former)
    }

    /// Where the newest data of a member is.
    private func data(
        of member: MemberStatus, in cluster: EtcdCluster
    ) async throws -> (host: any MemberHost, identity: MemberIdentity, entry: String?, version: String) {
        let (identity, version) = (
            cluster.identity(of: member), member.settings?.version ?? cluster.spec.version ?? ""
        )
        // While the cluster is created again, its homes contain copies.
        let hasBetter = member.isIncompleteLearner(of: cluster) ? try await storedData(of: cluster)[member.name] : nil
        if cluster.status.recovery?.phase != .recovering, hasBetter == nil, let host = hosts[member.hostName] {
            let homes = try await hosts.reach(member.hostName) { try await $0.homes() } ?? []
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
    func storedData(of cluster: EtcdCluster) async throws -> [String: StoredHome] {
        let homes = try await storedHomes(near: cluster)
        let last = Self.servedIncarnations(of: cluster, besides: homes).first
        var newest: [String: StoredHome] = [:]
        // The incomplete copy of a learner reaches quarantine after the one that was approved.
        let approved = cluster.recoveredChoice.flatMap { $0.isLearner == true ? $0 : nil }
        let exact = homes.filter {
            $0.entry.owner?.member == approved?.name && $0.entry.lastWrite?.wholeSeconds == approved?.time?.wholeSeconds
        }
        for (host, entry) in exact + homes {
            guard let owner = entry.owner, owner.clusterUID == cluster.metadata.uid, owner.incarnation == last,
                entry.copy == nil, entry.lastWrite != nil, newest[owner.member] == nil
            else { continue }
            newest[owner.member] = (host, entry)
        }
        return newest
    }

    typealias StoredHome = (host: any MemberHost, entry: Quarantine.Entry)

    /// The homes in quarantine on all hosts that can have members of a cluster and answer, the newest first.
    ///
    /// - Throws: the error of a host that cannot read them: they would seem to be missing.
    private func storedHomes(near cluster: EtcdCluster) async throws -> [StoredHome] {
        var homes: [StoredHome] = []
        for host in hosts.all(for: cluster) {
            homes += (try await hosts.reach(host.name) { try await $0.quarantined() } ?? []).map { (host, $0) }
        }
        // Homes of one second have numbered names.
        return homes.sorted { ($0.entry.at, $0.entry.name) > ($1.entry.at, $1.entry.name) }
    }

    // MARK: Deleted clusters

    /// The deleted clusters whose records are kept with their data, the newest first.
    package func deletedClusters() async -> [DeletedCluster] {
        var clusters: [DeletedCluster] = []
        for entry in await quarantined() {
            guard let owner = entry.owner, let text = entry.record, let record = try? Value(json: text) else {
                continue
            }
            let place = owner.cluster.split(separator: "/").map(String.init)
            let index =
                clusters.firstIndex { $0.uid == owner.clusterUID }
                ?? {
                    var cluster = DeletedCluster()
                    (cluster.namespace, cluster.name) = (place.first ?? "", place.last ?? "")
                    (cluster.uid, cluster.deletionTime) = (owner.clusterUID, entry.at)
                    cluster.record = RecordFormat.converted(record)
                    clusters.append(cluster)
                    return clusters.count - 1
                }()
            clusters[index].members.append(owner.member)
            clusters[index].members.sort()
            clusters[index].size = ByteCount(clusters[index].size.bytes + (entry.size ?? 0))
        }
        return clusters
    }

    /// The uids of the clusters that have data in quarantine; nil if a host does not answer.
    package func quarantinedClusters() async throws -> Set<String>? {
        var uids: Set<String> = []
        for host in hosts.all {
            guard let entries = try await hosts.reach(host.name, { try await $0.quarantined() }) else { return nil }
            uids.formUnion(entries.compactMap(\.owner?.clusterUID))
        }
        return uids
    }

    /// The homes in quarantine on all hosts that answer, the newest first.
    private func quarantined() async -> [Quarantine.Entry] {
        var entries: [Quarantine.Entry] = []
        await withTaskGroup(of: [Quarantine.Entry].self) { group in
            // What a host has is unknown if it does not answer.
            for host in hosts.all { group.addTask { (try? await host.quarantined()) ?? [] } }
            for await found in group { entries += found }
        }
        return entries.sorted { $0.at > $1.at }
    }

    /// The deleted cluster that a new record takes over.
    ///
    /// - Parameters:
    ///   - uid: The uid of the deleted record.
    ///   - others: All other clusters.
    /// - Returns: its record.
    /// - Throws: `AccessProblem` if its data is gone, or if its peer ports are in use; the error of a host.
    package func deletedCluster(_ uid: String, besides others: [EtcdCluster]) async throws -> EtcdCluster {
        func refuse(_ problem: String) -> AccessProblem {
            AccessProblem(reason: "UndeletionRefused", description: "the deleted cluster was not restored: \(problem)")
        }
        guard let found = await deletedClusters().first(where: { $0.uid == uid }) else {
            throw refuse(
                "no machine that answers has data of a cluster with uid \(uid); see `lodestone undelete`")
        }
        let former = try EtcdCluster(document: found.record)
        let holders: [String] = await quarantined()
            .filter { $0.owner?.clusterUID == uid && $0.record != nil && $0.lastWrite != nil }
            .compactMap(\.owner?.member)
        if let problem = InterruptedRebuild.refusal(of: former, holders: Set(holders)) { throw refuse(problem) }
        // The members know each other by their peer URLs, so these cannot change. Clients get other ports if necessary.
        for member in former.plannedMembers {
            let ports = [member].ports()
            let planned = others.flatMap { other in
                other.hostedMembers.filter { $0.hostName == member.hostName }.ports(with: other.status.restore?.fence)
            }
            let used = try await hosts.host(of: member).portsInUse(among: ports) + planned
            let taken = ports.filter { used.contains($0) }
            guard taken.isEmpty else {
                let list = taken.map { "\($0)" }.joined(separator: ", ")
                throw refuse(
                    "port \(list) of \(member.name) is in use. Find the process with `ss -ltnp` and stop it, or delete "
                        + "the cluster that uses the port")
            }
        }
        return former
    }
}

extension MemberIdentity {
    /// The place of the member's home on its host.
    fileprivate var place: [String] { cluster.split(separator: "/").map(String.init) + [incarnation, member] }
}
