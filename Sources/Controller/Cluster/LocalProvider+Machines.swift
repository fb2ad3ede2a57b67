import Model
import Nodes
import Observers
import Plans

/// Where the members of clusters are.
extension LocalProvider {
    /// The name of a controller's machine in records that several controllers share.
    public static func hostName(ofController name: String) -> String { "\(HostName.own).\(name)" }

    /// All machines that run members, the controller's own first.
    nonisolated var machines: [any MemberHost] { hosts.hosts }

    /// The machine of a member; a record without one is from an earlier version, and its members are here.
    ///
    /// - Throws: `AccessProblem` if the controller does not know the machine.
    nonisolated func host(of member: MemberStatus) throws(AccessProblem) -> any MemberHost {
        guard let host = hosts[member.machine] else {
            throw AccessProblem(
                reason: "HostMissing",
                description: "member \(member.name) is on the machine \"\(member.host)\", which this controller does "
                    + "not know")
        }
        return host
    }

    /// Calls a machine if it answers.
    ///
    /// Members on a machine that gives no answer are unknown, which is no failure of their cluster.
    ///
    /// - Parameters:
    ///   - name: The name of the machine.
    ///   - work: The call.
    /// - Returns: The result; nil if the machine has no record or does not answer.
    /// - Throws: Errors that the machine reports, and all errors of the controller's own machine.
    func reach<Result>(
        _ name: String, _ work: (any MemberHost) async throws -> Result
    ) async throws -> Result? {
        guard let host = hosts[name], !hosts.isSilent(name) else { return nil }
        do {
            return try await work(host)
        } catch  where name != hosts.own.name {
            if error is NodeError || error is AccessProblem || error is CancellationError { throw error }
            hosts.noteSilence(of: name, "\(error)".withoutFullStop)
            return nil
        }
    }

    /// The planned members of a cluster, by machine.
    nonisolated func placed(
        _ cluster: EtcdCluster
    ) throws(AccessProblem) -> [(host: any MemberHost, members: [MemberStatus])] {
        var placed: [(host: any MemberHost, members: [MemberStatus])] = []
        for (name, members) in byMachine(cluster.plannedMembers) {
            guard let first = members.first else { continue }
            // Nothing leads to the members of a deleted cluster on a machine whose record was deleted too.
            if cluster.metadata.deletionTimestamp != nil, hosts[name] == nil { continue }
            placed.append((try host(of: first), members))
        }
        return placed
    }

    /// Members by the name of their machine, in the order in which the machines first occur.
    nonisolated func byMachine(_ members: [MemberStatus]) -> [(name: String, members: [MemberStatus])] {
        var groups: [(name: String, members: [MemberStatus])] = []
        for member in members {
            if let index = groups.firstIndex(where: { $0.name == member.machine }) {
                groups[index].members.append(member)
            } else {
                groups.append((member.machine, [member]))
            }
        }
        return groups
    }

    /// The etcd versions that are installed on the controller's machine, as the binaries report them.
    func installedVersions() async -> [String] {
        // A machine that does not answer has no versions for new clusters.
        (try? await home.installedVersions()) ?? []
    }

    /// The homes of all members on a machine, whichever cluster they belong to; nil if it does not answer.
    func homes(on machine: String) async throws -> [MemberHome]? { try await reach(machine) { try await $0.homes() } }

    /// Reads a part of a member's log; see `MemberHost.log`.
    func log(
        of member: MemberStatus, in cluster: EtcdCluster, from position: Int?, limit: Int = 1 << 20
    ) async throws -> MemberLogPart {
        try await host(of: member).log(of: identity(of: member, in: cluster), from: position, limit: limit)
    }

    /// The ports of a cluster's members, with those of their private client URLs.
    static func ports(of cluster: EtcdCluster) -> [Int] {
        ports(of: cluster.plannedMembers, cluster.status.restore?.fence)
    }

    /// The ports of members, with those of their private client URLs.
    static func ports(of members: [MemberStatus], _ fence: [String: String]? = nil) -> [Int] {
        members.ports(with: fence)
    }
}
