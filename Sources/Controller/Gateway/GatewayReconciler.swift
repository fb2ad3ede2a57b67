import ControllerRuntime
import Crypto
import Members
import Model
import Plans
import Store

/// Keeps the instances of each gateway running with the configuration that its record and its cluster ask for.
struct GatewayReconciler: StageReconciler {
    typealias Decider = GatewayStep
    typealias Object = EtcdGateway

    let reader: GatewayReader
    let board: GatewayBoard
    let configurator: GatewayConfigurator
    let instances: GatewayInstances
    let traffic: TrafficBoard
    let events: EventRecorder
    let policies: TrafficPolicyKeeper

    /// Takes a pass, but gives it up for a switch: clients wait for that, and a silent instance prolongs a pass.
    func reconcile(_ gateway: inout EtcdGateway) async throws -> Outcome {
        let stored = gateway
        let result = try await withThrowingTaskGroup(of: (EtcdGateway, Result<Outcome, any Error>)?.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                var gateway = stored
                do {
                    let outcome = try await runStage(&gateway)
                    return (gateway, .success(outcome))
                } catch {
                    return (gateway, .failure(error))
                }
            }
            group.addTask {
                try await reader.awaitSwitch(of: stored)
                return nil
            }
            return try await group.next() ?? nil
        }
        guard let result else { return .again(after: .zero, because: "the gateway is switched") }
        gateway = result.0
        return try result.1.get()
    }

    func facts(of gateway: EtcdGateway, in now: Timestamp) async throws -> GatewayFacts {
        try await reader.facts(of: gateway, at: now)
    }

    func perform(_ effect: GatewayEffect, for gateway: EtcdGateway, noting facts: inout GatewayFacts) async throws {
        switch effect {
        case .follow(let clusters): board.note(RecordID(of: gateway), serves: clusters)
        case .configure(let cluster): try await configure(gateway, for: cluster, &facts)
        case .call(let calls):
            var shared: GatewayConfiguration? = facts.configuration
            let round: TrafficPolicyRound = try await policies.begin(gateway, at: .now)
            if shared?.cluster.quota == nil { shared?.cluster.quota = round.quota }
            facts.results = await call(calls, of: gateway, shared, round.limits)
            // Cancelled calls look like silent hosts.
            try Task.checkCancellation()
            policies.end(round, of: gateway, results: facts.results)
        case .releaseAbandonedHolds:
            try await AbandonedHolds(store: reader.store, instances: instances).release(in: facts.results, of: gateway)
        case .judgeTraffic:
            facts.trafficFindings = await traffic.findings(of: gateway, after: facts.results)
            try Task.checkCancellation()
        case .askForRoom:
            facts.objections = try await reader.objections(to: gateway, on: facts.hosts)
            facts.formerPorts = await instances.formerPorts(of: gateway, on: facts.hosts.map(\.name))
            facts.unanswered = Set(facts.hosts.map(\.name)).subtracting(facts.formerPorts.keys)
        case .allocatePorts(let sites):
            try await allocatePorts(at: sites, &facts)
            try Task.checkCancellation()
        }
    }

    /// Whether only times and counts changed.
    func isRoutine(_ gateway: EtcdGateway, since base: EtcdGateway) -> Bool {
        let old = base.status
        var quiet = gateway.status
        guard old.instances.count == quiet.instances.count, old.findings.count == quiet.findings.count else {
            return false
        }
        Routine.keep(old.observedTime, in: &quiet.observedTime)
        Routine.keep(old.lastClientTime, in: &quiet.lastClientTime)
        for (index, instance) in old.instances.enumerated() {
            Routine.keep(instance.connections, in: &quiet.instances[index].connections)
            Routine.keep(instance.watches, in: &quiet.instances[index].watches)
            Routine.keep(wordingOf: instance.message, in: &quiet.instances[index].message)
        }
        for (index, finding) in old.findings.enumerated() {
            Routine.keep(wordingOf: finding.message, in: &quiet.findings[index].message)
            Routine.keep(wordingOf: finding.remedy, in: &quiet.findings[index].remedy)
        }
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }

    private func configure(_ gateway: EtcdGateway, for name: String, _ facts: inout GatewayFacts) async throws {
        guard let cluster = facts.clusters[name] else { return }
        do {
            let material = try await configurator.material(of: gateway, for: cluster, at: .now)
            facts.configuration = material.configuration
            facts.front = material.front
            facts.problem = material.problem
            facts.certificateExpires = material.expires
            if material.isRenewed { events.normal(gateway, "Certificates", "clients get a new certificate") }
        } catch let problem as AccessProblem {
            facts.problem = problem
        } catch let error as CryptoError {
            facts.problem = AccessProblem(reason: "CertificateMissing", description: "\(error)")
        }
    }

    func configuration(
        of instance: GatewayInstanceStatus, of gateway: EtcdGateway, _ shared: GatewayConfiguration,
        _ limits: [Int: GatewayLimits]
    ) -> GatewayConfiguration {
        var configuration = shared
        configuration.limits = limits[instance.number] ?? GatewayLimits()
        configuration.instance = gateway.key(of: instance)
        configuration.analysis = gateway.spec.analysis
        (configuration.address, configuration.port) = (instance.address, instance.port)
        configuration.endpoints = gateway.endpoints(hasTLS: shared.tls != nil)
        return configuration
    }

    /// Makes the calls to all hosts at once; the results are by the number of the instance.
    private func call(
        _ calls: [Int: GatewayCall], of gateway: EtcdGateway, _ shared: GatewayConfiguration?,
        _ limits: [Int: GatewayLimits]
    ) async -> [Int: GatewayResult] {
        await withTaskGroup(of: (Int, GatewayResult).self) { group in
            for instance in gateway.status.instances {
                guard let call = calls[instance.number] else { continue }
                let own = shared.map { configuration(of: instance, of: gateway, $0, limits) }
                group.addTask {
                    let result =
                        switch (call, own) {
                        case (.remove, _): await instances.remove(instance, of: gateway)
                        case (.run, let own?): await instances.run(instance, with: own)
                        default: await instances.ask(instance, of: gateway, GatewayOrder())
                        }
                    let (switches, key) = (board.switches, gateway.key(of: instance))
                    if case .report(let report) = result { switches.note(report.epoch, of: key) }
                    if call == .remove { switches.note(nil, of: key) }
                    return (instance.number, result)
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func allocatePorts(at sites: [GatewayPlacer.Site], _ facts: inout GatewayFacts) async throws {
        var sites: [GatewayPlacer.Site] = sites
        for index in sites.indices where sites[index].port == nil {
            do {
                sites[index].port = try await instances.allocatePort(on: sites[index].host)
            } catch  where !(error is CancellationError) {
                facts.objections[sites[index].host] = "gives no port (\("\(error)".withoutFullStop))"
            }
        }
        facts.sites = sites
    }
}
