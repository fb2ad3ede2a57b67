package import Inspectors
package import Model

/// Writes the observed state of a cluster into its status: a pure function of evidence and time.
package struct ClusterStatusBuilder {
    /// The health observation; nil if the members were not probed.
    package var health: HealthObservation?
    /// Whether the last observation is so old that the members' state is unknown.
    package var isEvidenceTooOld = false
    /// The judgement of the health observation.
    package var judgement: Judgement?
    /// The state of the members' processes, by name; empty if Lodestone does not run them.
    package var processes: [String: ProcessView] = [:]
    /// The same for the members of `spec.learners`.
    package var learnerProcesses: [String: ProcessView] = [:]
    package var inspections: [EtcdInspection] = []
    /// What a person must change before the controller can continue, if anything.
    package var obstacle: Obstacle?
    package var now: Timestamp

    /// An obstacle, in the form of a condition.
    package struct Obstacle: Equatable {
        var reason: String
        var message: String

        package init(reason: String, message: String) { (self.reason, self.message) = (reason, message) }
    }

    package init(now: Timestamp) { self.now = now }

    package mutating func update(_ cluster: inout EtcdCluster) {
        let generation = cluster.metadata.generation
        updateMembers(&cluster)
        updateLearners(&cluster)
        for (name, process) in processes.sorted(by: { $0.key < $1.key }) where !process.lastExit.isEmpty {
            // A member that is restarted within a second would otherwise leave no trace in the status.
            cluster.status.lastErrors.record(RecordedError(exitOf: name, process.lastExit, at: now))
        }
        if cluster.isStarting(at: now) { judgement = judgement?.whileStarting }
        updateInspections(&cluster.status)
        let quorum = voters(cluster) / 2 + 1
        let phase = self.phase(cluster)
        cluster.status.membersWithData = voters(cluster) > 1 ? minorityWithData(cluster) : nil
        // Ready can be False while all members serve, but findings and retries need the time at which an outage began.
        if cluster.status.phase == .running, phase != .running {
            cluster.status.conditions.removeAll { $0.type == .ready }
        }
        if cluster.status.isFollowing { cluster.showStandby(as: phase) } else { cluster.status.phase = phase }
        cluster.status.conditions.set(ready(cluster), at: now, generation: generation)
        cluster.status.conditions.set(available(cluster, quorum: quorum), at: now, generation: generation)
        cluster.status.conditions.set(consistent(cluster), at: now, generation: generation)
        if let late = judgement?.findings.first(where: { $0.code == .readsTimeOut }) {
            let slow: Condition = Condition(.slow, .true, reason: late.code.rawValue, message: late.message)
            cluster.status.conditions.set(slow, at: now, generation: generation)
        } else if let name = judgement?.findings.first(where: { $0.code == .slowProbe })?.members.first {
            let slow: Condition = Condition(.slow, .true, reason: "SlowProbe", message: "\(name) is slow")
            cluster.status.conditions.set(slow, at: now, generation: generation)
        } else {
            cluster.status.conditions.removeAll { $0.type == .slow }
        }
        if cluster.spec.paused {
            cluster.status.conditions.set(paused(cluster), at: now, generation: generation)
        } else {
            cluster.status.conditions.removeAll { $0.type == .paused }
        }
        // The members of a formed Local cluster follow the spec one after the other; the last step sets the generation.
        if obstacle == nil, health != nil, cluster.spec.provider == .imported || cluster.status.clusterID.isEmpty {
            cluster.status.observedGeneration = generation
        }
    }

    func updateMembers(_ cluster: inout EtcdCluster) {
        let counter: RepetitionCounter = RepetitionCounter(
            after: cluster, health: health, exited: Set(processes.filter { $0.value.newRestarts > 0 }.keys),
            crashed: Set(processes.filter(\.value.hasCrashed).keys), at: now)
        updateMembers(&cluster.status)
        counter.count(in: &cluster.status)
    }

    private func updateMembers(_ status: inout EtcdClusterStatus) {
        let planned = status.members
        guard let health else {
            for index in status.members.indices {
                apply(processes[status.members[index].name], to: &status.members[index])
                status.members[index].role = .unknown
            }
            (status.readyMembers, status.leader) = (0, "")
            return
        }
        var seen: [MemberStatus] = []
        for member in health.members {
            var entry =
                planned.first { $0.name == member.name } ?? planned.first { $0.endpoint == member.endpoint }
                ?? MemberStatus()
            if member.isPromotion(of: entry) { entry.joiningFor = nil }
            let endpoint = entry.endpoint
            entry.update(from: member)
            entry.lacksVote = member.lacksVote(in: status) ? true : nil
            if entry.lacksVote == true, entry.message.isEmpty {
                entry.message = "is listed as a voter, but has no vote"
            }
            // The observation may have the private address, which clients must not get.
            if status.restore != nil, !entry.peerURL.isEmpty { entry.endpoint = endpoint }
            if health.isForeign(member), let id = member.status.answer?.answer.clusterID {
                entry.phase = .unhealthy
                entry.role = .unknown
                entry.foreignClusterID = id.text
                entry.message = "belongs to cluster \(id.text)"
            }
            apply(processes[entry.name], to: &entry)
            seen.append(entry)
        }
        // Planned members that are not in the member list stay in the status.
        seen += planned.filter { old in !seen.contains { $0.name == old.name } && processes[old.name] != nil }.map {
            var entry = $0
            apply(processes[entry.name], to: &entry)
            guard health.removedMembers.contains(entry.name) else { return entry }
            entry.phase = .stopped
            entry.role = .unknown
            entry.message = "was removed from the cluster"
            return entry
        }
        for index in seen.indices {
            let hasAnswered: Bool = health.members.contains { $0.name == seen[index].name && $0.status.answer != nil }
            seen[index].figuresTime =
                hasAnswered || seen[index].revision == nil ? nil : seen[index].figuresTime ?? status.observedTime
        }
        status.members = seen.sorted { $0.name < $1.name }
        status.readyMembers = health.members.count { [status] in
            !$0.isLearner && $0.linearizableRead.answer != nil && !health.isForeign($0) && !$0.lacksVote(in: status)
        }
        status.leader = status.members.first { $0.role == .leader }?.name ?? ""
        let samples = health.members.filter { !health.isForeign($0) }.compactMap { $0.status.answer?.answer }
        status.revision = samples.map(\.revision).max() ?? status.revision
        status.version = samples.compactMap { EtcdVersion($0.version) }.min()?.description ?? status.version
        // Silence ends no alarm.
        if !samples.isEmpty { status.alarms = health.alarms }
        status.observedTime = health.takenAt.wholeSeconds
    }

    private func updateLearners(_ cluster: inout EtcdCluster) {
        // Without an observation, the judge finds no quorum, and so no lag.
        let seen = health ?? HealthObservation(takenAt: now, members: [])
        for (index, var entry) in cluster.status.learners.enumerated() {
            if let probes = seen.learners.first(where: { $0.name == entry.name }), entry.mayRun {
                entry.update(from: probes)
                if probes.isServing { entry.joiningFor = nil }
            } else if entry.phase == .running {
                (entry.phase, entry.message) = (.unreachable, "it was not observed")
            }
            apply(learnerProcesses[entry.name], to: &entry)
            (entry.role, entry.lag) = (.learner, LearnerJudge(seen, of: cluster).lag(of: entry))
            cluster.status.learners[index] = entry
        }
        guard let condition = LearnerJudge(seen, of: cluster).condition else {
            return cluster.status.conditions.removeAll { $0.type == .learnersReady }
        }
        cluster.status.conditions.set(condition, at: now, generation: cluster.metadata.generation)
    }

    /// Adds the state of the process to that of the probes: it can show why a member does not serve.
    private func apply(_ process: ProcessView?, to entry: inout MemberStatus) {
        guard let process else { return }
        guard !process.isUnknown else {
            // A member on a host that gives no answer may still serve.
            guard entry.phase != .running else { return }
            (entry.phase, entry.message) = (.unreachable, process.message)
            entry.otherMemberAnswers = nil
            entry.role = entry.role == .learner ? .learner : .unknown
            return
        }
        if entry.pid != process.pid { entry.servingTime = nil }
        // An observation from before the start is about the former process.
        if entry.phase == .running, let start = process.startTime, let seen = health?.takenAt, seen > start {
            entry.servingTime = entry.servingTime ?? seen.wholeSeconds
        }
        entry.pid = process.pid
        entry.startTime = process.startTime
        entry.restarts += process.newRestarts
        entry.unhealthyTime =
            entry.phase == .running || process.pid == nil ? nil : entry.unhealthyTime ?? now.wholeSeconds
        if entry.phase != .running, process.pid != nil, let rejection = process.rejection { entry.message = rejection }
        guard entry.phase != .running || process.pid == nil, let phase = process.phase else { return }
        entry.phase = phase
        entry.role = entry.role == .learner ? .learner : .unknown
        if !process.message.isEmpty { entry.message = process.message }
    }

    private func updateInspections(_ status: inout EtcdClusterStatus) {
        status.inspections = inspections.sorted { $0.metadata.name < $1.metadata.name }.map { stored in
            let inspection: EtcdInspection = current(stored)
            var summary = InspectionSummary()
            summary.name = inspection.metadata.name
            summary.type = inspection.spec.type
            summary.verdict = inspection.status.verdict
            summary.time = inspection.status.lastRunTime?.wholeSeconds
            summary.message = inspection.status.message
            return summary
        }
    }

    /// An inspection without a result that no longer counts; its own record may follow only later.
    private func current(_ stored: EtcdInspection) -> EtcdInspection {
        guard stored.spec.type != .health, stored.status.verdict != .unknown else { return stored }
        var inspection: EtcdInspection = stored
        SubjectChange(of: stored, seen: health?.subject)?.apply(to: &inspection, at: now)
        guard inspection.status.verdict.severity == nil else { return inspection }
        if health == nil {
            (inspection.status.verdict, inspection.status.message) = (.unknown, obstacle?.message ?? unseen)
        } else if stored.isStale(at: now) {
            (inspection.status.verdict, inspection.status.message) = (.unknown, "the last run is too old to count")
        }
        return inspection
    }

    private func phase(_ cluster: EtcdCluster) -> ClusterPhase {
        if cluster.metadata.deletionTimestamp != nil { return .deleting }
        let wasFormed = !cluster.status.clusterID.isEmpty
        switch judgement?.verdict {
        case .healthy: return .running
        case .degraded:
            // A slow probe or a nearly full quota only has a finding. An alarm or a foreign cluster makes the cluster
            // degraded.
            let isGrave =
                judgement?.findings.contains { $0.severity == .critical && $0.code != .quotaNearlyUsed } ?? false
            return cluster.status.readyMembers == voters(cluster) && !isGrave ? .running : .degraded
        case .quorumLost: return wasFormed ? .quorumLost : obstacle == nil ? .creating : .failed
        default:
            if let obstacle { return obstacle.reason == Placement.waiting && !wasFormed ? .pending : .failed }
            // Restored members that require an unknown user have started, although they do not show their cluster.
            let isRefused = health?.members.contains { $0.linearizableRead.failure?.failureClass == .refused } ?? false
            if isRefused, cluster.status.restore?.phase == .succeeded { return .unknown }
            if cluster.spec.provider == .local, !wasFormed || cluster.isStarting(at: now) {
                return cluster.status.members.isEmpty ? .pending : .creating
            }
            // A member that starts without a quorum answers nothing, and the others cannot return.
            if minorityWithData(cluster) != nil { return .quorumLost }
            // The controller sees the processes itself, so missing answers are not a network problem.
            return !processes.isEmpty && processes.values.allSatisfy { $0.pid == nil && !$0.isUnknown }
                ? .quorumLost : .unknown
        }
    }

    /// The number of voting members, without removed ones.
    private func voters(_ cluster: EtcdCluster) -> Int {
        let removed = health?.removedMembers ?? []
        return cluster.status.members.count { $0.isVoter && !removed.contains($0.name) }
    }

    private func ready(_ cluster: EtcdCluster) -> Condition {
        if let obstacle {
            let loss: String? = obstacle.reason == "MemberFailed" && voters(cluster) > 1 ? lossOfData(cluster) : nil
            return Condition(.ready, .false, reason: obstacle.reason, message: loss ?? obstacle.message)
        }
        let message = processTrouble(cluster) ?? judgement?.message ?? unseen
        switch cluster.status.shownPhase {
        case .standby:
            return Condition(.ready, .false, reason: "Restoring", message: cluster.status.restore?.message ?? "")
        case .running:
            // `ClusterReadiness` has the last word. The process of a member that has left does not matter.
            return Condition(.ready, .true, reason: "AllMembersServe", message: judgement?.message ?? message)
        case .pending where cluster.spec.paused, .creating where cluster.spec.paused:
            return Condition(
                .ready, .false, reason: "Paused", message: "members are not started while spec.paused is true")
        case .pending, .creating, .restoring:
            return Condition(
                .ready, .false, reason: "Creating", message: processTrouble(cluster) ?? Judgement.startingMessage)
        case .unknown: return Condition(.ready, .unknown, reason: unknownReason, message: message)
        case .degraded:
            return Condition(
                .ready, .false,
                reason: cluster.status.readyMembers < voters(cluster) ? "MembersMissing" : "FindingsOpen",
                message: message)
        case .quorumLost: return Condition(.ready, .false, reason: "QuorumLost", message: lossOfQuorum(cluster))
        case .hibernated:
            return Condition(
                .ready, .false, reason: "Hibernated", message: "the members are stopped because spec.hibernated is true"
            )
        case .retired:
            return Condition(.ready, .false, reason: "Retired", message: cluster.status.retirement?.summary ?? "")
        case .failed: return Condition(.ready, .false, reason: "Failed", message: message)
        case .deleting: return Condition(.ready, .false, reason: "Deleting", message: "the record is being deleted")
        }
    }

    /// The worst fact about a cluster without a quorum; the causes are in the messages of its members.
    private func lossOfQuorum(_ cluster: EtcdCluster) -> String {
        if let loss = lossOfData(cluster) { return loss }
        let isAnyRunning: Bool = processes.isEmpty || processes.values.contains { $0.pid != nil || $0.isUnknown }
        if isAnyRunning, let judgement { return judgement.message }
        guard processes.count == 1, let name = processes.keys.first else {
            return "no quorum: 0 of \(voters(cluster)) members run"
        }
        return "no quorum: \(name) does not run"
    }

    private func votersWithoutData(_ cluster: EtcdCluster) -> [MemberStatus] {
        cluster.status.members.filter { $0.isVoter && processes[$0.name]?.trouble?.isLossOfData ?? false }
    }

    /// How many voting members of a formed cluster still have their data; nil if they are a majority.
    private func minorityWithData(_ cluster: EtcdCluster) -> Int? {
        let lost: Int = votersWithoutData(cluster).count
        let left: Int = max(0, voters(cluster) - lost)
        return lost > 0 && left * 2 <= voters(cluster) && !cluster.status.clusterID.isEmpty ? left : nil
    }

    private func lossOfData(_ cluster: EtcdCluster) -> String? {
        guard let left = minorityWithData(cluster), let first = votersWithoutData(cluster).first else { return nil }
        let all: Int = voters(cluster)
        if all == 1 { return "no quorum: the data of \(first.name) is lost or damaged" }
        return "no quorum: \(left) of \(all) members \(left == 1 ? "has its" : "have their") data"
    }

    /// The condition of a paused cluster, with the members that are down.
    private func paused(_ cluster: EtcdCluster) -> Condition {
        let down = processes.filter { $0.value.pid == nil && !$0.value.isUnknown }.keys.sorted()
        let members = down.isEmpty ? "" : "; down and not restarted: \(down.joined(separator: ", "))"
        return Condition(
            .paused, .true, reason: down.isEmpty ? "SpecPaused" : "MembersStayDown",
            message: "the controller starts, stops, backs up and removes nothing because spec.paused is true\(members)")
    }

    private var unknownReason: String { isEvidenceTooOld ? "EvidenceOld" : "NotObserved" }

    private var unseen: String {
        isEvidenceTooOld
            ? "the members were last observed more than \(EtcdCluster.evidenceLimit.goText) ago; a new observation is "
                + "running"
            : "the members have not been probed yet"
    }

    /// Why a member's process does not run or is rejected, which is more precise than a failed connection to it.
    private func processTrouble(_ cluster: EtcdCluster) -> String? {
        guard judgement?.verdict != .healthy else { return nil }
        let troubles: [(name: String, cause: String)] = cluster.status.members.compactMap { member in
            guard let process = processes[member.name] else { return nil }
            if let rejection = process.rejection, member.phase != .running { return (member.name, rejection) }
            return process.pid == nil && !process.message.isEmpty ? (member.name, process.message) : nil
        }
        if troubles.count > 1, cluster.status.phase == .degraded {
            return "\(troubles.map(\.name).listed) do not serve"
        }
        return troubles.first.map { "\($0.name): \($0.cause)" }
    }

    private func available(_ cluster: EtcdCluster, quorum: Int) -> Condition {
        guard let judgement, judgement.verdict != .unknown || cluster.status.membersWithData != nil else {
            return Condition(
                .available, .unknown, reason: unknownReason, message: judgement?.message ?? unseen)
        }
        let serving = cluster.status.readyMembers
        let hidden: Int = cluster.status.members.count { $0.isVoter && $0.isHidden }
        let count: ServingCount = ServingCount(serving, of: voters(cluster), hidden: hidden, noun: "voting member")
        return serving > 0
            ? Condition(
                .available, .true, reason: "QuorumServes",
                message: "\(count); \(quorum) make a quorum")
            : Condition(.available, .false, reason: "QuorumLost", message: lossOfQuorum(cluster))
    }

    private func consistent(_ cluster: EtcdCluster) -> Condition {
        guard let summary = cluster.status.inspections.first(where: { $0.type == .consistency }) else {
            let message =
                cluster.spec.inspections.consistency.enabled
                ? "the members were not compared yet" : "no consistency inspection is enabled"
            return Condition(.consistent, .unknown, reason: "NotInspected", message: message)
        }
        let status: ConditionStatus =
            switch summary.verdict {
            case .consistent: .true
            case .diverged: .false
            default: .unknown
            }
        return Condition(.consistent, status, reason: summary.verdict.rawValue, message: summary.message)
    }
}
