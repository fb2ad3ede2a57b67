package import Model

/// What a host has answered in one pass over its record.
package struct HostFacts: Sendable {
    /// The answer, or why there is none.
    package enum Answer: Sendable {
        /// What the host has, and how many milliseconds its clock is ahead of the controller's.
        case status(EtcdHostStatus, clockOffset: Int64?)
        case silence(String)
        /// The host was not asked, because its record is new or names another agent.
        case unconnected
    }

    package var answer: Answer
    package var isOwn: Bool
    /// Whether the controller has other hosts than its own.
    package var hasChoice: Bool
    /// All clusters; needed only if the host is drained or silent, or has a release that was removed.
    package var clusters: [EtcdCluster]
    package var reserved: ClusterResources = ClusterResources()
    package var releases: [EtcdReleaseSpec] = []
    /// What Kubernetes says, if the host is a Pod.
    package var pod: PodSighting?
    /// Whether this is the first call since a start of the controller, whose records may be an older copy.
    package var isFirstCall: Bool = false

    /// The versions that the host has fetched from an archive which was removed since.
    package var removedReleases: [String] {
        guard case .status(let status, _) = answer else { return [] }
        return status.fetchedReleases.filter { fetched in !releases.contains { $0.sha256 == fetched.value } }.keys
            .sorted()
    }

    package init(answer: Answer, isOwn: Bool = false, hasChoice: Bool = true, clusters: [EtcdCluster] = []) {
        (self.answer, self.isOwn, self.hasChoice, self.clusters) = (answer, isOwn, hasChoice, clusters)
    }
}

/// What follows from the answer of a host.
package enum HostEffect: Equatable, Sendable {
    /// Makes the host known to the controller and asks it; answers with new facts.
    case connect
    /// Forgets the hosts whose records were deleted, which get no pass of their own.
    case forgetRemovedHosts
    /// Shows the record to the passes over clusters; for a silent host, with the reason and its members.
    case publish(silence: String? = nil, missing: [String] = [])
    /// Wakes all Local clusters, or the one record of a Pod, because their members may belong elsewhere now.
    case wakeClusters
    /// Retires the members that were replaced while the host was away, if a search is due.
    case retireFormerMembers
    /// Deletes the programs of a release that was removed.
    case removeRelease(String)
}

/// Writes the answer of a host into its record.
package enum HostStep: TimedStage {
    package typealias Record = EtcdHost
    package typealias Facts = HostFacts
    package typealias Effect = HostEffect

    /// How often a host is asked.
    private static let interval: Duration = .seconds(10)
    /// A larger difference between two clocks is worth an event, in milliseconds.
    ///
    /// Leases and certificates depend on the time.
    private static let clockLimit: Int64 = 5000

    package static func step(_ record: EtcdHost, _ facts: HostFacts, now: Timestamp) -> Step<EtcdHost, HostEffect> {
        var step = Step<EtcdHost, HostEffect>(record)
        let (old, members) = (record.status, members(on: record.metadata.name, of: facts.clusters))
        let ready: Condition
        var pod = facts.pod?.status(after: old.pod, isEnding: false)
        switch facts.answer {
        case .unconnected:
            step.effects.append(.connect)
            step.isAskedAgain = true
            return step
        case .status(var status, let offset):
            status.observedTime = now.wholeSeconds
            // The clock of the controller's own host is the same one.
            status.clockOffset = facts.isOwn ? nil : offset
            status.certificateExpires = status.certificateExpires ?? old.certificateExpires
            status.conditions = old.conditions
            status.diskLoad = status.diskLoad?.following(old.diskLoad, at: now)
            status.fetchableVersions = facts.releases.versions(for: status.architecture)
            pod?.ending = status.pod?.ending ?? false
            step.record.status = status
            if !facts.isOwn { OutdatedAgents.mark(&step.record, at: now) }
            ready = readiness(isDrained: record.spec.drained, members)
            step.effects.append(.publish())
        case .silence(let error):
            let problem = pod.flatMap { $0.problem.isEmpty ? nil : $0.problem } ?? error
            // The members on a silent host may still serve, so their state is unknown.
            let count = members.count
            let what = count == 0 ? "" : "; the state of its \(count == 1 ? "member" : "\(count) members") is unknown"
            ready = Condition(.ready, .unknown, reason: "NoAnswer", message: problem + what)
            if old.answers {
                step.record.status.membersUnknown = facts.isFirstCall || old.members > count
            }
            step.effects.append(.publish(silence: problem, missing: members))
        }
        step.record.status.pod = pod
        step.record.status.reserved = facts.reserved.isEmpty ? nil : facts.reserved
        step.record.status.conditions.set(ready, at: now, generation: record.metadata.generation)
        step.record.status.observedGeneration = record.metadata.generation
        report(&step, since: old)
        let hasNewRelease = step.record.status.fetchableVersions.contains { !old.fetchableVersions.contains($0) }
        if hasNewRelease || facts.hasChoice && isNews(step.record.status, since: old) {
            step.effects.append(.wakeClusters)
        }
        // It can fail, and the next pass would have no news for the effects above.
        if facts.isOwn { step.effects.append(.forgetRemovedHosts) }
        step.effects.append(.retireFormerMembers)
        // After a restore of older records, a member may need a release without a record.
        step.effects += facts.removedReleases
            .filter { !ReleaseUse(clusters: facts.clusters).isNeeded($0, on: record.metadata.name) }
            .map(HostEffect.removeRelease)
        step.next = .again(after: pause(after: step.record.status, at: now), because: "the machine is asked again")
        return step
    }

    /// A Pod that ends has little time, and one that starts is awaited.
    private static func pause(after status: EtcdHostStatus, at now: Timestamp) -> Duration {
        guard let ready = status.conditions[.ready] else { return interval }
        if let pod = status.pod, pod.ending || !pod.problem.isEmpty || !status.answers {
            let isRecent = ready.lastTransitionTime.map { now - $0 < HostView.patience } ?? true
            if status.answers || isRecent || pod.problem.isEmpty && status.observedTime == nil {
                return .seconds(1)
            }
        }
        return ready.reason == EtcdHostStatus.drainingReason ? .seconds(2) : interval
    }

    private static func readiness(isDrained: Bool, _ members: [String]) -> Condition {
        let (reason, message) =
            if !isDrained {
                ("Answers", "the machine answers")
            } else if members.isEmpty {
                ("Drained", "the machine has no members")
            } else {
                (EtcdHostStatus.drainingReason, "members that still have to move: \(members.joined(separator: ", "))")
            }
        return Condition(.ready, isDrained && !members.isEmpty ? .false : .true, reason: reason, message: message)
    }

    /// The members that a drain moves from a host, as `orders-1 of default/orders`.
    private static func members(on name: String, of clusters: [EtcdCluster]) -> [String] {
        clusters.filter(Placement.heedsDrains).flatMap { cluster in
            let unfit = cluster.status.conditions[.placed].flatMap { $0.reason == "NoMachineFits" ? $0.message : nil }
            let waits = cluster.status.disruption.map { $0.state == .waiting && $0.cause == .placement } ?? false
            let obstacle = unfit ?? (waits ? "waits for the budget of disruption" : nil)
            return cluster.hostedMembers.filter { $0.hostName == name }.map { member in
                "\(member.name) of \(cluster.displayName)" + (obstacle.map { " (\($0))" } ?? "")
            }
        }
    }

    private static func isNews(_ status: EtcdHostStatus, since old: EtcdHostStatus) -> Bool {
        status.observedGeneration != old.observedGeneration
            || status.conditions[.ready]?.status != old.conditions[.ready]?.status
            || status.etcdVersions != old.etcdVersions || status.pod != old.pod
    }

    private static func report(_ step: inout Step<EtcdHost, HostEffect>, since before: EtcdHostStatus) {
        let (old, new) = (before.conditions[.ready], step.record.status.conditions[.ready])
        if let offset = step.record.status.clockOffset, abs(offset) > clockLimit,
            abs(before.clockOffset ?? 0) <= clockLimit
        {
            step.warning(
                "ClockDiffers",
                "the clock is \(abs(offset) / 1000)s \(offset > 0 ? "ahead of" : "behind") the controller's; synchronize "
                    + "both, for example with chrony")
        }
        // A Pod is silent until it has started for the first time.
        guard old == nil || before.answers != step.record.status.answers, let new,
            step.record.spec.pod == nil || before.observedTime != nil
        else {
            return
        }
        if !step.record.status.answers {
            step.warning("HostSilent", new.message)
        } else if old != nil {
            step.normal("HostAnswers", new.message)
        }
    }
}
