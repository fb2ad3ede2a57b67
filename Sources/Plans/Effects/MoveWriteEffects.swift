import Model

/// What writes of migrations, gateways and traffic policies do: the records that decide where clients go.
enum MoveWriteEffects {
    /// `MigrationWarnings` has the figures of what a step can lose.
    static func migration(_ new: EtcdMigration?, _ old: EtcdMigration?, _: EffectFacts, _ list: inout EffectList) {
        guard let new else {
            if let old { removal(of: old, &list) }
            return
        }
        let spec: EtcdMigrationSpec = new.spec
        let source: String = spec.sourceRef.name
        let destination: String = spec.destinationRef.name
        let isOver: Bool = old?.status.phase.isOver ?? false
        func begins(_ holds: (EtcdMigrationSpec) -> Bool) -> Bool { holds(spec) && old.map { holds($0.spec) } != true }
        func isApproved(_ spec: EtcdMigrationSpec) -> Bool {
            spec.cutover.mode == .automatic || spec.cutover.mode == .manual && spec.cutover.approved
        }
        if old == nil, spec.goal != .cancelled { list.add(.starts, "to copy \(source) to \(destination)") }
        let approval: String = old?.spec.cutover.mode ?? .manual == spec.cutover.mode ? "approved" : "mode"
        if !isOver, spec.goal == .migrated, begins(isApproved) {
            let loss: String =
                spec.cutover.source == .frozen ? "clients lose \(source), and must use" : "clients must use"
            list.add(
                .approves, "the cut-over: \(loss) \(destination) unless a gateway moves them",
                "spec.cutover.\(approval)", dangerous: true)
        } else if !isOver, old != nil, begins({ !isApproved($0) }) {
            list.add(.revokes, "the approval of the cut-over", "spec.cutover.\(approval)")
        }
        if begins({ $0.goal == .cancelled }) {
            list.add(.cancels, "the migration; clients stay with \(source)", "spec.goal")
        } else if begins({ $0.goal == .rolledBack }) {
            list.add(
                .reverts, "the move: clients must return from \(destination) to \(source)", "spec.goal", dangerous: true
            )
        } else if begins({ $0.goal == .failedOver }) {
            list.add(.starts, "the failover: \(destination) replaces \(source)", "spec.goal", dangerous: true)
        }
        if begins({ $0.cutover.source == .removed }) {
            list.add(
                .removes, "the moved keys from \(source) after the cut-over", "spec.cutover.source", dangerous: true)
        }
        let risks: [String] = spec.acceptedRisks.filter { old?.spec.acceptedRisks.contains($0) != true }.map(\.rawValue)
        list.add(.accepts, "the risk", named: risks, "", "spec.acceptedRisks")
        if let old, old.spec.paused != spec.paused {
            list.add(spec.paused ? .pauses : .resumes, "the migration", "spec.paused")
        }
    }

    private static func removal(of migration: EtcdMigration, _ list: inout EffectList) {
        let source: String = migration.spec.sourceRef.name
        if !migration.status.phase.isOver {
            list.add(.stops, "copying \(source) to \(migration.spec.destinationRef.name)", dangerous: true)
        } else if migration.status.wayBack?.isActive == true {
            list.add(.stops, "the way back to \(source)", dangerous: true)
        } else {
            list.add(.deletes, "the record of the migration; the clusters stay")
        }
    }

    static func gateway(_ new: EtcdGateway?, _ old: EtcdGateway?, _ facts: EffectFacts, _ list: inout EffectList) {
        guard let new else {
            let urls: [String] = old?.status.endpoints ?? []
            let loss: String = urls.isEmpty ? "" : ": clients lose \(EffectList.list(urls))"
            return list.add(.deletes, "the gateway\(loss)", dangerous: !urls.isEmpty)
        }
        let wanted: String = new.spec.clusterRef.name
        guard let old else {
            return list.add(.starts, "\(new.spec.replicas.counted("instance")) in front of \(wanted)")
        }
        // A cluster that the gateway has left counts only with a new route.
        if let route = old.route, route.cluster != wanted,
            new.clusterName == wanted || !route.formerClusters.contains(wanted)
        {
            list.add(
                .moves, "the clients of \(route.cluster) to \(wanted): their watches end, and no data is copied",
                "spec.clusterRef", dangerous: true)
        }
        let added: Int = new.spec.replicas - old.spec.replicas
        if added != 0 {
            let isKnownToClients: Bool = added < 0 && new.spec.advertisedURLs.isEmpty
            let object: String = abs(added).counted("instance") + (isKnownToClients ? ": clients lose an address" : "")
            list.add(added > 0 ? .adds : .removes, object, "spec.replicas", dangerous: isKnownToClients)
        }
        let leaving: Int = settled(old, facts) - settled(new, facts)
        if leaving > 0 {
            let field: String = new.spec.port == old.spec.port ? "spec.placement" : "spec.port"
            list.add(
                .gets, "another address for \(leaving.counted("instance")); clients need it", field, dangerous: true)
        }
        list.compare(
            old.spec.advertisedURLs, new.spec.advertisedURLs, "the addresses that clients get", "spec.advertisedURLs",
            dangerous: true)
        list.compare(old.spec.tls, new.spec.tls, "the certificates for clients", "spec.tls", dangerous: true)
        if new.spec.resources != old.spec.resources, new.spec.placement?.pool.isEmpty == false {
            list.add(.replaces, "the Pods, one after the other", "spec.resources")
        }
        list.protection(
            was: old.spec.deletionProtection != false, is: new.spec.deletionProtection != false,
            "the protection from deletion", "spec.deletionProtection")
    }

    /// The number of instances that can keep their place.
    private static func settled(_ gateway: EtcdGateway, _ facts: EffectFacts) -> Int {
        var own: GatewayFacts = GatewayFacts()
        own.hosts = facts.machines()
        own.front = GatewayFront(hasTLS: false, verifiesClients: false)
        let cluster: EtcdCluster? = facts.clusters.first { $0.metadata.name == gateway.clusterName }
        own.clusters[gateway.clusterName] = cluster ?? EtcdCluster()
        return GatewayPlacer(gateway, own, now: facts.now)?.settled.count ?? 0
    }

    static func trafficPolicy(
        _ new: EtcdTrafficPolicy?, _ old: EtcdTrafficPolicy?, _: EffectFacts, _ list: inout EffectList
    ) {
        guard new?.spec != old?.spec, let spec = (new ?? old)?.spec else { return }
        let requests: String = "requests through gateway \(spec.gatewayRef.name)"
        let wasEnforced: Bool = old.map { $0.spec.mode != .observe } ?? false
        if new != nil, spec.mode != .observe {
            let field: String = wasEnforced ? "spec.rules" : "spec.mode"
            list.add(.limits, requests + (wasEnforced ? " in another way" : ""), field, dangerous: true)
        } else if wasEnforced {
            list.add(.stops, "limiting \(requests)", "spec.mode")
        } else if new == nil || old == nil {
            list.add(new == nil ? .stops : .starts, "counting \(requests); none is limited")
        }
    }
}
