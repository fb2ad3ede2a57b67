package import Model

/// Decides which instances of a gateway stay, and where new ones run: a pure function of the record and the hosts.
///
/// Clients know the address of an instance. It therefore stays on a drained or silent host, unless
/// `spec.placement.replaceAfter` allows moves, and it leaves only when another one can take its place.
package struct GatewayPlacer {
    /// The place of a new instance.
    package struct Site: Equatable, Sendable {
        package var host: String
        var address: String
        /// The port; nil until the host has allocated one.
        package var port: Int?
    }

    private let gateway: EtcdGateway
    private let cluster: EtcdCluster
    private let front: GatewayFront
    private let facts: GatewayFacts
    private let now: Timestamp

    /// Creates the placer; nil if the instances cannot be changed now.
    package init?(_ gateway: EtcdGateway, _ facts: GatewayFacts, now: Timestamp) {
        guard gateway.metadata.deletionTimestamp == nil, let cluster = facts.clusters[gateway.clusterName],
            let front = facts.front, !facts.isMovingClients(of: gateway.clusterName)
        else { return nil }
        (self.gateway, self.cluster, self.front, self.facts, self.now) = (gateway, cluster, front, facts, now)
    }

    /// The instances that can stay where they are.
    var settled: [GatewayInstanceStatus] { gateway.stayingInstances.filter { reasonToLeave($0) == nil } }

    package var needsInstance: Bool { settled.count < gateway.spec.replicas }

    /// The places of all missing instances for which a host fits.
    package var sites: [Site] {
        var sites: [Site] = []
        for _ in settled.count..<max(settled.count, gateway.spec.replicas) {
            let taken = settled.map(\.host) + sites.map(\.host)
            let fitting = facts.hosts.filter { objection(to: $0, besides: taken) == nil }
            // Clients may still know the address of a removed instance.
            let known: [HostView] = fitting.filter { formerPort(on: $0, besides: sites) != nil }
            if known.isEmpty, facts.hosts.contains(where: isAwaited) { break }
            guard let host = (known.isEmpty ? fitting : known).min(by: { order($0, taken) < order($1, taken) }) else {
                break
            }
            // A host that starts together with the controller must not lose its instance to a neighbour.
            if taken.contains(host.name), facts.hosts.contains(where: \.isExpected) { break }
            let port =
                gateway.spec.port ?? (host.pod == nil ? formerPort(on: host, besides: sites) : PodNames.clientPort)
            sites.append(Site(host: host.name, address: address(on: host), port: port))
        }
        return sites
    }

    /// Why each host gets no further instance.
    var refusal: String {
        let reasons = facts.hosts.filter { $0.pool == pool }.map { host in
            "\(host.name) \(objection(to: host, besides: settled.map(\.host)) ?? "may get one when all have answered")"
        }
        guard pool.isEmpty else {
            return (["an instance waits for a Pod of pool \(pool)"] + reasons).joined(separator: "; ")
        }
        return "no machine can run another instance: \(reasons.joined(separator: "; "))"
    }

    /// The instance that leaves first when there are too many.
    func surplus(of instances: [GatewayInstanceStatus]) -> GatewayInstanceStatus? {
        func rank(_ instance: GatewayInstanceStatus) -> (Int, Int, Int) {
            let isIdle = instance.startTime == nil
            return (isIdle ? 1 : 0, instances.count { $0.host == instance.host }, instance.number)
        }
        return instances.max { rank($0) < rank($1) }
    }

    /// Why an instance must be replaced; nil if it can stay.
    func reasonToLeave(_ instance: GatewayInstanceStatus) -> String? {
        guard let host = facts.hosts.first(where: { $0.name == instance.host }) else {
            return "the controller no longer has machine \(instance.host)"
        }
        if let port = gateway.spec.port ?? (host.pod == nil ? nil : PodNames.clientPort), port != instance.port {
            return "spec.port has changed"
        }
        if let misfit = misfit(of: host, hasInstance: true) { return "machine \(host.name) \(misfit)" }
        if host.silentSince == nil, !HostName.isLoopback(instance.address), instance.address != address(on: host) {
            return "the address on machine \(host.name) has changed"
        }
        // Clients know the Service of Pods.
        let usual = host.pod.map { _ in ClusterPlacement().replaceAfter }
        guard let patience = gateway.spec.placement?.replaceAfter ?? usual else { return nil }
        if host.isDrained { return "machine \(host.name) is drained" }
        guard let since = host.silentSince, now - since >= patience else { return nil }
        return "machine \(host.name) has not answered for \(patience.goText)"
    }

    // MARK: Rules

    private var pool: String { gateway.spec.placement?.pool ?? "" }

    private func formerPort(on host: HostView, besides sites: [Site]) -> Int? {
        facts.formerPorts[host.name]?.first { port in
            port == gateway.spec.port ?? port && !sites.contains { $0.host == host.name && $0.port == port }
                && !gateway.status.instances.contains { $0.host == host.name && $0.port == port }
        }
    }

    /// Whether a host may still name a former port; one that stays silent must not keep the gateway from serving.
    private func isAwaited(_ host: HostView) -> Bool {
        facts.unanswered.contains(host.name) && (host.silentSince == nil || host.isExpected) && host.pod == nil
            && misfit(of: host) == nil && !host.isTemporary && !host.isDrained && !host.isCordoned
    }

    private var hasLoopbackMembers: Bool {
        cluster.gatewayMembers.contains { HostName.isLoopback(MemberStatus.host(of: $0.endpoint) ?? "") }
    }

    /// Whether the instances listen only on loopback, because other hosts would get access that the cluster denies.
    private var isConfined: Bool {
        guard !front.verifiesClients else { return false }
        let isWeaker = !front.hasTLS && cluster.offersTLS
        return hasLoopbackMembers || isWeaker && gateway.status.instances.allSatisfy { HostName.isLoopback($0.address) }
    }

    private func address(on host: HostView) -> String { isConfined && !host.isLoopback ? "127.0.0.1" : host.address }

    /// Why a host runs no instance, whether it has one or not.
    private func misfit(of host: HostView, hasInstance: Bool = false) -> String? {
        if host.pool != pool { return pool.isEmpty ? "is a Pod" : "is not in pool \(pool)" }
        let selector = gateway.spec.placement?.hostSelector ?? [:]
        if let label = selector.sorted(by: { $0.key < $1.key }).first(where: { host.labels[$0.key] != $0.value }) {
            return "does not have the label \(label.key)=\(label.value)"
        }
        // Members on loopback move only between hosts of one machine, where an instance still reaches them.
        guard hasLoopbackMembers, !(hasInstance && host.isLoopback) else { return nil }
        let isBeside =
            cluster.spec.provider == .local ? cluster.gatewayMembers.contains { $0.hostName == host.name } : host.isOwn
        return isBeside ? nil : "cannot reach the members, which listen on a loopback address"
    }

    /// Why a host gets no new instance; nil if it may.
    private func objection(to host: HostView, besides taken: [String]) -> String? {
        if let misfit = misfit(of: host) { return misfit }
        if host.isTemporary { return "is one of several controllers; let machines with `lodestone host` run gateways" }
        if host.isDrained { return "is drained" }
        if host.isCordoned { return "is cordoned" }
        if host.silentSince != nil { return host.silence }
        if host.pod != nil,
            taken.contains(host.name) || gateway.status.instances.contains(where: { $0.host == host.name })
        {
            return "already has an instance"
        }
        if let port = gateway.spec.port, taken.contains(host.name) { return "already has an instance at port \(port)" }
        if let objection = facts.objections[host.name] { return objection }
        // Clients list the addresses of all instances, so they must be able to reach each.
        if isConfined, !hasLoopbackMembers, !host.isOwn { return "would serve without TLS on the network" }
        guard host.isLoopback, !hasLoopbackMembers, !isConfined, !isPreferred(host) else { return nil }
        return "listens on a loopback address, which clients on other machines cannot reach"
    }

    /// Whether a host with a loopback address is the choice although others exist, or none exists.
    private func isPreferred(_ host: HostView) -> Bool {
        settled.contains { $0.host == host.name }
            || !facts.hosts.contains { $0.name != host.name && misfit(of: $0) == nil }
    }

    /// Orders hosts from the best: few instances, few in the zone, a former place, a member beside it, much room.
    private func order(_ host: HostView, _ taken: [String]) -> (Int, Int, Int, Int, Int, String) {
        let neighbours = facts.hosts.filter { $0.zone == host.zone }.map(\.name)
        return (
            taken.count { $0 == host.name }, taken.count(where: neighbours.contains),
            gateway.status.instances.contains { $0.host == host.name } ? 0 : 1,
            cluster.gatewayMembers.contains { $0.host == host.name } ? 0 : 1, -host.freeTenths, host.name
        )
    }
}
