package import Model
import Hosts
import Plans

/// Asks the hosts of a cluster for the client connections of its members.
package struct ConnectionCounter: Sendable {
    private let hosts: HostBoard

    package init(hosts: HostBoard) { self.hosts = hosts }

    /// The connections of each member of a Local cluster, sorted by name; none for other clusters.
    package func connections(of cluster: EtcdCluster) async -> [MemberConnections] {
        guard cluster.spec.provider == .local else { return [] }
        return await withTaskGroup(of: [MemberConnections].self) { group in
            for (name, members) in cluster.plannedMembers.byHost {
                group.addTask { await connections(of: members, on: name) }
            }
            var all: [MemberConnections] = []
            for await part in group { all += part }
            return all.sorted { $0.member < $1.member }
        }
    }

    private func connections(of members: [MemberStatus], on name: String) async -> [MemberConnections] {
        var (found, unknown) = ([MemberConnections](), MemberConnections())
        unknown.message = "machine \"\(name)\" does not answer"
        // An error does not mark the host as silent: it may only be unable to read the kernel's list of sockets.
        if let host = hosts[name], !hosts.isSilent(name) {
            do {
                found = try await host.connections(to: members.map(\.endpoint))
            } catch {
                unknown.message = "\(error)".withoutFullStop
            }
        }
        return members.enumerated().map { index, member in
            var connections = index < found.count ? found[index] : unknown
            connections.member = member.name
            connections.clients = Array(connections.clients.prefix(MemberConnections.mostClients))
            return connections
        }
    }
}
