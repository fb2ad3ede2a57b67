import Model

@testable import Plans

/// The clients that a cluster serves and those that it rejects; its successor must do the same.
struct Reach {
    fileprivate let source: String
    /// Clients that were given its Secret, on each machine from which they reach it.
    fileprivate let admitted: [Client]
    /// The same clients without their certificate or their password, if it requires these.
    fileprivate let rejected: [Client]
    /// The Secret from which they read their password.
    fileprivate let passwordSecret: String?

    var isFromOtherMachines: Bool { admitted.contains(where: \.isRemote) }
}

extension SimulatedCluster {
    var reach: Reach {
        let serving = homes.filter(\.servesClients)
        func isServed(_ client: Client) -> Bool { serving.contains { client.obstacle(at: $0) == nil } }
        let near = record.map(controller.connections.client) ?? Client()
        var far = near
        far.isRemote = true
        let admitted = [near, far].filter(isServed)
        life.require(!admitted.isEmpty, .reachable, "\(name) does not serve \(near)")
        let strangers = [Client(password: near.password), Client(certificate: near.certificate)]
        return Reach(
            source: name, admitted: admitted, rejected: strangers.filter { !isServed($0) },
            passwordSecret: record?.spec.auth?.secretRef.name)
    }

    /// Checks that each voting member serves the clients of a source, and no strangers.
    ///
    /// Clients take a certificate from the new Secret if they had none, or if the authority was lost with its record.
    func requireReachable(like reach: Reach, hasNewAuthority: Bool = false) {
        guard let record, let raft, !life.hasFailed else {
            return life.require(false, .reachable, "\(name) does not exist")
        }
        let issued = controller.connections.client(of: record).certificate
        let password = reach.passwordSecret.flatMap { controller.store.secrets[$0]?.line("password") }
        func renewed(_ client: Client, isAdmitted: Bool) -> Client {
            var client = client
            if client.certificate == nil ? isAdmitted : hasNewAuthority { client.certificate = issued }
            if client.password != nil { client.password = password }
            return client
        }
        for home in raft.voters.compactMap({ raft.home(of: $0.id) }) {
            for client in reach.admitted.map({ renewed($0, isAdmitted: true) }) {
                let obstacle = client.obstacle(at: home)
                life.require(obstacle == nil, .reachable, "\(reach.source) served \(client), but \(obstacle ?? "")")
            }
            for client in reach.rejected.map({ renewed($0, isAdmitted: false) }) {
                life.require(
                    client.obstacle(at: home) != nil, .reachable,
                    "\(reach.source) rejected \(client), but \(home.name) serves it")
            }
        }
        life.require(raft.hasQuorum, .reachable, "\(name) does not serve")
        life.count(reach.isFromOtherMachines ? "a successor is reached from afar" : "a successor is reached")
    }
}
