package import Model
package import Hosts
package import Plans
import Synchronization

/// Finds the hosts of members, and asks them what changes nothing.
extension HostBoard {
    /// The names of the hosts that can have members of a cluster, and do not answer.
    package func silentHosts(for cluster: EtcdCluster) -> [String] { all(for: cluster).map(\.name).filter(isSilent) }

    /// The host with a name.
    ///
    /// - Throws: `AccessProblem` if its record was deleted a moment ago.
    func named(_ name: String) throws(AccessProblem) -> any MemberHost {
        guard let host = self[name] else {
            throw AccessProblem(reason: "HostMissing", description: "the machine \"\(name)\" has no record any more")
        }
        return host
    }

    /// The host of a member; a record without one is from an earlier version, and its members are here.
    ///
    /// - Throws: `AccessProblem` if the controller does not know the host.
    func host(of member: MemberStatus) throws(AccessProblem) -> any MemberHost {
        guard let host = self[member.hostName] else {
            throw AccessProblem(
                reason: "HostMissing",
                description: "member \(member.name) is on the machine \"\(member.host)\", which this controller does "
                    + "not know")
        }
        return host
    }

    /// Calls a host if it answers.
    ///
    /// Members on a host that gives no answer are unknown, which is no failure of their cluster.
    ///
    /// - Parameters:
    ///   - name: The name of the host.
    ///   - work: The call.
    /// - Returns: The result; nil if the host has no record or does not answer.
    /// - Throws: Errors that the host reports, and all errors of the controller's own host.
    func reach<Result>(
        _ name: String, _ work: (any MemberHost) async throws -> Result
    ) async throws -> Result? {
        guard let host = self[name], !isSilent(name) else { return nil }
        do {
            return try await work(host)
        } catch  where name != own.name {
            if error is NodeError || error is AccessProblem || error is CancellationError { throw error }
            noteSilence(of: name, "\(error)".withoutFullStop)
            return nil
        }
    }

    /// The planned members of a cluster, by host; with the learners if the cluster is being deleted.
    func placed(
        _ cluster: EtcdCluster
    ) throws(AccessProblem) -> [(host: any MemberHost, members: [MemberStatus])] {
        var placed: [(host: any MemberHost, members: [MemberStatus])] = []
        let all = cluster.metadata.deletionTimestamp == nil ? cluster.plannedMembers : cluster.hostedMembers
        for (name, members) in all.byHost {
            guard let first = members.first else { continue }
            // Nothing leads to the members on a host whose record was deleted.
            if self[name] == nil, cluster.isShuttingDown { continue }
            placed.append((try host(of: first), members))
        }
        return placed
    }

    /// What decides where the members of a cluster run.
    package func placement(for cluster: EtcdCluster, at now: Timestamp = .now) -> Placement {
        let hosts = views(at: now, of: cluster.metadata)
        return Placement(for: cluster, on: ledger.withLock { $0.hosts(hosts, for: cluster) })
    }

    // MARK: Versions

    /// The etcd versions that the controller's host has, as the binaries report them, and those that it can fetch.
    package func installedVersions() async -> [String] {
        // A host that does not answer has no versions for new clusters.
        let installed = (try? await own.installedVersions()) ?? []
        return installed
            + (await releases()).versions(for: ReleaseArchive.ownArchitecture).filter { !installed.contains($0) }
    }

    /// The releases that were added; none while the records cannot be read.
    func releases() async -> [EtcdReleaseSpec] { (try? await courier.source?.releases()) ?? [] }

    /// Does work that needs a version on a host, after the host has fetched it if that is necessary and possible.
    ///
    /// - Throws: `AccessProblem` if the version is not installed and cannot be fetched; the errors of the work.
    func using<Result>(
        _ version: String, on host: any MemberHost, _ work: () async throws -> Result
    ) async throws -> Result {
        do {
            do {
                return try await work()
            } catch let error as NodeError {
                guard case .binaryMissing = error, try await courier.bring(version, to: host) else { throw error }
                return try await work()
            }
        } catch let error as NodeError {
            guard case .binaryMissing = error else { throw error }
            throw AccessProblem(reason: "VersionMissing", description: "spec.version: \(error)")
        }
    }

    /// Makes all hosts of a cluster that answer fetch a version which they lack.
    ///
    /// - Throws: `AccessProblem` if one cannot get it.
    package func provide(_ version: String, for cluster: EtcdCluster) async throws {
        for (name, _) in cluster.plannedMembers.byHost {
            _ = try await reach(name) { try await self.version(version, on: $0) }
        }
    }

    /// The installed version that the spec of a cluster names, on the host of its first member.
    ///
    /// - Throws: `AccessProblem` if it is not installed.
    package func version(for cluster: EtcdCluster) async throws -> String {
        let first = cluster.plannedMembers.first
        let holder = try first.map { try host(of: $0) } ?? own
        return try await version(cluster.spec.version ?? "", on: holder)
    }

    /// The installed version on a host that matches the wanted one.
    ///
    /// - Throws: `AccessProblem` if it is not installed.
    package func version(_ wanted: String, on host: any MemberHost) async throws -> String {
        try await using(wanted, on: host) { try await host.installedVersion(for: wanted) }
    }

    /// Why a version rejects the flags of a cluster; nil if it accepts them, or if no host of the cluster answers.
    package func objection(toFlagsOf cluster: EtcdCluster, by version: String) async throws -> String? {
        var settings = MemberSettings(of: cluster.spec)
        settings.version = version
        for (name, _) in cluster.plannedMembers.byHost {
            let answer = try await reach(name) { try await $0.objection(to: settings.flags, by: version) }
            if let answer { return answer }
        }
        return nil
    }

    // MARK: Members

    /// The homes of all members on a host, whichever cluster they belong to; nil if it does not answer.
    package func homes(on name: String) async throws -> [MemberHome]? { try await reach(name) { try await $0.homes() } }

    /// The homes and processes with the name of a cluster, on all hosts that answer.
    package func foundMembers(of cluster: EtcdCluster) async throws -> [FoundHome] {
        var found: [FoundHome] = []
        for host in all(for: cluster) {
            let here = try await reach(host.name) { try await $0.examine(cluster.displayName) } ?? []
            found += here.map { $0.facts(on: host.name) }
        }
        return found
    }

    /// Reads a part of a member's log; see `MemberHost.log`.
    package func log(
        of member: MemberStatus, in cluster: EtcdCluster, from position: Int?, limit: Int = 1 << 20
    ) async throws -> MemberLogPart {
        try await host(of: member).log(of: cluster.identity(of: member), from: position, limit: limit)
    }

    /// Reads a part of the log of a gateway's instance.
    package func log(
        of instance: GatewayInstanceStatus, in gateway: EtcdGateway, from position: Int?, limit: Int
    ) async throws -> MemberLogPart {
        try await named(instance.host).log(ofGateway: gateway.key(of: instance), from: position, limit: limit)
    }

    func freeSpace(of member: MemberStatus) async throws -> ByteCount {
        ByteCount(Int64(try await host(of: member).space().available))
    }

    /// Rejects a cluster at whose addresses only processes of others listen.
    ///
    /// After a copy of the record store, the members of the original cluster answer there, with the same cluster ID.
    /// This controller must not back them up, migrate them or report them as its own.
    ///
    /// - Throws: `AccessProblem` if no member runs here and one of the addresses is in use.
    package func requireOwnAddresses(of cluster: EtcdCluster) async throws {
        guard cluster.spec.provider == .local, !cluster.status.clusterID.isEmpty,
            cluster.plannedMembers.allSatisfy({ $0.hostName == own.name })
        else { return }
        for member in cluster.plannedMembers {
            guard try await !host(of: member).isRunning(cluster.identity(of: member)) else { return }
        }
        var taken: [MemberStatus] = []
        for member in cluster.plannedMembers {
            let used = try await host(of: member).portsInUse(among: [member].ports())
            if !used.isEmpty { taken.append(member) }
        }
        guard !taken.isEmpty else { return }
        throw AccessProblem(
            reason: "AddressesInUse",
            description:
                "no member of this cluster runs under this controller, but other processes listen at the addresses of "
                + "\(taken.map(\.name).joined(separator: ", ")) (\(taken.map(\.endpoint).joined(separator: ", "))). The "
                + "controller does not use them. If another controller runs the cluster, because the record store was "
                + "copied, stop this controller. Otherwise find the processes with `ss -ltnp` and stop them")
    }

    /// Deletes data that was quarantined longer than `age` ago; returns the deleted entries, for the log.
    ///
    /// The ports of the deleted members can then be used again, but not within a day.
    ///
    /// - Throws: The first error of a host, if nothing was deleted on the others.
    package func purgeQuarantine(olderThan age: Duration) async throws -> [String] {
        var purged: [String] = []
        var problem: (any Error)?
        for host in all {
            do {
                let entries = try await reach(host.name) { try await $0.purgeQuarantine(olderThan: age) } ?? []
                purged += entries.map { "\($0.path) (\($0.reason))" }
            } catch  where !(error is CancellationError) {
                problem = problem ?? error
            }
        }
        // The next call has nothing to delete on the other hosts, and reports the error.
        if let problem, purged.isEmpty { throw problem }
        return purged
    }
}

extension EtcdCluster {
    /// The name under which a host keeps the home of a member.
    func identity(of member: MemberStatus) -> MemberIdentity {
        MemberIdentity(
            cluster: displayName, clusterUID: metadata.uid, incarnation: status.incarnation, member: member.name)
    }
}
