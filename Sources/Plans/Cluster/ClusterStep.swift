package import Model

/// Decides one stage of a pass over a cluster: a pure function of the record, the facts and the earlier stages.
package enum ClusterStep {
    /// The next state of the record, and what is to be done.
    package typealias Result = Step<EtcdCluster, ClusterEffect>

    /// The step of the pass's present stage, at the time of the pass.
    package static func step(_ cluster: EtcdCluster, _ facts: ClusterFacts, in pass: inout ClusterPass) -> Result {
        var step = Result(cluster)
        let now = pass.now
        switch (pass.stage, facts) {
        case (_, .failure(let error)): fail(with: error, &step, &pass)
        case (.deletion, _): DeletionStep.begin(&step, at: now)
        case (_, .disposal(let hasJobs, let silentHosts)):
            pass.silentHosts = silentHosts
            DeletionStep.dispose(&step, hasJobs: hasJobs)
        case (.release, _): step.record.metadata.finalizers.removeAll { $0 == EtcdCluster.finalizer }
        case (.connections, _): step.effects = [.reviewConnections]
        case (.settings, _): step.record.adoptSettings()
        case (.reservation, _): HibernationStep.reserve(&step)
        case (.rest, _): HibernationStep.rest(&step, at: now)
        case (.run, _): run(facts, &step, pass)
        case (_, .inspections(let found)): pass.observed.inspections = OwnedInspections.keep(found, &step)
        case (.stop, _): HibernationStep.stop(&step, since: pass.formerPhase)
        case (_, .evidence(let evidence, let processes)): evidence.judge(with: processes, &step, &pass)
        case (.status, _):
            pass.observed.update(&step.record)
            let processes = pass.observed.processes
            step.record.replaceRejectedFlags(processes)
            step.record.noteLossOfCopy(where: { processes[$0]?.trouble?.isLossOfData ?? false }, at: now)
        case (_, .placement(let placement, let migrations)):
            note(placement, &step.record, at: now)
            let processes = pass.observed.processes.merging(pass.observed.learnerProcesses) { own, _ in own }
            ResourceStep.follow(processes, placement, migrations, &step, at: now)
        case (_, .operation), (_, .action), (_, .decision), (_, .budget), (_, .change): change(facts, &step, &pass)
        case (_, .autopilot(let facts)):
            var own = AutopilotStep.Result(cluster)
            AutopilotStep.take(&own, facts, declared: pass.declaredSizes)
            (step.record, step.events, step.next) = (own.record, own.events, own.next)
        case (_, .hibernation(let backup)): HibernationStep.follow(backup, &step, &pass)
        case (.report, _): ReportStep.report(&step, pass)
        default: break
        }
        return step
    }

    /// Decides what an error means; most of them end the pass, which is then retried after a growing delay.
    private static func fail(with error: any Error, _ step: inout Result, _ pass: inout ClusterPass) {
        switch pass.stage {
        case .adoption, .run:
            // The members that do run are still observed.
            guard let problem = error as? AccessProblem else { break }
            pass.observed.obstacle = .init(reason: problem.reason, message: problem.description)
            return pass.skip(through: .run)
        case .disposal where !(error is CancellationError): DeletionStep.show(error, &step, pass)
        default: if let record = pass.stageRecord { step.record = record }
        }
        step.failure = error
    }

    private static func run(_ facts: ClusterFacts, _ step: inout Result, _ pass: ClusterPass) {
        switch facts {
        case .run(.peers(let peers)): step.effects = [.members(.run(joining: peers))]
        case .run(.portsTaken(let ports, let members)):
            let old = ports.map { String($0) }.joined(separator: ", ")
            step.record.status.members = members
            step.warning(
                "PortsTaken",
                "another process listens on \(old); the cluster has not formed yet, so its members get other ports")
            step.next = .again(after: .zero, because: "the plan is stored before members start")
        default: step.effects = [.members(.leaveAlone)]
        }
    }

    /// Shows whether each member has a host of its own, and notes the ports that clients know.
    private static func note(_ placement: Placement, _ cluster: inout EtcdCluster, at now: Timestamp) {
        guard !cluster.status.clusterID.isEmpty else { return }
        for (index, member) in cluster.status.members.enumerated() {
            cluster.status.members[index].node = placement.host(of: member)?.podStatus?.node ?? ""
        }
        let limit = (cluster.spec.placement ?? ClusterPlacement()).replaceAfter
        guard let verdict = placement.verdict(on: cluster.plannedMembers, replaceAfter: limit) else {
            return cluster.status.conditions.removeAll { $0.type == .placed }
        }
        cluster.status.clientPorts = placement.clientPorts.all
        cluster.status.conditions.set(verdict, at: now, generation: cluster.metadata.generation)
    }

    /// The five stages of a change to the members; the first one that sets a time for the next step is the last.
    private static func change(_ facts: ClusterFacts, _ step: inout Result, _ pass: inout ClusterPass) {
        var change = ChangeStep(step.record, at: pass.now)
        switch facts {
        case .operation(let backups):
            if !change.prepare(backups) { pass.skip(through: .change) }
        case .action(let job, let time):
            change.follow(job, at: time)
            if change.wait != nil { pass.skip(through: .change) }
        case .decision(let facts):
            let plan = change.decide(facts, pass.observed)
            (pass.decision, pass.disruption, pass.request) = (plan.decision, plan, change.review(plan))
        case .budget(let answer):
            guard let plan = pass.disruption else { break }
            if let decision = change.take(answer, for: plan) {
                pass.decision = decision
            } else {
                pass.skip(through: .change)
            }
        case .change(let facts): change.carryOut(pass.decision, facts)
        default: break
        }
        pass.nextChange = change.wait
        step.include(change.step, as: ClusterEffect.change)
    }
}

extension EtcdCluster {
    /// Gives members of earlier versions of Lodestone the settings with which they run.
    mutating func adoptSettings() {
        for index in status.members.indices {
            let member = status.members[index]
            // Until the cluster has formed, its members follow the spec at once; also adopted ones whose version is
            // unknown because none of them ran. The destination of a migration is not inspected, but it has formed.
            let isUnproven =
                status.clusterID.isEmpty
                || status.revision == nil && member.version.isEmpty
                    && spec.restore?.migrationRef == nil
            if isUnproven, let version = spec.version {
                status.members[index].settings?.version = version
                let wanted = MemberSettings(of: spec)
                status.members[index].settings?.takeOptions(of: wanted)
            }
            guard !member.peerURL.isEmpty, member.settings == nil else { continue }
            var settings = MemberSettings(of: spec)
            if EtcdVersion(member.version) != nil { settings.version = member.version }
            status.members[index].settings = settings
            if member.host.isEmpty { status.members[index].host = HostName.own }
        }
        // An adopted learner.
        for (index, learner) in status.learners.enumerated() where learner.settings == nil {
            var settings = MemberSettings(of: spec).forLearner(usingTLS: learner.isMoved(toTLS: true))
            if EtcdVersion(learner.version) != nil { settings.version = learner.version }
            status.learners[index].settings = settings
        }
    }

    /// Replaces flags that etcd rejects with those of the spec, in members that have no former settings to return to.
    ///
    /// Members get such flags while their cluster forms. A rollout cannot correct them, because it needs all members.
    mutating func replaceRejectedFlags(_ processes: [String: ProcessView]) {
        // A member that has just got its former settings back must not get the rejected ones again.
        let isStopped = status.rollout.map { $0.generation == metadata.generation && !$0.stopReason.isEmpty } ?? false
        guard !processes.isEmpty, !spec.paused, !isStopped else { return }
        let members = status.members.filter { $0.formerSettings == nil }
        let rejected = members.filter { processes[$0.name]?.trouble == .settingsRefused }.map(\.settings?.args)
        let (wanted, tuning) = (spec.args, MemberSettings(of: spec).tuning)
        for member in members where rejected.contains(member.settings?.args) {
            // A member that runs with the flags keeps them until the rollout.
            guard let process = processes[member.name], process.trouble == .settingsRefused || process.isOutdated
            else { continue }
            update(member: member.name) { member in
                member.settings?.args = wanted
                member.settings?.tuning = tuning
            }
        }
    }

    /// The members with which a new one is started, by a member list; empty if no list is known.
    ///
    /// etcd rejects a new member that knows more or fewer members than there are, and others may have added or removed
    /// some. Their names do not matter to etcd, and a member that has never started has none, so they are named by their
    /// ID.
    package func peers(in list: [(id: UInt64?, peerURLs: [String])]) -> [MemberPeer] {
        let list = list.compactMap { entry in
            entry.id.map { (id: String($0, radix: 16), peerURLs: entry.peerURLs) }
        }
        guard !list.isEmpty else { return [] }
        // The list may be older than the member that joins.
        let present = plannedMembers.filter { member in
            member.mayRun
                && (member.isJoining || list.contains { $0.id == member.id || $0.peerURLs.contains(member.peerURL) })
        }
        let others = list.compactMap { entry -> MemberPeer? in
            guard let url = entry.peerURLs.first,
                !plannedMembers.contains(where: { $0.id == entry.id || entry.peerURLs.contains($0.peerURL) })
            else { return nil }
            return MemberPeer(name: entry.id, url: url)
        }
        return present.map { MemberPeer(name: $0.name, url: $0.peerURL) } + others
    }
}
