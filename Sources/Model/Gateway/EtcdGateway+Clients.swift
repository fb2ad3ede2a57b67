/// Which gateway the clients of a cluster use.
///
/// A client keeps the address that it has got. So the gateway of a cluster's clients stays theirs when it is switched.
extension EtcdGateway {
    /// The gateway at which the clients of a cluster connect; nil if none has endpoints.
    ///
    /// That is the first one that has served the cluster, also if it has taken the clients to another cluster since.
    public static func forClients(of cluster: EtcdCluster, among gateways: [EtcdGateway]) -> EtcdGateway? {
        first(at: cluster, among: gateways.filter(\.isOpen))
    }

    /// The gateway that has taken the clients of a cluster to another one, also while it has no endpoints.
    package static func switched(from cluster: EtcdCluster, among gateways: [EtcdGateway]) -> EtcdGateway? {
        func isAway(_ gateway: EtcdGateway) -> Bool {
            gateway.metadata.deletionTimestamp == nil && gateway.clusterName != cluster.metadata.name
        }
        return first(at: cluster, among: gateways.filter { $0.isOpen || isAway($0) }).flatMap { isAway($0) ? $0 : nil }
    }

    private static func first(at cluster: EtcdCluster, among gateways: [EtcdGateway]) -> EtcdGateway? {
        gateways.compactMap { gateway in
            gateway.arrival(at: cluster).map { (order: ($0, gateway.birth, gateway.metadata.name), gateway: gateway) }
        }.min { $0.order < $1.order }?.gateway
    }

    /// Whether clients can be given its endpoints.
    package var isOpen: Bool { !status.endpoints.isEmpty && metadata.deletionTimestamp == nil }

    /// Why requests to delete the record are rejected, as a clause; nil if they are not.
    package var protectionFromDeletion: String? {
        guard spec.deletionProtection ?? true else { return nil }
        let connections: Int = status.instances.compactMap(\.connections).reduce(0, +)
        if connections > 0 { return "it has \(connections.counted("connection")) of clients and is protected" }
        if let time = status.lastClientTime { return "it had a client at \(time) and is protected" }
        if let silent = status.instances.first(where: { $0.phase == .unknown && $0.startTime != nil }) {
            return "\(silent.name) does not answer and may have clients, so it is protected"
        }
        return spec.deletionProtection == true ? "it is protected" : nil
    }

    /// The name under which machines keep the ports of removed instances.
    ///
    /// A gateway for another cluster has another one, so that former clients do not write to other data.
    package var portOwner: String { "\(metadata.namespace)/\(metadata.name)/\(clusterName)" }

    /// Notes that the gateway serves a cluster, unless it has done so before.
    package mutating func noteServing(_ cluster: EtcdCluster, since time: Timestamp) {
        guard status.served[cluster.metadata.uid] == nil else { return }
        // A route remembers as many former clusters.
        for (uid, _) in status.served.sorted(by: { $0.value > $1.value }).dropFirst(32) { status.served[uid] = nil }
        status.served[cluster.metadata.uid] = time
    }

    private var birth: Timestamp { metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0) }

    /// Since when the gateway has clients of a cluster; nil if it has none.
    private func arrival(at cluster: EtcdCluster) -> Timestamp? {
        let (name, noted) = (cluster.metadata.name, status.served[cluster.metadata.uid])
        if clusterName == name { return noted ?? route?.time ?? status.observedTime ?? birth }
        guard let route, route.formerClusters.contains(name) else { return nil }
        if let noted { return noted }
        // Without a note, only the last migration counts. A later cluster has other clients.
        guard let time = route.time, let created = cluster.metadata.creationTimestamp, created <= time else {
            return nil
        }
        guard route.cause.reason == .migration else { return nil }
        return route.formerClusters.last == name ? birth : nil
    }
}
