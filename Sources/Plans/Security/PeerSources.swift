package import Model

/// The addresses from which the members of a cluster connect to each other.
///
/// etcd accepts a peer only if its certificate contains the source address of its connection. That is not the address of
/// its URLs if it listens at a second or floating address of its host.
package struct PeerSources {
    /// The source addresses of each host.
    private let byHost: [String: [String]]

    package init(byHost: [String: [String]] = [:]) { self.byHost = byHost }

    /// The source addresses of a member's host; empty until the host has reported them.
    ///
    /// The address of a Pod changes, so etcd checks its name. Clients also know it by the names of its Service.
    package subscript(member: MemberStatus) -> [String] {
        let address = MemberStatus.host(of: member.peerURL) ?? ""
        let services = PodNames.serviceHosts(ofPodAt: address)
        return services.isEmpty ? byHost[member.hostName] ?? [] : [address] + services
    }

    /// Why other members probably reject a user's certificate that covers these addresses; nil if nothing shows that.
    package func objection(of members: [MemberStatus], covers: (String) -> Bool) -> String? {
        guard members.count > 1 else { return nil }
        for member in members where member.phase != .running {
            let sources = self[member]
            guard let first = sources.first, !sources.contains(where: covers) else { continue }
            return
                "spec.tls.secretRef: tls.crt is not valid for \(first), from which \(member.name) connects to the other "
                + "members; issue it with this subject alternative name too"
        }
        return nil
    }
}
