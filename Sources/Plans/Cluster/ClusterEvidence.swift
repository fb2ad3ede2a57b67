import Inspectors
package import Model

/// What a pass knows about the members.
///
/// The members are observed at least once a minute. Ready never relies on evidence older than two minutes, nor on an
/// observation that began before the last change of a member.
package enum ClusterEvidence: Equatable {
    /// The members cannot be reached, for this reason.
    case none(AccessProblem)
    /// An observation is running, and the recorded one is recent enough until it ends.
    case running
    /// An observation is running, and the recorded one is too old to rely on.
    case tooOld
    case seen(HealthObservation)

    /// The evidence while an observation is running.
    ///
    /// A controller that has just started has had no time to observe the members.
    package init(awaitedFor cluster: EtcdCluster, controllerStart start: Timestamp, at now: Timestamp) {
        let isTooOld = cluster.status.observedTime.map { now - max($0, start) > EtcdCluster.evidenceLimit }
        self = isTooOld ?? false ? .tooOld : .running
    }

    /// Judges an observation and stores the cluster ID it found; ends the pass if one is still to come.
    func judge(with processes: [String: ProcessView], _ step: inout Step<EtcdCluster, Never>, _ pass: inout ClusterPass)
    {
        let cluster = step.record
        guard self != .running else {
            let wait = Outcome.again(
                after: (cluster.spec.inspections.health.timeout ?? .seconds(5)) + .seconds(1),
                because: "the members have not answered yet; the end of the observation wakes the cluster")
            step.next = ReportStage.sooner(wait, pass.nextDrill, pass.now)
            return
        }
        if case .none(let problem) = self {
            pass.observed.obstacle = .init(reason: problem.reason, message: problem.description)
        }
        pass.observed.learnerProcesses = processes.filter { cluster.status.hasLearner(named: $0.key) }
        let processes = processes.filter { !cluster.status.hasLearner(named: $0.key) }
        pass.observed.processes = processes
        let failed = processes.sorted { $0.key < $1.key }.filter { $0.value.phase == .failed }
        // If one member fails while others serve, the cluster is degraded. Before the cluster has formed, the failure
        // is an obstacle.
        if pass.observed.obstacle == nil, !cluster.spec.paused, let first = failed.first,
            cluster.status.clusterID.isEmpty || failed.count == processes.count
        {
            pass.observed.obstacle = .init(reason: "MemberFailed", message: "\(first.key): \(first.value.message)")
        }
        pass.work = PlannedWork(on: cluster, at: pass.now)
        pass.observed.isEvidenceTooOld = self == .tooOld
        guard case .seen(var observation) = self else { return }
        observation.members = Self.own(observation.members, of: cluster, processes)
        pass.observed.health = observation
        let inspector = HealthInspector(thresholds: cluster.spec.inspections.health.thresholds, cluster: cluster)
        pass.observed.judgement = inspector.inspect(observation)
        if ClusterIdentity.settle(&step.record, by: observation) {
            step.warning(
                "IncarnationChanged",
                "the members belong to cluster \(step.record.status.incarnation); its backups are stored separately "
                    + "from earlier ones")
        }
        ClusterIdentity.followHistory(&step.record, by: observation)
        let verdict: MemberVerdict = MemberVerdict(of: pass.observed.inspections)
        for member in AvoidedMembers.update(&step.record, by: verdict, observation) {
            step.warning("MemberDoubted", "backups, the change log, copies and reads of keys leave \(member.reason)")
            step.next = .again(after: .zero, because: "jobs are replaced by the stored list of avoided members")
        }
    }

    /// The observations of members that belong to this cluster.
    ///
    /// An answer at the address of a Local member counts only while the controller runs its process: the process may
    /// have ended since, or another etcd answers there.
    static func own(
        _ members: [MemberHealth], of cluster: EtcdCluster, _ processes: [String: ProcessView]
    ) -> [MemberHealth] {
        guard cluster.spec.provider == .local else { return members }
        guard cluster.status.clusterID.isEmpty else {
            return members.map { member in
                guard let process = processes[member.name], process.pid == nil, !process.isUnknown,
                    member.connection.failure == nil
                else { return member }
                return absent(member, process)
            }
        }
        return cluster.plannedMembers.map { planned in
            // On a host that gives no answer, only the member itself shows whether it runs.
            let process = processes[planned.name]
            if process?.pid != nil || process?.isUnknown ?? false,
                let seen = members.first(where: { $0.name == planned.name })
            {
                return seen
            }
            return absent(
                MemberHealth(name: planned.name, id: nil, endpoint: planned.endpoint, isLearner: false), nil)
        }
    }

    private static func absent(_ member: MemberHealth, _ process: ProcessView?) -> MemberHealth {
        var absent = MemberHealth(
            name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
        let reason = process.map(\.message).flatMap { $0.isEmpty ? nil : $0 } ?? "its process is not running"
        absent.connection = .failed(EvidenceFailure(.unreachable, reason))
        return absent
    }

    /// The maximum age of an observation for any cluster: slightly less than the interval between two passes, so that
    /// each pass observes the members if no other loop does.
    package static let longestAge: Duration = EtcdCluster.longestLookInterval - .seconds(10)

    /// The maximum age of an observation by which this cluster is judged; the pass observes the members itself if it is
    /// older.
    ///
    /// A running cluster has a pass every minute, so its status always rests on observations of the last two minutes.
    package static func longestAge(for cluster: EtcdCluster, at now: Timestamp) -> Duration {
        // Each step of a change waits for the result of the one before.
        guard cluster.status.conditions[.progressing]?.status != .true else {
            return WaitPace.pause(for: cluster, at: now) / 2
        }
        return cluster.status.phase.isWhole
            ? min(cluster.lookInterval * 2, longestAge)
            : min(cluster.lookInterval, ReportStage.retryDelay(cluster, now) / 2)
    }
}
