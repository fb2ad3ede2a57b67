import Model
import Nodes
import Observers
import Plans

extension LocalProvider {
    /// Finds the members that a new record takes over.
    ///
    /// Nothing is changed: the result must be stored before `handOver` changes the homes.
    ///
    /// - Parameters:
    ///   - wish: The value of the annotation.
    ///   - cluster: The new record.
    /// - Returns: the members on all machines that answer, with ports for those whose client URL is unknown.
    /// - Throws: `AccessProblem` if the members cannot be adopted.
    func adoption(_ wish: String, for cluster: EtcdCluster) async throws -> Adoption {
        var adoption = try Adoption(of: try await foundMembers(of: cluster), wish, for: cluster)
        for index in adoption.members.indices {
            let member = adoption.members[index]
            if member.host.isEmpty {
                // No home was found: the machine may not answer, or have lost the data.
                let address = MemberStatus.host(of: member.peerURL)
                adoption.members[index].host = machines.first { $0.address == address }?.name ?? home.name
            }
            guard member.endpoint.isEmpty else { continue }
            // The member publishes its new client URL when it starts.
            let host = try machine(adoption.members[index].host)
            let port = try await allocate(1, on: host)[0]
            adoption.members[index].endpoint =
                "\(member.peerURL.prefix { $0 != ":" })://\(host.address):\(port)"
        }
        adoption.note(try await versions(of: adoption, for: cluster))
        return adoption
    }

    /// The homes and processes with the name of a cluster, on all machines that answer.
    func foundMembers(of cluster: EtcdCluster) async throws -> [FoundHome] {
        var found: [FoundHome] = []
        for host in machines {
            let here = try await reach(host.name) { try await $0.examine(cluster.displayName) } ?? []
            found += here.map { member in
                var member = member
                member.machine = host.name
                return member.facts
            }
        }
        return found
    }

    /// The etcd versions of the members that run, by name.
    private func versions(of adoption: Adoption, for cluster: EtcdCluster) async throws -> [String: String] {
        var adopted = cluster
        adopted.status.incarnation = adoption.incarnation
        var versions: [String: String] = [:]
        for member in adoption.members {
            let spec = spec(of: member, in: adopted)
            let reports = try await reach(member.machine) { try await $0.observe([spec]) }
            versions[member.name] = reports?.first?.process?.version
        }
        return versions
    }

    /// Makes the record the owner of its members' homes.
    ///
    /// Members with TLS are stopped first: the record that was lost had their authority, so all of them need
    /// certificates of a new one.
    func handOver(_ cluster: EtcdCluster) async throws {
        if cluster.plannedMembers.contains(where: \.usesTLS) { try await stop(cluster) }
        for member in cluster.plannedMembers {
            try await host(of: member).handOver(to: identity(of: member, in: cluster))
        }
    }
}
