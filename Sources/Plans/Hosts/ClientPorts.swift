package import Model

/// The client ports that the members of a cluster have had, so that a member which returns to a host gets one again.
///
/// Clients know the oldest ports best: these are used first, and their members leave last.
package struct ClientPorts: Equatable, Sendable {
    /// How many ports are kept; the youngest ones that no member has are dropped.
    private static let limit: Int = 32

    /// All ports as `MACHINE:PORT`, in the order of their first use, for `status.clientPorts`.
    package private(set) var all: [String] = []
    private var present: [String] = []

    /// The ports of a cluster that had no members yet.
    package init() {}

    /// The stored ports of a cluster, and those of its present members.
    package init(of cluster: EtcdCluster) {
        present = cluster.plannedMembers.sorted { $0.ordinal < $1.ordinal }.compactMap(Self.entry)
        all = cluster.status.clientPorts + present.filter { !cluster.status.clientPorts.contains($0) }
        while all.count > Self.limit, let index = all.lastIndex(where: { !present.contains($0) }) {
            all.remove(at: index)
        }
    }

    /// The former ports on a host that no member of these clusters has now, the oldest first.
    package func vacant(on host: String, among clusters: [EtcdCluster] = []) -> [Int] {
        let own = all.filter { $0.hasPrefix("\(host):") && !present.contains($0) }
        guard !own.isEmpty else { return [] }
        let taken = clusters.flatMap { cluster in
            cluster.hostedMembers.filter { $0.hostName == host }.ports(with: cluster.status.restore?.fence)
        }
        return own.compactMap { Int($0.dropFirst(host.count + 1)) }.filter { !taken.contains($0) }
    }

    /// The position of a member's port in the order of first use.
    package func rank(of member: MemberStatus) -> Int { Self.entry(member).flatMap(all.firstIndex(of:)) ?? all.count }

    private static func entry(_ member: MemberStatus) -> String? {
        member.endpoint.split(separator: ":").last.flatMap { Int($0) }.map { "\(member.hostName):\($0)" }
    }
}
