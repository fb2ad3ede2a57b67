/// Which gateway the clients of a cluster use.
///
/// A client keeps the address that it has got. So the gateway of a cluster's clients stays theirs when it is switched.
extension EtcdGateway {
    /// The annotation with the uids of the clusters that the gateway has served, and since when, in JSON.
    ///
    /// Released commands would reject a new field of the status.
    package static let servedKey: String = "lodestone.dev/served"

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

    /// Notes that the gateway serves a cluster, unless it has done so before.
    package mutating func noteServing(_ cluster: EtcdCluster, since time: Timestamp) {
        guard served[cluster.metadata.uid] == nil else { return }
        // A route remembers as many former clusters.
        let kept: [(String, Timestamp)] = served.sorted { $0.value > $1.value }.prefix(32).map { ($0.key, $0.value) }
        let all: [String: Timestamp] = Dictionary(uniqueKeysWithValues: kept + [(cluster.metadata.uid, time)])
        metadata.annotations[Self.servedKey] = all.mapValues(\.description).encoded.json
    }

    private var served: [String: Timestamp] {
        var times: [String: Timestamp] = [:]
        let noted: Value? = metadata.annotations[Self.servedKey].flatMap { try? Value(json: $0) }
        for (uid, time) in noted?.members ?? [:] { times[uid] = time.string.flatMap { Timestamp($0) } }
        return times
    }

    private var birth: Timestamp { metadata.creationTimestamp ?? Timestamp(secondsSinceEpoch: 0) }

    /// Since when the gateway has clients of a cluster; nil if it has none.
    private func arrival(at cluster: EtcdCluster) -> Timestamp? {
        let (name, noted) = (cluster.metadata.name, served[cluster.metadata.uid])
        if clusterName == name { return noted ?? route?.time ?? status.observedTime ?? birth }
        guard let route, route.formerClusters.contains(name) else { return nil }
        if let noted { return noted }
        // Earlier releases noted nothing, and followed only the last migration. A later cluster has other clients.
        guard let time = route.time, let created = cluster.metadata.creationTimestamp, created <= time else {
            return nil
        }
        guard case .migration = route.cause else { return nil }
        return route.formerClusters.last == name ? birth : nil
    }
}
