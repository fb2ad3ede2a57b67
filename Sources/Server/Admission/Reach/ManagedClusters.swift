import Model
import Plans

/// Which records hold which addresses and cluster IDs, at one time.
struct ManagedClusters: Sendable {
    /// The record of a cluster, or the etcd with the records of the controllers, whose namespace is empty.
    private struct Holder: Sendable {
        let namespace: String
        let name: String
        let isLocal: Bool
        /// When a user with limited rights imported the cluster; nil for every other holder.
        let importTime: Timestamp?
    }

    private var byPort: [Int: [(host: String, holder: Holder)]] = [:]
    private var byID: [String: [Holder]] = [:]

    /// Collects the addresses of clusters and their gateways, and the `storeEndpoints` of the etcd with the records.
    init(_ clusters: [EtcdCluster], gateways: [EtcdGateway] = [], storeEndpoints: [String] = []) {
        for gateway in gateways {
            let holder = Holder(
                namespace: gateway.metadata.namespace, name: gateway.clusterName, isLocal: true, importTime: nil)
            add(gateway.status.instances.map(\.endpoint), of: holder)
        }
        add(storeEndpoints, of: Holder(namespace: "", name: "records", isLocal: false, importTime: nil))
        for cluster in clusters {
            let (metadata, isLocal) = (cluster.metadata, cluster.spec.provider == .local)
            let isLimited = !isLocal && ReachGrants.limit(metadata.annotations[ReachGrants.key]) != nil
            let holder = Holder(
                namespace: metadata.namespace, name: metadata.name, isLocal: isLocal,
                importTime: isLimited ? metadata.creationTimestamp : nil)
            // etcd serves its clients' API at the peer URL too.
            let members = isLocal ? cluster.hostedMembers : cluster.status.members.filter { $0.phase == .running }
            add(
                members.flatMap { [$0.endpoint, $0.peerURL, $0.otherPeerURL] } + cluster.spec.endpoints
                    + cluster.spec.endpointMap.map(\.reachable) + (cluster.status.restore?.fence.map(\.value) ?? []),
                of: holder)
            if !cluster.status.clusterID.isEmpty { byID[cluster.status.clusterID, default: []].append(holder) }
        }
    }

    private mutating func add(_ urls: [String], of holder: Holder) {
        for case let (host, port)? in urls.map(Self.parts) { byPort[port, default: []].append((host, holder)) }
    }

    /// The rights that a record needs to connect to a URL; none if no other namespace has a cluster there.
    ///
    /// - Parameters:
    ///   - url: The URL.
    ///   - namespace: The namespace of the record.
    ///   - created: When the record was created; nil for a URL that is new in it.
    /// - Returns: The rights.
    func rights(toConnectTo url: String, from namespace: String, since created: Timestamp?) -> [ReachRight] {
        guard let (host, port) = Self.parts(of: url), let known = byPort[port] else { return [] }
        if known.contains(where: { $0.holder.isLocal && $0.holder.namespace == namespace && $0.host == host }) {
            return []
        }
        let holders = known.filter { entry in
            // Any name may lead to a member. Members have ports of their own range, so few others are affected.
            entry.host == host || Self.mayBeLoopback(host) && Self.mayBeLoopback(entry.host)
                || entry.holder.isLocal && !Self.isRemoteAddress(host)
        }
        return Self.rights(to: holders.map(\.holder), from: namespace, since: created)
    }

    /// The rights that a record needs to use the etcd cluster with an ID, whatever its address is.
    func rights(toUse clusterID: String, from namespace: String, since created: Timestamp?) -> [ReachRight] {
        let holders = byID[clusterID] ?? []
        if holders.contains(where: { $0.isLocal && $0.namespace == namespace }) { return [] }
        return Self.rights(to: holders, from: namespace, since: created)
    }

    private static func rights(to holders: [Holder], from namespace: String, since created: Timestamp?) -> [ReachRight]
    {
        holders.filter { holder in
            // A later import by a user with limited rights takes no cluster away from an earlier record.
            guard let created, let imported = holder.importTime else { return holder.namespace != namespace }
            return holder.namespace != namespace && imported <= created
        }.map { ReachRight(namespace: $0.namespace, grant: "cluster \($0.namespace)/\($0.name)") }
    }

    /// The host in lower case and the port of a URL; nil if it has no host.
    private static func parts(of url: String) -> (host: String, port: Int)? {
        let pieces = url.lowercased().split(separator: "/")
        let hasScheme = pieces.first?.hasSuffix(":") ?? false
        guard let place = pieces.dropFirst(hasScheme ? 1 : 0).first?.split(separator: "@").last else { return nil }
        var (host, port) = (place, pieces.first == "https:" ? 443 : 80)
        if let colon = place.lastIndex(of: ":"), let given = Int(place[place.index(after: colon)...]) {
            (host, port) = (place[..<colon], given)
        }
        return (String(host.hasSuffix(".") ? host.dropLast() : host), port)
    }

    /// Whether a host is an address of another interface than loopback, in its usual spelling.
    private static func isRemoteAddress(_ host: String) -> Bool {
        // Global and unique local IPv6 addresses.
        if host.hasPrefix("[") {
            return host.prefix { $0 != ":" }.count == 5 && ["[2", "[3", "[f"].contains(host.prefix(2))
        }
        let numbers = host.split(separator: ".", omittingEmptySubsequences: false)
        return numbers.count == 4 && numbers.allSatisfy { UInt8($0).map { String($0) } == String($0) }
            && !["0", "127"].contains(numbers[0])
    }

    /// Whether a host may be one of the many spellings of loopback, such as `127.1`, `0x7f000001` or `[::]`.
    private static func mayBeLoopback(_ host: String) -> Bool {
        let last = host.split(separator: ".").last ?? ""
        return !isRemoteAddress(host) && (last == "localhost" || host.hasPrefix("[") || last.first?.isNumber ?? false)
    }
}
