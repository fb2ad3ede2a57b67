import Model

@testable import Plans

/// How the controller connects to clusters, like `ClusterTarget` and `JobRenewals`.
final class ConnectionModel {
    private struct Way: Equatable {
        let endpoints: [String]
        let client: Client
    }

    private unowned let controller: ControllerModel
    /// The ways with which lasting jobs have begun, by the uid of the cluster.
    private var held: [String: Way] = [:]

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.onKill { [unowned self] in held = [:] }
    }

    /// The client that the record and its Secrets make.
    func client(of cluster: EtcdCluster) -> Client {
        var client = Client()
        if cluster.status.tls != nil, let texts = OwnedSecrets(of: cluster, in: controller.store)[cluster.clientSecret]
        {
            client.password = texts["password"]
            client.certificate = texts["tls.crt"].map {
                Certificate(
                    issuer: $0, trusted: Certificate.authorities(in: texts["ca.crt"] ?? ""),
                    commonName: texts["tls.key"] ?? "")
            }
        }
        // A restored cluster has users before the controller manages them.
        client.password = client.password ?? controller.store.password(of: cluster)
        return client
    }

    /// The cluster that short work reaches, which reads the record each time.
    func connect(to cluster: EtcdCluster) throws -> Raft { try connect(by: way(to: cluster)) }

    /// The cluster that a lasting job reaches, which keeps its way until a pass has reviewed it.
    func hold(_ cluster: EtcdCluster) throws -> Raft {
        let way = held[cluster.metadata.uid] ?? way(to: cluster)
        held[cluster.metadata.uid] = way
        return try connect(by: way)
    }

    fileprivate func review(_ cluster: EtcdCluster) {
        guard let old = held[cluster.metadata.uid], old != way(to: cluster) else { return }
        held[cluster.metadata.uid] = nil
        controller.life.count("a connection is renewed")
    }

    private func way(to cluster: EtcdCluster) -> Way {
        let members = cluster.status.members.filter { !$0.isJoining }.map { cluster.status.address(of: $0) }
        return Way(endpoints: cluster.spec.endpoints + members, client: client(of: cluster))
    }

    private func connect(by way: Way) throws -> Raft {
        guard let raft = way.endpoints.compactMap(controller.world.listener).first(where: \.serves)?.data?.raft else {
            throw ModelError("no member serves")
        }
        guard way.client.isLoggedIn(by: raft.state.keys.users) else { throw ModelError("the password is wrong") }
        return raft
    }
}

extension ControllerModel {
    /// Fails unless a member serves and accepts the password that the controller has.
    func connect(to cluster: EtcdCluster) throws -> Raft { try connections.connect(to: cluster) }
}

extension ConnectionStage: ModelledStage {
    static func perform(_ effect: Effect, for cluster: EtcdCluster, noting _: inout Void, _ controller: ControllerModel)
    {
        switch effect {
        case .review: controller.connections.review(cluster)
        }
    }

    static func isRoutine(_: Effect) -> Bool { true }
}
