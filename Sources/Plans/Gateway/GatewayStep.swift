package import Model

/// What a pass asks a host to do with one instance of a gateway.
package enum GatewayCall: Equatable, Sendable {
    /// Starts the instance if it does not run, and gives it the configuration.
    case run
    /// Asks for its report; it serves on with the configuration that it has.
    case ask
    /// Ends the instance, and removes its files.
    case remove
}

/// Decides which cluster a gateway serves, and with which instances.
///
/// A pass takes ``route(_:_:now:)``, makes the ``calls(to:_:)`` and ends with `GatewayStatusStep`, which also places
/// new instances. A route and an instance are stored before any host hears of them.
package enum GatewayStep: TimedStage {
    package typealias Record = EtcdGateway
    package typealias Facts = GatewayFacts
    package typealias Effect = GatewayEffect
    package typealias Result = Step<EtcdGateway, Never>

    package static func step(
        _ gateway: EtcdGateway, _ facts: GatewayFacts, now: Timestamp
    ) -> Step<EtcdGateway, GatewayEffect> {
        guard !facts.done.isEmpty else {
            var step: Step<EtcdGateway, GatewayEffect> = Step(adopting: route(gateway, facts, now: now))
            step.effects = [.follow(clusters: gateway.followedClusters)]
            step.isAskedAgain = true
            return step
        }
        do throws(Awaited<GatewayEffect>) {
            try askHosts(about: gateway, facts, now: now)
        } catch {
            return error.step(gateway)
        }
        return Step(
            adopting: GatewayStatusStep.step(gateway, facts, results: facts.results, sites: facts.sites ?? [], now: now)
        )
    }

    private static func askHosts(
        about gateway: EtcdGateway, _ facts: GatewayFacts, now: Timestamp
    ) throws(Awaited<GatewayEffect>) {
        if let cluster = servedCluster(of: gateway, facts) {
            try facts.after(.configure(cluster: cluster.metadata.name))
        }
        // A switch reaches the instances before any host is asked for room.
        try facts.after(.call(calls(to: gateway, facts)), .releaseAbandonedHolds, .judgeTraffic)
        guard facts.sites == nil, let placer = GatewayPlacer(gateway, facts, now: now), placer.needsInstance else {
            return
        }
        try facts.after(.askForRoom)
        throw Awaited(effect: .allocatePorts(placer.sites))
    }

    /// Decides which cluster gets the requests.
    package static func route(_ gateway: EtcdGateway, _ facts: GatewayFacts, now: Timestamp) -> Result {
        var step = Result(gateway)
        guard gateway.metadata.deletionTimestamp == nil else { return step }
        if !gateway.metadata.finalizers.contains(EtcdGateway.finalizer) {
            step.record.metadata.finalizers.append(EtcdGateway.finalizer)
            step.next = .again(after: .zero, because: "the finalizer is stored first")
        }
        var route = gateway.route
        route?.gatewayUID = ""
        // The annotation of a switch is stored already, so its route is used in this pass.
        if let own = ownRoute(after: route, of: gateway, facts) {
            route = own
            step.next = .again(after: .zero, because: "the route is stored before the instances get it")
        }
        guard var route else { return step }
        if route.history.isEmpty, facts.obstacle(to: route.cluster, isNew: false) == nil {
            route.history = facts.clusters[route.cluster]?.dataIdentity ?? ""
        }
        if let old = gateway.status.route, old.epoch != route.epoch {
            let clients = route.continuesHistory ? "watches continue" : "clients must read again"
            let secrets: String =
                old.cluster == route.cluster ? "" : "; client Secrets of \(old.cluster) that name the gateway keep it"
            step.normal("Switched", "the gateway serves \(route.cluster) after \(route.cause); \(clients)\(secrets)")
        }
        route.time = route.time ?? now.wholeSeconds
        step.record.status.route = route
        if let cluster = servedCluster(of: step.record, facts) {
            step.record.noteServing(cluster, since: route.time ?? now)
        }
        return step
    }

    /// The cluster from which the instances are configured; nil while they keep the configuration that they have.
    package static func servedCluster(of gateway: EtcdGateway, _ facts: GatewayFacts) -> EtcdCluster? {
        guard gateway.metadata.deletionTimestamp == nil, let route = gateway.status.route,
            let cluster = facts.clusters[route.cluster], cluster.takesClients, cluster.dataIdentity == route.history
        else { return nil }
        return cluster
    }

    /// The route that no migration has asked for: the first, that of a changed spec, or that to restored data.
    private static func ownRoute(
        after route: GatewayRoute?, of gateway: EtcdGateway, _ facts: GatewayFacts
    ) -> GatewayRoute? {
        let wanted = gateway.spec.clusterRef.name
        guard let route else {
            guard facts.obstacle(to: wanted, isNew: true) == nil else { return nil }
            var first = GatewayRoute()
            first.cluster = wanted
            return first
        }
        guard !facts.isMovingClients(of: route.cluster) else { return nil }
        if wanted != route.cluster, !route.formerClusters.contains(wanted), !facts.isMovingClients(of: wanted),
            facts.obstacle(to: wanted, isNew: true) == nil
        {
            return route.next(to: wanted, continuesHistory: false, cause: .user)
        }
        guard facts.obstacle(to: route.cluster, isNew: false) == nil, !route.history.isEmpty,
            route.history != facts.clusters[route.cluster]?.dataIdentity
        else { return nil }
        return route.next(to: route.cluster, continuesHistory: false, cause: .restore)
    }

    /// Adds instances at the sites of `GatewayPlacer` whose ports are known, and marks those that are no longer needed.
    static func place(
        _ gateway: EtcdGateway, _ facts: GatewayFacts, sites: [GatewayPlacer.Site], now: Timestamp
    ) -> Result {
        var step = Result(gateway)
        guard let placer = GatewayPlacer(gateway, facts, now: now) else { return step }
        var instances = gateway.status.instances
        for site in sites {
            guard let port = site.port else { continue }
            var instance = GatewayInstanceStatus()
            instance.number = (0...).first { number in !instances.contains { $0.number == number } } ?? 0
            instance.name = "\(gateway.metadata.name)-\(instance.number)"
            (instance.host, instance.address, instance.port) = (site.host, site.address, port)
            instance.endpoint = instance.url(hasTLS: facts.front?.hasTLS ?? false)
            instances.append(instance)
            step.normal("InstancePlaced", "\(instance.name) gets \(instance.endpoint) on machine \(site.host)")
        }
        while case let staying = instances.filter(\.leaving.isEmpty), staying.count > gateway.spec.replicas {
            let misplaced = staying.last { placer.reasonToLeave($0) != nil }
            guard let leaving = misplaced ?? placer.surplus(of: staying),
                let index = instances.firstIndex(where: { $0.number == leaving.number })
            else { break }
            instances[index].leaving = placer.reasonToLeave(leaving) ?? "spec.replicas is \(gateway.spec.replicas)"
            step.normal("InstanceLeaves", "\(leaving.name) is removed, because \(instances[index].leaving)")
        }
        guard instances != gateway.status.instances else { return step }
        step.record.status.instances = instances.sorted { $0.number < $1.number }
        step.next = .again(after: .zero, because: "instances are stored before they are started or removed")
        return step
    }

    /// What the hosts do with each instance, by its number; a new instance that must wait is missing.
    package static func calls(to gateway: EtcdGateway, _ facts: GatewayFacts) -> [Int: GatewayCall] {
        let isMoving = facts.isMovingClients(of: gateway.clusterName)
        let staying = gateway.stayingInstances
        // Clients have had the endpoints without the leaving instances since an earlier pass.
        let haveStarted = staying.allSatisfy { $0.startTime != nil }
        var calls: [Int: GatewayCall] = [:]
        for instance in gateway.status.instances {
            let isNew = instance.startTime == nil
            let isReplaced = haveStarted && (instance.phase != .serving || staying.contains { $0.phase == .serving })
            if gateway.metadata.deletionTimestamp != nil || !instance.leaving.isEmpty && (isReplaced || isNew) {
                calls[instance.number] = .remove
            } else if isNew, isMoving || facts.front == nil {
                // A migration holds only the instances that it has seen; a new one would write past the hold.
                continue
            } else {
                calls[instance.number] = facts.front == nil ? .ask : .run
            }
        }
        return calls
    }
}

extension GatewayInstanceStatus {
    package func url(hasTLS: Bool) -> String {
        "\(hasTLS ? "https" : "http")://\(address.contains(":") ? "[\(address)]" : address):\(port)"
    }
}
