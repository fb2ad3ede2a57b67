import Etcd
import Inspectors
public import Model
import Transport

/// Probes all members of a cluster at once.
///
/// A healthy voter gets three requests. It answers its list and a Status from memory, and a linearizable read costs a
/// heartbeat (raft ReadIndex) but no proposal. Up to etcd 3.5, `/health` and the alarm list are proposals, so neither
/// is used; the Status also contains the alarms. Further probes run only to find out why one of these failed, and
/// sometimes over a new connection (``NewConnections``).
public struct HealthObserver: Sendable {
    private let finder: MemberFinder
    private let processes: ProcessFacts
    private let counter: KeyCounter
    private let newConnections: NewConnections = NewConnections()
    private let bothWays: BothWayProbes

    public init(finder: MemberFinder) {
        self.finder = finder
        processes = ProcessFacts(finder: finder)
        counter = KeyCounter(finder: finder)
        bothWays = BothWayProbes(finder: finder)
    }

    /// Observes a cluster; returns after `timeout` at the latest, with the evidence so far.
    ///
    /// The members of `spec.learners` are probed only `withLearners`, because one that is far away may take long.
    /// With `countsKeys`, members also get the number of their keys, which sometimes costs a request (``KeyCounter``).
    public func observe(
        _ target: ClusterTarget, named name: String, timeout: Duration, withLearners: Bool = false,
        countsKeys: Bool = false
    ) async -> HealthObservation {
        let (start, deadline) = (Timestamp.now, ContinuousClock.now + timeout)
        var membership = await finder.members(of: target, named: name, timeout: timeout / 3, followsChanges: true)
        var members = await climbAll(membership, until: deadline)
        if members.contains(where: { $0.status.failure?.failureClass == .otherMember }) {
            // A member was replaced, or its URL leads to another one: the next list shows which.
            finder.refresh(name)
            membership = await finder.members(of: target, named: name, timeout: (deadline - ContinuousClock.now) / 3)
            members = await climbAll(membership, until: deadline)
        } else if mayHaveChanged(members, of: target, named: name), deadline - ContinuousClock.now > timeout * 3 / 4 {
            let former: [DialledMember] = membership.members
            membership = await finder.members(of: target, named: name, timeout: timeout / 3)
            let isSame: Bool = membership.members.elementsEqual(former) {
                $0.id == $1.id && $0.name == $1.name && $0.endpoint == $1.endpoint && $0.isLearner == $1.isLearner
                    && $0.peerURLs == $1.peerURLs
            }
            if !isSame { members = await climbAll(membership, until: deadline) }
        }
        // Members that answer without confirming reads may be electing a leader. That takes a second or two and is no
        // loss of quorum, so they are probed again while time remains.
        while Self.mayBeElecting(members), deadline - ContinuousClock.now > Self.electionPause * 2 {
            do {
                try await Task.sleep(for: Self.electionPause)
            } catch {
                break
            }
            members = await climbAll(membership, until: deadline)
        }
        await connectAnew(to: &members, of: membership, named: name, until: deadline)
        let rung: Duration = Self.rung(until: deadline)
        await bothWays.correct(&members, of: membership.members, target, named: name, timeout: rung) {
            await climb($0, in: membership.clusterID, rung: rung)
        }
        var learners = withLearners ? await climbLearners(membership, after: members, until: deadline) : []
        if countsKeys {
            let common: Int64? = KeyCountPace.commonRevision(of: members)
            await counter.count(&members, membership.members, common: common, of: target, named: name, until: deadline)
            await counter.count(
                &learners, membership.learners, common: common, of: target, named: name, until: deadline)
        }
        var observation = HealthObservation(
            takenAt: .now, members: members, membershipProblem: membership.problem, quota: target.quota,
            expectedClusterID: target.expectedClusterID, strangers: membership.strangers)
        await addProcessFacts(
            to: &observation, membership.members, of: target, named: name,
            timeout: min(timeout / 3, deadline - ContinuousClock.now))
        (observation.separateEndpoints, observation.unusedEndpoints) = (membership.separate, membership.unused)
        if let own = target.expectedClusterID {
            observation.restoredClusterIDs = observation.clusterIDs.union(membership.strangers.map(\.clusterID))
                .filter { $0 != own && RestoredCluster.isRestored($0, from: own) }
        }
        observation.removedMembers = membership.removed
        observation.areEndpointsOutdated = membership.areEndpointsOutdated
        (observation.startedAt, observation.learners) = (start, learners)
        observation.lagLimit = target.lagLimit
        return observation
    }

    /// Takes what a checkup of a cluster has read, which saves later observations a request for `/metrics`.
    public func takeMetrics(from checkup: CheckupObservation, named name: String) {
        processes.take(from: checkup, named: name)
    }

    private func addProcessFacts(
        to observation: inout HealthObservation, _ dialled: [DialledMember], of target: ClusterTarget,
        named name: String, timeout: Duration
    ) async {
        // Lodestone knows when its own members start, and an only member has its vote.
        guard target.quota == nil || dialled.count > 1 else { return }
        let own: [Int] = dialled.indices.filter { !observation.isForeign(observation.members[$0]) }
        let all: [ProcessFacts.Facts] = await processes.read(
            own.map { (dialled[$0], observation.members[$0]) }, target, named: name, timeout: timeout)
        var quotas: [Int64] = []
        for (index, facts) in zip(own, all) {
            let member: MemberHealth = observation.members[index]
            if target.knownMembers.isEmpty { observation.members[index].processStart = facts.start }
            observation.members[index].isLearnerByMetrics = facts.isLearner && !member.isLearner
            // A quota that is switched off is negative.
            if let quota = member.status.answer?.answer.quota ?? facts.quota, quota > 0 { quotas.append(quota) }
        }
        observation.quota = target.quota ?? quotas.min().map { ByteCount($0) }
    }

    /// Makes the next observation of a cluster connect to each member as a new client would.
    public func hastenNewConnections(to name: String) { newConnections.hasten(name) }

    private func connectAnew(
        to members: inout [MemberHealth], of membership: MemberFinder.Membership, named name: String,
        until deadline: ContinuousClock.Instant
    ) async {
        for index in members.indices where members[index].isServing {
            // A handshake that is cut off is an error in the log of the member; a later probe has more time.
            let left: Duration = deadline - ContinuousClock.now
            guard left >= .milliseconds(200), let id = members[index].id, let client = membership.members[index].client
            else { continue }
            members[index].newConnectionFailure = await newConnections.failure(
                of: id, in: name, at: client, on: finder.engine, timeout: left / (members.count - index + 1))
        }
    }

    /// Whether someone else may have changed the members since the last probe; Lodestone knows its own changes.
    private func mayHaveChanged(_ members: [MemberHealth], of target: ClusterTarget, named name: String) -> Bool {
        guard target.knownMembers.isEmpty, let course = LogCourse(of: members) else { return false }
        return finder.note(course, named: name)
    }

    /// The delay before members that may be electing a leader are probed again.
    private static let electionPause = Duration.milliseconds(500)

    /// A read that takes longer is repeated, and the faster one counts.
    private static let suspicious = Duration.milliseconds(200)

    private static func mayBeElecting(_ members: [MemberHealth]) -> Bool {
        guard !members.contains(where: { !$0.isLearner && $0.isServing }) else { return false }
        let voters = members.filter { !$0.isLearner }
        return voters.count { $0.status.answer != nil } * 2 > voters.count
    }

    /// The time for one probe of a member.
    private static func rung(until deadline: ContinuousClock.Instant) -> Duration {
        max(.milliseconds(50), (deadline - ContinuousClock.now) / 3)
    }

    private func climbAll(
        _ membership: MemberFinder.Membership, until deadline: ContinuousClock.Instant
    ) async -> [MemberHealth] {
        let rung: Duration = Self.rung(until: deadline)
        let clusterID: ClusterID? = membership.clusterID
        return await membership.members.atOnce { await climb($0, in: clusterID, rung: rung) }
    }

    /// Probes the members of `spec.learners`, and gives them a moment to apply what the others had committed.
    private func climbLearners(
        _ membership: MemberFinder.Membership, after members: [MemberHealth], until deadline: ContinuousClock.Instant
    ) async -> [MemberHealth] {
        guard !membership.learners.isEmpty else { return [] }
        var own = membership
        own.members = membership.learners
        let committed = members.compactMap { $0.status.answer?.answer.raftIndex }.max() ?? 0
        let first = await climbAll(own, until: deadline)
        let isBehind = first.contains { learner in
            // A new token is valid at a learner only after it has applied the login.
            learner.status.failure?.failureClass == .refused
                || learner.status.answer?.answer.raftAppliedIndex ?? .max < committed
        }
        guard isBehind,
            deadline - ContinuousClock.now > Self.electionPause, (try? await Task.sleep(for: .milliseconds(150))) != nil
        else { return first }
        return zip(first, await climbAll(own, until: deadline)).map { $1.status.answer == nil ? $0 : $1 }
    }

    private func climb(_ member: DialledMember, in clusterID: ClusterID?, rung: Duration) async -> MemberHealth {
        var health = MemberHealth(
            name: member.name, id: member.id, endpoint: member.endpoint, isLearner: member.isLearner)
        health.peerURLs = member.peerURLs
        guard let client = member.client else {
            let reason =
                member.endpoint.isEmpty
                ? "its client URL is unknown because it has not started yet"
                : "\(member.endpoint) is not a valid URL, or belongs to another namespace"
            health.connection = .failed(EvidenceFailure(.unreachable, reason))
            return health
        }
        // Both requests of a healthy voter leave together, which wakes the threads half as often.
        async let early = member.isLearner ? .notAsked : read(client, serializable: false, timeout: rung)
        health.status = await timed { () async throws(EtcdError) in
            StatusSample(try await client.status(timeout: rung))
        }
        health.lostConnections = client.lostConnections
        if let failure = member.own(health.status.map(\.answer), in: clusterID).failure {
            health.status = .failed(failure)
        }
        guard case .answered(let status) = health.status else {
            switch health.status.failure?.failureClass {
            case .otherMember: break
            // Some releases answer a Status only to the role root, so the member may serve nevertheless.
            case .refused:
                if case .member(let id) = await MemberURLChoice.reader(at: client, timeout: rung), id != member.id ?? id
                {
                    health.status = .failed(.otherMember(id))
                } else if await !serves(&health, client, timeout: rung) {
                    health.connection = await connect(client.endpoint, timeout: rung)
                }
            default: health.connection = await connect(client.endpoint, timeout: rung)
            }
            return health
        }
        health.id = status.answer.memberID
        health.isLearner = status.answer.isLearner
        if !health.isLearner {
            let answer = await early
            health.linearizableRead =
                answer == .notAsked ? await read(client, serializable: false, timeout: rung) : answer
            if let first = health.linearizableRead.answer {
                // An election, or a moment without a free processor, delays one read and not the next one.
                if first > Self.suspicious, let next = await read(client, serializable: false, timeout: rung).answer {
                    health.linearizableRead = .answered(min(first, next))
                }
                return health
            }
        }
        health.serializableRead = await read(client, serializable: true, timeout: rung)
        return health
    }

    /// Reads from a member that rejects a Status.
    private func serves(_ health: inout MemberHealth, _ client: EtcdClient, timeout: Duration) async -> Bool {
        let answer = await read(client, serializable: health.isLearner, timeout: timeout)
        if health.isLearner { health.serializableRead = answer } else { health.linearizableRead = answer }
        return answer.answer != nil
    }

    private func connect(_ endpoint: Endpoint, timeout: Duration) async -> Evidence<Duration> {
        do {
            return .answered(try await TCPProbe.connect(to: endpoint, timeout: timeout, on: finder.engine))
        } catch {
            return .failed(EvidenceFailure(connecting: error))
        }
    }

    /// Reads the same key as `etcdctl endpoint health`.
    ///
    /// A denied read also counts: etcd confirms it with a quorum before it checks permissions (`EtcdServer.Range`).
    private func read(_ client: EtcdClient, serializable: Bool, timeout: Duration) async -> Evidence<Duration> {
        let answer = await timed { () async throws(EtcdError) in
            do throws(EtcdError) {
                _ = try await client.range(
                    RangeRequest(.key("health"), content: .countOnly, isSerializable: serializable), timeout: timeout)
            } catch {
                guard error.isMissingRight else { throw error }
            }
            return true
        }
        switch answer {
        case .answered(let answer): return .answered(answer.duration)
        case .failed(let failure): return .failed(failure)
        case .notAsked: return .notAsked
        }
    }

    private func timed<Answer>(_ body: () async throws(EtcdError) -> Answer) async -> Evidence<Timed<Answer>> {
        let start = ContinuousClock.now
        do {
            let answer = try await body()
            return .answered(Timed(answer, ContinuousClock.now - start))
        } catch {
            return .failed(EvidenceFailure(error))
        }
    }
}
