import Model
import Nodes
import Observers
import Plans

extension LocalProvider {
    /// Stores the certificates of a cluster's members, by name.
    ///
    /// Running members get them at the next call of `run`.
    func use(_ certificates: [String: MemberCertificates], for cluster: EtcdCluster) {
        self.certificates[cluster.metadata.uid] = certificates.isEmpty ? nil : certificates
    }

    /// Adds what a member needs for TLS to the settings with which it is started.
    func encrypt(_ spec: inout MemberSpec, of member: MemberStatus, in cluster: EtcdCluster) {
        guard member.usesTLS else { return }
        spec.certificates = certificates[cluster.metadata.uid]?[member.name]
        guard member.settings?.tls == .optional else { return }
        spec.otherClientURL = MemberStatus.otherScheme(of: member.endpoint)
        spec.otherPeerURL = member.otherPeerURL.isEmpty ? nil : member.otherPeerURL
    }

    /// Gives a new member the way of connecting that the other members have.
    ///
    /// A new cluster has no clients yet, so it begins with TLS if the spec asks for it.
    ///
    /// - Throws: `AccessProblem` if no port is free.
    func encrypt(_ member: inout MemberStatus, of cluster: EtcdCluster) async throws {
        let others = cluster.plannedMembers.filter { $0.settings != nil }
        let stages = others.compactMap { $0.settings?.tls }
        let first: MemberTLS = cluster.spec.tls == nil ? .off : .required
        let stage = stages.contains(.off) ? .off : stages.contains(.optional) ? .optional : stages.first ?? first
        member.settings?.tls = stage
        guard stage != .off else { return }
        member.settings?.trust = others.first?.settings?.trust ?? ""
        if others.first?.endpoint.hasPrefix("https://") ?? true {
            member.endpoint = MemberStatus.otherScheme(of: member.endpoint)
            member.peerURL = MemberStatus.otherScheme(of: member.peerURL)
        }
        if stage == .optional { member.otherPeerURL = try await planOtherPeerURL(of: member) }
    }

    /// Plans another peer URL for a member, for the other way of connecting.
    ///
    /// - Throws: `AccessProblem` if no port is free.
    func planOtherPeerURL(of member: MemberStatus) async throws -> String {
        let host = try host(of: member)
        let port = try await allocate(1, on: host)[0]
        let url = MemberStatus.otherScheme(of: member.peerURL)
        // The machine may have another address than when the member was created.
        return "\(url.prefix { $0 != ":" })://\(host.address):\(port)"
    }

    /// Releases the port of the peer URL that a member no longer uses.
    func releaseOtherPeerURL(of member: MemberStatus) async {
        let port = member.otherPeerURL.split(separator: ":").suffix(1).compactMap { Int($0) }
        // A port that cannot be released now stays reserved until the next start.
        _ = try? await reach(member.machine) { try await $0.releasePorts(port) }
    }
}
