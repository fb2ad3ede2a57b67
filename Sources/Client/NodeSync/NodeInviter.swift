import Crypto
import Diagnosis
import Model
import System
import Transport

/// Creates the commands with which further nodes link themselves to an Imported cluster.
struct NodeInviter {
    private static let lifetime: Duration = .seconds(86_400)

    let record: EtcdCluster
    let route: ControllerRoute
    let client: APIClient
    let session: Session
    /// The URLs that the user has given for the controller.
    var servers: [String] = []
    var programs: NodeRight.Programs = .never

    /// The members whose nodes have no valid token.
    func unlinked() async throws -> [String] {
        let valid: [String] = try await tokens().filter { $0.state(at: session.now()) == .active }.map(\.metadata.name)
        let linked: [ClusterNode] = record.nodes.filter { valid.contains($0.token) }
        return record.status.members.filter { !$0.id.isEmpty && !$0.endpoint.isEmpty }.map(\.name).filter { name in
            !linked.contains { $0.runs(name) }
        }
    }

    private func tokens() async throws -> [AccessToken] {
        try await client.records(RecordQuery(AccessToken.kind, namespace: nil))
    }

    /// Stores an invitation for each member, says what comes first, and returns the commands.
    func invite(_ members: [String]) async throws -> [String] {
        for old in try await tokens() where old.state(at: session.now()) == .expired {
            guard NodeRight(user: old.spec.user, groups: old.spec.groups)?.isInvitation == true else { continue }
            _ = try await client.delete(RecordQuery(AccessToken.kind, namespace: nil, name: old.metadata.name))
        }
        var options: [String] = try reachableServers().flatMap { ["--server", $0] }
        if let fingerprint = route.fingerprint { options += ["--authority", fingerprint] }
        if let name = route.serverName, !route.isPortable { options += ["--server-name", name] }
        var lines: [String] = []
        for member in members {
            let secret: String = BearerSecret.make()
            var right: NodeRight = NodeRight(of: member, in: record.metadata)
            (right.isInvitation, right.programs) = (true, programs)
            var token: AccessToken = right.token(digest: BearerSecret.digest(of: secret))
            token.spec.expires = session.now() + Self.lifetime
            _ = try await client.create(token.document, RecordQuery(AccessToken.kind, namespace: nil))
            let join: ShellCommand = "lodestone node join \(record.metadata.name) --member \(member) \(options)"
            lines.append("echo \(secret) | \(join.line)")
        }
        try session.console.note(
            "run each of these commands as root on the node of its member; it works once, within a day:")
        return lines
    }

    /// The URLs of the controller for other machines.
    private func reachableServers() throws -> [String] {
        guard servers.isEmpty else { return servers }
        guard let first = route.servers.first, let host = MemberStatus.host(of: first),
            HostName.isLoopback(host) || Endpoint.wildcards.contains(host)
        else { return route.servers }
        let members: [String] = record.status.members.map(\.endpoint).filter(HostName.isOnNetwork).compactMap(
            MemberStatus.host)
        guard let own = members.compactMap(OwnAddress.source).first,
            let url = route.url(onHostOf: "https://\(own.contains(":") ? "[\(own)]" : own)")
        else { return route.servers }
        if HostName.isLoopback(host) {
            let address: String = "\(own.contains(":") ? "[::]" : "0.0.0.0"):\(url.split(separator: ":").last ?? "")"
            try session.warnOnce(
                "other nodes cannot reach a controller that listens on \(host); first restart it with --listen \(shell: address). For the "
                    + "service, add that to LODESTONE_OPTIONS in /etc/lodestone/controller.env, and run `systemctl restart lodestone`"
            )
        }
        return [url]
    }
}
