import ControllerRuntime
import Inspectors
import Model
import Nodes
import Observers
import Plans
import Store

/// How a pass over a cluster obtains observations of its members.
extension ClusterReconciler {
    /// What a pass knows about the members.
    enum Evidence: Equatable {
        /// The members cannot be reached; the status builder has the obstacle.
        case none
        /// An observation is running, and the recorded one is recent enough until it ends.
        case running
        /// An observation is running, and the recorded one is too old to rely on.
        case tooOld
        /// A finished observation.
        case seen(HealthObservation)
    }

    /// Returns the newest observation of the members, or starts one if it is too old or the members changed since.
    func evidence(of cluster: EtcdCluster, _ builder: inout ClusterStatusBuilder) async -> Evidence {
        let target: ClusterTarget
        do {
            target = try await services.access.target(for: cluster)
        } catch let problem as AccessProblem {
            builder.obstacle = .init(reason: problem.reason, message: problem.description)
            return .none
        } catch {
            builder.obstacle = .init(reason: "StoreUnavailable", message: "\(error)")
            return .none
        }
        let (key, reader) = (cluster.displayName, cluster.metadata.uid)
        let board = services.observations
        board.expect(cluster.metadata.generation, of: key)
        // An observation that this record has not received yet is used even if the pass started late.
        let isNew = board.newHealth(of: key, by: reader) != nil
        let age = isNew ? Self.oldestEvidence : Self.oldestEvidence(for: cluster, at: builder.now)
        if let seen = board.health(of: key, notOlderThan: age) { return .seen(seen) }
        // The inspection judges the same observation, so that both records show the same state.
        let inspection = RecordID(
            EtcdInspection.kind, namespace: cluster.metadata.namespace, name: Self.inspectionName(.health, of: cluster))
        let hasEnded = await services.observing.observeMembers(
            target, named: key, timeout: cluster.spec.inspections.health.timeout ?? .seconds(5),
            for: RecordID(of: cluster), alsoWaking: inspection)
        if hasEnded, let seen = board.health(of: key, notOlderThan: Self.oldestEvidence) {
            _ = board.newHealth(of: key, by: reader)
            return .seen(seen)
        }
        // A controller that has just started has had no time to observe the members.
        let isTooOld = cluster.status.observedTime.map {
            builder.now - max($0, board.creationTime) > EtcdCluster.evidenceLimit
        }
        return isTooOld ?? false ? .tooOld : .running
    }

    /// The members with which a new one is started; empty if none joins, or if they are unknown.
    func peers(of cluster: EtcdCluster) async -> [MemberPeer] {
        guard cluster.plannedMembers.contains(where: { $0.isJoining && $0.mayRun }),
            let target = try? await services.access.target(for: cluster)
        else { return [] }
        // Mostly the list of the last observation.
        let membership = await services.members.members(
            of: target, named: cluster.displayName, timeout: .milliseconds(500))
        return cluster.peers(in: membership.members.map { (id: $0.id, peerURLs: $0.peerURLs) })
    }

    /// Judges an observation and stores the cluster ID it found.
    func judge(_ cluster: inout EtcdCluster, by evidence: Evidence, _ builder: inout ClusterStatusBuilder) {
        guard case .seen(var observation) = evidence else {
            builder.isEvidenceTooOld = evidence == .tooOld
            return
        }
        observation.members = Self.own(observation.members, of: cluster, builder.processes)
        builder.health = observation
        builder.judgement = HealthInspector(
            thresholds: cluster.spec.inspections.health.thresholds, cluster: cluster
        )
        .inspect(observation)
        if ClusterIdentity.settle(&cluster, by: observation) {
            services.events.warning(
                cluster, "IncarnationChanged",
                "the members belong to cluster \(cluster.status.incarnation); its backups are stored separately from "
                    + "earlier ones")
        }
        ClusterIdentity.followHistory(&cluster, by: observation)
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
            // On a machine that gives no answer, only the member itself shows whether it runs.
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
    private static let oldestEvidence = EtcdCluster.longestLookInterval - .seconds(10)

    /// The maximum age of an observation by which this cluster is judged; the pass observes the members itself if it is
    /// older.
    ///
    /// A running cluster has a pass every minute, so its status always rests on observations of the last two minutes.
    static func oldestEvidence(for cluster: EtcdCluster, at now: Timestamp) -> Duration {
        // Each step of a change waits for the result of the one before.
        guard cluster.status.conditions[.progressing]?.status != .true else { return .seconds(1) }
        return cluster.status.phase == .running
            ? min(cluster.lookInterval * 2, oldestEvidence)
            : min(cluster.lookInterval, retryDelay(cluster, now) / 2)
    }
}

extension EtcdCluster {
    /// The members with which a new one is started, by a member list; empty if no list is known.
    ///
    /// etcd rejects a new member that knows more or fewer members than there are, and others may have added or removed
    /// some. Their names do not matter to etcd, and a member that has never started has none, so they are named by their
    /// ID.
    func peers(in list: [(id: UInt64?, peerURLs: [String])]) -> [MemberPeer] {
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
