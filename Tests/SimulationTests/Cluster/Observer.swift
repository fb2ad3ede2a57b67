import Inspectors
import Model

@testable import Plans

/// What `MemberFinder` and `HealthObserver` see of one cluster; it lives and dies with the controller.
final class Observer {
    /// How long a member list is used before it is read again.
    private static let listLifetime = Duration.seconds(30)

    /// The members with their names in the record.
    struct Listing {
        var members: [Raft.Member]
        var problem: EvidenceFailure?
        /// Whether a member has given the list; otherwise the members are those of the record, without IDs.
        var isKnown = true
        /// The members of `spec.learners`, which `members` does not contain.
        var learners: [Raft.Member] = []
    }

    /// Whether an observation has ended in the background, so that the next pass does not wait for it.
    private(set) var isAwaited = false
    private unowned let controller: ControllerModel
    private let world: World
    /// The newest observation, with the number of processes that had started or ended before it.
    private var health: (seen: HealthObservation, generation: Int64?, events: Int)?
    private var known: (list: [Raft.Member], target: [String], expiry: Timestamp)?
    /// The observation before the next one, also if it no longer counts.
    private var former: HealthObservation?
    /// Since when the last comparison of the members is in doubt.
    private var doubt: Timestamp?
    private var lastReturn: Timestamp?

    init(_ controller: ControllerModel) {
        (self.controller, world) = (controller, controller.world)
        doubt = controller.startTime
    }

    var newest: HealthObservation? { health?.seen }

    func news(of cluster: EtcdCluster) -> MemberNews {
        let isStale = health.map { $0.generation != cluster.metadata.generation || $0.events != world.events }
        var news = MemberNews(doubt: doubt, isStale: isStale ?? false, lastReturn: lastReturn)
        news.subject = former?.subject
        return news
    }

    func endDoubt() { doubt = nil }

    /// Makes the observation that all loops share, like `ClusterObserver`.
    func renew(for cluster: EtcdCluster) -> HealthObservation {
        let seen = observe(cluster)
        let before = (doubt, lastReturn)
        if !seen.servingMembers.isSubset(of: former?.servingMembers ?? []) { lastReturn = seen.takenAt }
        if let former, seen.castsDoubt(after: former) { doubt = doubt ?? seen.takenAt }
        if before != (doubt, lastReturn) || seen.subject != former?.subject {
            controller.inspections.reconsider(cluster)
        }
        (health, former) = ((seen, cluster.metadata.generation, world.events), seen)
        return seen
    }

    /// Makes the next observation read the member list again.
    func refresh() { known = nil }

    func forgetObservation() { health = nil }

    /// Drops the member list and the observation.
    func forgetMembers() { (known, health) = (nil, nil) }

    /// The last observation while it counts; one that waits for a member may end after the pass.
    func evidence(of cluster: EtcdCluster) -> ClusterEvidence {
        let now = world.life.now
        let age = isAwaited ? ClusterEvidence.longestAge : ClusterEvidence.longestAge(for: cluster, at: now)
        let mayWait = !isAwaited
        isAwaited = false
        if let health, health.generation == cluster.metadata.generation, health.events == world.events,
            now - health.seen.takenAt <= age
        {
            return .seen(health.seen)
        }
        let seen = renew(for: cluster)
        guard mayWait, !seen.members.allSatisfy(\.isServing), world.life.chance(10) else { return .seen(seen) }
        isAwaited = true
        controller.clusters.loop.wake(cluster.metadata.name, after: .seconds(2))
        return ClusterEvidence(awaitedFor: cluster, controllerStart: controller.startTime, at: now)
    }

    /// The members that any member of the record lists.
    func listing(of cluster: EtcdCluster) -> Listing {
        let recorded = cluster.status.members.filter(\.mayRun).map { member in
            var member = member
            member.endpoint = cluster.status.address(of: member)
            return member
        }
        let target = (recorded + cluster.status.learners).map(\.endpoint) + [cluster.status.clusterID]
        var problem: EvidenceFailure?
        if known?.target != target { known = nil }
        if known.map({ $0.expiry <= world.life.now }) ?? true {
            // A learner does not give its list.
            let endpoints = cluster.spec.provider == .local ? recorded.map(\.endpoint) : cluster.spec.endpoints
            var answers = endpoints.compactMap(world.listener).filter(\.answers).compactMap(\.data)
                .filter { data in !data.state.members.contains { $0.id == data.id && $0.isLearner } }
            if let raft = world.raft(of: cluster) { answers.removeAll { $0.raft !== raft } }
            var list: [Raft.Member] = []
            for answer in answers.sorted(by: { $0.state.index > $1.state.index }) {
                list += answer.state.members.filter { member in !list.contains { $0.id == member.id } }
            }
            if answers.contains(where: { $0.state.members.count != list.count }) {
                problem = EvidenceFailure(.other, "the members' lists differ")
            }
            if !list.isEmpty { known = (list, target, world.life.now + (problem == nil ? Self.listLifetime : .zero)) }
        }
        guard let list = known?.list else {
            let members = recorded.map {
                Raft.Member(id: 0, name: $0.name, peerURL: $0.peerURL, clientURL: $0.endpoint)
            }
            return Listing(members: members, problem: Self.refused, isKnown: false)
        }
        let members = list.map { member in
            var member = member
            let own =
                recorded.first {
                    $0.name == member.name || !member.clientURL.isEmpty && $0.endpoint == member.clientURL
                        || $0.peerURL == member.peerURL
                } ?? cluster.status.learners.first { $0.peerURL == member.peerURL }
            // An imported member has no endpoint until it has announced one.
            if let endpoint = own?.endpoint, !endpoint.isEmpty { member.clientURL = endpoint }
            if member.name.isEmpty { member.name = own?.name ?? member.id.text }
            return member
        }
        let learners = members.filter { $0.isLearner && cluster.status.learners.map(\.peerURL).contains($0.peerURL) }
        return Listing(
            members: members.filter { !learners.contains($0) }.sorted { $0.name < $1.name }, problem: problem,
            learners: learners)
    }

    /// Probes every member.
    func observe(_ cluster: EtcdCluster) -> HealthObservation {
        let client = controller.connections.client(of: cluster)
        func probe(_ member: Raft.Member) -> MemberHealth {
            var health = self.probe(member, as: client)
            // Like `BothWayProbes`.
            if world.blindSpot != .oneWay, world.listener(at: health.encryptedURL)?.process?.isOneWay == true,
                cluster.status.members.contains(where: { $0.name == member.name && $0.settings?.needsSlowStart == true }
                )
            {
                var other = member
                other.clientURL = health.encryptedURL
                let encrypted = self.probe(other, as: client)
                if encrypted.status.answer != nil {
                    health = encrypted
                    (health.endpoint, health.acceptsOnlyTLS) = (member.clientURL, true)
                }
            }
            if world.blindSpot != .peerURLs, member.id != 0 { health.peerURLs = [member.peerURL] }
            return health
        }
        var listing = listing(of: cluster)
        var members = listing.members.map(probe)
        if members.contains(where: { $0.status.failure?.failureClass == .otherMember }) {
            refresh()
            listing = self.listing(of: cluster)
            members = listing.members.map(probe)
        }
        var observation = HealthObservation(
            takenAt: world.life.now, members: members, membershipProblem: listing.problem,
            quota: cluster.spec.storage.quota ?? .gibibytes(2),
            expectedClusterID: cluster.status.knownClusterID)
        observation.removedMembers = cluster.status.members.filter { old in
            old.mayRun && !members.contains { $0.name == old.name || $0.endpoint == old.endpoint }
        }.map(\.name)
        observation.learners = listing.learners.map(probe)
        observation.knownFreezes = Set(controller.store.migrations.all.flatMap(\.knownTags))
        if let tag = cluster.status.retirement.flatMap({ MemberID(text: $0.freezeTag) }) {
            observation.knownFreezes?.insert(tag)
        }
        if observation.knownFreezes?.isEmpty == false { controller.migrations.note(freezes: observation.freezes) }
        return observation
    }

    private static let refused = EvidenceFailure(.unreachable, "connection refused")
    private static let timeout = EvidenceFailure(.timeout, "no answer in time")
    private static let wrongPassword = EvidenceFailure(.refused, "authentication failed")
    private static let quick = Duration.milliseconds(1)

    private func probe(_ member: Raft.Member, as client: Client) -> MemberHealth {
        var health = MemberHealth(
            name: member.name, id: member.id == 0 ? nil : member.id, endpoint: member.clientURL,
            isLearner: member.isLearner)
        guard let home = world.listener(at: member.clientURL), home.host.isOnline, let process = home.process else {
            (health.status, health.connection) = (.failed(Self.refused), .failed(Self.refused))
            return health
        }
        guard home.answers, let data = home.data else {
            (health.status, health.connection) = (.failed(Self.timeout), .answered(Self.quick))
            return health
        }
        guard client.isLoggedIn(by: data.state.keys.users) else {
            (health.status, health.linearizableRead) = (.failed(Self.wrongPassword), .failed(Self.wrongPassword))
            health.connection = .answered(Self.quick)
            return health
        }
        guard member.id == 0 || member.id == data.id else {
            health.status = .failed(EvidenceFailure(.otherMember, "another member answers at this URL"))
            return health
        }
        let (state, isConnected) = (data.state, process.connectedSince != nil)
        (health.id, health.isLearner) = (data.id, state.members.contains { $0.id == data.id && $0.isLearner })
        var sample = StatusSample(
            clusterID: data.raft.id, memberID: data.id, version: process.launch.settings.version,
            leader: isConnected ? data.raft.leader : 0, raftTerm: data.raft.term, raftIndex: state.index,
            raftAppliedIndex: state.index, revision: state.keys.revision, dbSize: data.fileSize,
            dbSizeInUse: min(data.fileSize, state.inUse), isLearner: health.isLearner, alarms: state.alarms)
        if sample.version.hasPrefix("3.6") {
            (sample.storageVersion, sample.downgradeTarget) = (data.raft.line.description, state.downgrade?.description)
        }
        health.status = .answered(Timed(sample, Self.quick))
        if home.serves {
            health.linearizableRead = .answered(home.readTime)
        } else {
            if !health.isLearner { health.linearizableRead = .failed(EvidenceFailure(.noLeader, "no leader")) }
            health.serializableRead = .answered(Self.quick)
        }
        return health
    }
}
