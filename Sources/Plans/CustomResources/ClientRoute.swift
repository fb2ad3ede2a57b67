import Model

/// Decides where the client Secrets of a cluster's custom resource lead.
///
/// A running Pod keeps the address with which it started. So the Secrets keep a gateway that goes to another cluster, and
/// the status of the resource notes that. If the gateway is lost then, only a person sends the clients back.
struct ClientRoute {
    /// The annotation that sends the clients back; its value is the cluster to which they had gone.
    static let returnKey: String = "lodestone.dev/return-clients"
    /// The condition of a cluster whose Secrets lead to the data of another one.
    static let moved: ConditionType = "ClientsMoved"
    /// The reason of that condition and of Ready while the Secrets name a gateway that is gone.
    static let lostReason: String = "GatewayLost"

    /// A gateway that has taken the clients to another cluster.
    struct Move: Equatable {
        let gateway: String
        let cluster: String

        var encoded: Value { ["gateway": .string(gateway), "cluster": .string(cluster)] }
    }

    /// The gateway that the Secrets name; nil if they name the members, or if it is lost.
    let gateway: EtcdGateway?
    let move: Move?
    private let facts: MirrorFacts

    init(_ facts: MirrorFacts) {
        self.facts = facts
        let noted: Move? = facts.resource?.move
        guard let cluster = facts.localCluster else {
            (gateway, move) = (nil, noted)
            return
        }
        let usable: [EtcdGateway] = facts.gateways.filter { gateway in
            guard gateway.clusterName == facts.name else {
                return gateway.clusterName != facts.resource?.returnsClientsFrom
            }
            // A gateway whose resource was deleted serves only the Pods that have its address already.
            return !gateway.metadata.hasDeletedResource || facts.declaredGateways.contains(gateway.metadata.name)
        }
        let chosen: EtcdGateway? =
            if let noted {
                // Another record with its name serves this cluster only after a switch that a user has asked for.
                facts.gateways.first {
                    $0.isOpen && $0.metadata.name == noted.gateway
                        && ($0.clusterName != facts.name || $0.route?.formerClusters.contains(noted.cluster) == true)
                }
            } else {
                // The store's Secret names a gateway with a certificate of its own only if the authority verifies that.
                EtcdGateway.forClients(of: cluster, among: usable).flatMap {
                    $0.spec.tls?.secretRef == nil || facts.secrets[cluster.clientSecret]?.data["memberEndpoints"] != nil
                        ? $0 : nil
                }
            }
        gateway = chosen
        guard let chosen else {
            move = noted
            return
        }
        move = chosen.clusterName == facts.name ? nil : Move(gateway: chosen.metadata.name, cluster: chosen.clusterName)
    }

    /// Why the Secrets keep an address at which nothing answers; nil if they do not.
    var loss: String? {
        guard let move, gateway == nil else { return nil }
        return "the client Secrets keep the address of EtcdGateway \"\(move.gateway)\", which had taken the clients to "
            + "\(move.cluster) and no longer serves it. Apply the gateway with spec.clusterRef \(move.cluster), or give "
            + "the application the Secret of \(move.cluster). \(Self.remedy(for: move, of: facts.metadata))"
    }

    /// The condition `moved`; nil if the Secrets lead to the cluster itself.
    var condition: Condition? {
        guard let move else { return nil }
        if let loss { return Condition(Self.moved, .true, reason: Self.lostReason, message: loss) }
        return Condition(
            Self.moved, .true, reason: "GatewaySwitched",
            message: "the client Secrets lead to the data of \(move.cluster), because EtcdGateway \"\(move.gateway)\" "
                + "was switched; give the application the Secret of \(move.cluster), which has its certificates")
    }

    /// The event about a change of the data behind the Secrets; nil if it is the same as in the status.
    var announcement: MirrorWarning? {
        let former: String? = facts.resource?.status[path: "clients", "cluster"]?.string
        guard former != move?.cluster else { return nil }
        return MirrorWarning(
            reason: move == nil ? "ClientsReturned" : Self.moved.rawValue,
            message: "the client Secrets now lead to the data of \(move?.cluster ?? facts.name), "
                + "and no longer to that of \(former ?? facts.name)")
    }

    /// The sentence with the command that sends the clients of a cluster back.
    static func remedy(for move: Move, of cluster: ObjectMeta) -> String {
        let command: ShellCommand =
            "kubectl -n \(cluster.namespace) annotate --overwrite etcdcluster/\(cluster.name) \(returnKey + "=" + move.cluster)"
        return "To send the clients back to the data of \(cluster.name), run \(command)"
    }
}

extension CustomResource {
    /// Where the clients of this cluster have gone; nil if they have not, or if a user sends them back.
    var move: ClientRoute.Move? {
        guard let gateway = status[path: "clients", "gateway"]?.string,
            let cluster = status[path: "clients", "cluster"]?.string, cluster != returnsClientsFrom
        else { return nil }
        return ClientRoute.Move(gateway: gateway, cluster: cluster)
    }
}
