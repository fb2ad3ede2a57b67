package import Model

/// The result of a call to the host of an instance.
package enum GatewayResult: Sendable {
    case report(GatewayReport)
    /// The instance has ended, and its files are removed.
    case removed
    /// The host has answered with this problem.
    case failed(String)
    /// The host gave no answer, for this reason; the instance may still serve.
    case silent(String)
    /// The controller no longer has the host.
    case hostGone
}

/// Writes what the instances of a gateway have answered into its status.
package enum GatewayStatusStep {
    /// How often the instances are asked.
    package static let interval: Duration = .seconds(3)

    /// Ends a pass; `results` are those of `GatewayStep.calls`, by the number of the instance.
    ///
    /// `sites` are the places that `GatewayPlacer` has chosen for new instances.
    package static func step(
        _ gateway: EtcdGateway, _ facts: GatewayFacts, results: [Int: GatewayResult],
        sites: [GatewayPlacer.Site] = [], now: Timestamp
    ) -> GatewayStep.Result {
        var step = GatewayStep.Result(gateway)
        let calls = GatewayStep.calls(to: gateway, facts)
        var instances: [GatewayInstanceStatus] = []
        for old in gateway.status.instances {
            switch (results[old.number], calls[old.number]) {
            case (.removed, _): step.normal("InstanceRemoved", "\(old.name) no longer serves at \(old.endpoint)")
            case (.hostGone, .remove):
                step.warning(
                    "InstanceGivenUp", "\(old.name) may still run, but the controller no longer has machine \(old.host)"
                )
            case (let result, let call):
                let new = observed(old, result, front: call == .run ? facts.front : nil, route: gateway.status.route)
                report(new, since: old, &step)
                instances.append(new)
            }
        }
        step.record.status.instances = instances
        let placed = GatewayStep.place(step.record, facts, sites: sites, now: now)
        (step.record, step.next) = (placed.record, placed.next)
        step.events += placed.events
        step.record.status.endpoints = step.record.clientURLs
        step.record.status.readyInstances = step.record.stayingInstances.count { $0.phase == .serving }
        step.record.status.observedTime = now.wholeSeconds
        step.record.status.lastClientTime = lastClientTime(after: gateway.status.lastClientTime, results, now: now)
        step.record.status.certificateExpires =
            facts.front == nil ? gateway.status.certificateExpires : facts.certificateExpires
        catchUp(with: results, facts, &step)
        judge(&step, facts, since: gateway.status, now: now)
        if gateway.metadata.deletionTimestamp != nil, instances.isEmpty {
            step.record.metadata.finalizers.removeAll { $0 == EtcdGateway.finalizer }
            step.next = .settled
            if let former = gateway.route?.formerClusters, !former.isEmpty {
                step.warning(
                    "ClientsReturn",
                    "the client Secrets of \(former.joined(separator: ", ")) no longer lead to \(gateway.clusterName), "
                        + "but to the former data; give the clients the Secret of \(gateway.clusterName)")
            }
        } else if step.next != nil || step.record.status.endpoints != gateway.status.endpoints {
            step.next = .again(after: .zero, because: "the instances have changed")
        } else {
            let isWaiting = instances.contains { $0.phase == .noLeader && $0.startTime.isRecent(now) }
            step.next = .again(
                after: isWaiting ? .milliseconds(300) : interval, because: "the instances are asked again")
        }
        return step
    }

    /// When a client was last connected; nil if that is more than a day ago.
    private static func lastClientTime(
        after known: Timestamp?, _ results: [Int: GatewayResult], now: Timestamp
    ) -> Timestamp? {
        var times: [Timestamp?] = [known]
        for case .report(let report) in results.values {
            times.append(report.connections > 0 ? now : report.sinceLastClient.map { now - $0 })
        }
        return times.compactMap(\.self).filter { now - $0 < .seconds(86400) }.max()?.wholeSeconds
    }

    private static func observed(
        _ old: GatewayInstanceStatus, _ result: GatewayResult?, front: GatewayFront?, route: GatewayRoute?
    ) -> GatewayInstanceStatus {
        var new = old
        (new.connections, new.watches) = (nil, nil)
        switch result {
        case nil, .removed: break
        case .failed(let problem): (new.phase, new.message) = (.failed, problem)
        case .silent(let reason):
            (new.phase, new.message) = (.unknown, "machine \(old.host) does not answer: \(reason)")
        case .hostGone: (new.phase, new.message) = (.unknown, "the controller no longer has machine \(old.host)")
        case .report(let report):
            (new.version, new.startTime) = (report.version, (report.startTime ?? old.startTime)?.wholeSeconds)
            (new.pid, new.connections, new.watches) = (report.pid, report.connections, report.watches)
            if let front, report.refusal.isEmpty { new.endpoint = old.url(hasTLS: front.hasTLS) }
            let problems = report.problems.sorted { $0.key < $1.key }.map { "member \($0.key): \($0.value)" }
            if !report.refusal.isEmpty {
                (new.phase, new.message) = (.failed, "it has rejected its configuration: \(report.refusal)")
            } else if let route, report.epoch != route.epoch {
                (new.phase, new.message) = (.failed, "it uses cluster \(report.cluster) as of another switch")
            } else if !report.reachesLeader {
                (new.phase, new.message) = (.noLeader, (["it reaches no leader"] + problems).joined(separator: "; "))
            } else {
                (new.phase, new.message) = (.serving, problems.joined(separator: "; "))
            }
        }
        return new
    }

    private static func report(
        _ new: GatewayInstanceStatus, since old: GatewayInstanceStatus, _ step: inout GatewayStep.Result
    ) {
        if old.startTime == nil, new.startTime != nil {
            step.normal("InstanceStarted", "\(new.name) listens at \(new.endpoint)")
        } else if hasNewProcess(new, since: old) {
            step.normal("InstanceRestarted", "\(new.name) has a new process, of version \(new.version)")
        }
        if old.startTime != nil, old.endpoint != new.endpoint {
            step.warning("EndpointChanged", "clients of \(new.name) must now use \(new.endpoint)")
        }
        if new.phase == .failed, old.phase != .failed { step.warning("InstanceFailed", "\(new.name): \(new.message)") }
    }

    /// Neither sign is enough alone: two processes can start in one second, and a new container repeats process IDs.
    private static func hasNewProcess(_ new: GatewayInstanceStatus, since old: GatewayInstanceStatus) -> Bool {
        if let former = old.pid, let pid = new.pid, former != pid { return true }
        return old.startTime != new.startTime
    }

    /// Takes the route of instances that know a later switch than the record, as after a restore of the record store.
    private static func catchUp(
        with results: [Int: GatewayResult], _ facts: GatewayFacts, _ step: inout GatewayStep.Result
    ) {
        let reports = results.values.compactMap { result -> GatewayReport? in
            if case .report(let report) = result { report } else { nil }
        }
        guard let route = step.record.status.route, let newest = reports.max(by: { $0.epoch < $1.epoch }),
            newest.epoch > route.epoch, !newest.cluster.isEmpty
        else { return }
        var next = route.next(to: newest.cluster, continuesHistory: false, cause: .lostSwitch)
        next.epoch = newest.epoch
        step.record.status.route = next
        step.warning("Switched", "the instances serve \(newest.cluster), which the record did not show")
    }

    private static func judge(
        _ step: inout GatewayStep.Result, _ facts: GatewayFacts, since old: EtcdGatewayStatus, now: Timestamp
    ) {
        let verdict = GatewayVerdict(gateway: step.record, facts: facts, now: now)
        let (generation, ready) = (step.record.metadata.generation, verdict.ready)
        for condition in [ready, verdict.available] + [verdict.placed].compactMap(\.self) {
            step.record.status.conditions.set(condition, at: now, generation: generation)
        }
        if ready.status == .true { step.record.status.observedGeneration = generation }
        step.record.status.findings = (verdict.findings + facts.trafficFindings).continuing(old.findings, at: now)
        guard old.conditions[.ready]?.reason != ready.reason else { return }
        if verdict.findings.contains(where: { $0.severity > .info }), ready.status != .true {
            step.warning(ready.reason, ready.message)
        } else {
            step.normal(ready.reason, ready.message)
        }
    }
}

extension Timestamp? {
    /// Whether an instance that started then may still be connecting to the members.
    func isRecent(_ now: Timestamp) -> Bool { map { now - $0 < .seconds(10) } ?? false }
}
