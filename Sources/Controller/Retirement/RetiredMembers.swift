import Etcd
import Model
import Observers
import Plans
import Replication
import Store

/// Reads and changes the freeze of a retired cluster; members with another cluster ID than the record's are ignored.
///
/// Its functions throw only `CancellationError`; other failures are a part of the look.
struct RetiredMembers: Sendable {
    /// A member that serves, with its state during the last look.
    struct Witness {
        let client: EtcdClient
        let sample: StatusSample

        /// Whether it still has a leader, and the same alarms and revision.
        func isUnchanged() async -> Bool {
            guard let status = try? await client.status(timeout: RetiredMembers.timeout) else { return false }
            let now: StatusSample = StatusSample(status)
            return now.clusterID == sample.clusterID && now.leader != .noMember && now.revision == sample.revision
                && now.alarms.count == sample.alarms.count && now.alarms.allSatisfy(sample.alarms.contains)
        }
    }

    struct Found {
        var look: RetirementLook
        /// Nil if the next look must ask all members.
        var witness: Witness?
    }

    @Box var cluster: EtcdCluster
    let freezeTag: String
    let store: RecordStore
    let access: ClusterAccess
    let finder: MemberFinder
    let health: HealthObserver

    private static let timeout: Duration = .seconds(1)

    /// Sets the freeze if it is missing and still wanted, and then reads the revision.
    func freeze() async throws -> Found {
        var found: Found = Found(look: RetirementLook(freezeTag: freezeTag))
        do {
            let answering: [Answer] = try await observe(noting: &found.look)
            let serving: [Answer] = answering.filter(\.serves)
            let tag: MemberID? = MemberID(text: freezeTag)
            let isShown: Bool = !answering.isEmpty && answering.allSatisfy { $0.sample.hasFreeze(tag) }
            guard let first = serving.first else {
                if isShown { found.look.freezeState = .frozen }
                return found
            }
            let endpoints: EtcdEndpoints = EtcdEndpoints(first.client, serving.dropFirst().map(\.client))
            found.look.freezeState = tag == nil ? .notFrozen : isShown ? .frozen : .lifted
            if let tag, !isShown { try await activate(tag, at: endpoints, noting: &found.look) }
            found.look.revision = try await endpoints.perform { (client) async throws(EtcdError) in
                try await client.latestRevision(timeout: .seconds(5))
            }
            if found.look.freezeState != .lifted { found.witness = Witness(client: first.client, sample: first.sample) }
        } catch {
            found.look.message = "\(error)"
        }
        try Task.checkCancellation()
        return found
    }

    /// Lifts the freeze; the state is `Lifted` only if a quorum has confirmed that, or if there is no tag.
    func lift() async throws -> RetirementLook {
        var look: RetirementLook = RetirementLook(freezeTag: freezeTag)
        guard let tag = MemberID(text: freezeTag) else {
            look.freezeState = .lifted
            return look
        }
        do {
            let serving: [EtcdClient] = try await observe(noting: &look).filter(\.serves).map(\.client)
            guard let first = serving.first else { return look }
            let freeze: SourceFreeze = SourceFreeze(EtcdEndpoints(first, Array(serving.dropFirst())), tag: tag)
            if try await freeze.isActive() { try await freeze.deactivate() }
            look.freezeState = .lifted
        } catch {
            look.message = "\(error)"
        }
        try Task.checkCancellation()
        return look
    }

    /// The counts of reads at the members that show their metrics.
    func reads() async -> ClientReads {
        guard let target = try? await access.target(for: cluster) else { return ClientReads([:]) }
        return ClientReads(
            await finder.readings(ClientReads.selection, of: target, named: cluster.displayName, timeout: Self.timeout))
    }

    /// A voting member that has answered for the record's cluster.
    private struct Answer {
        let client: EtcdClient
        let sample: StatusSample
        let serves: Bool
    }

    private func observe(noting look: inout RetirementLook) async throws -> [Answer] {
        let target: ClusterTarget = try await access.target(for: cluster)
        let seen: HealthObservation = await health.observe(
            target, named: cluster.displayName, timeout: Self.timeout * 2)
        try Task.checkCancellation()
        var answers: [Answer] = []
        for member in seen.members where !member.isLearner {
            guard let sample = member.status.answer?.answer, sample.clusterID == cluster.status.knownClusterID else {
                continue
            }
            look.answering.insert(member.name)
            let client: EtcdClient = try finder.client(for: member.endpoint, of: target)
            answers.append(Answer(client: client, sample: sample, serves: member.isServing))
        }
        look.revision = answers.map(\.sample.revision).max()
        if seen.members.contains(where: { $0.linearizableRead.failure?.failureClass == .refused }),
            !answers.contains(where: \.serves)
        {
            look.message =
                "the members reject the user or the certificate of the controller; correct spec.auth or spec.tls"
        } else if !answers.isEmpty, !answers.contains(where: \.serves) {
            look.message = "no quorum serves"
        }
        return answers
    }

    private func activate(_ tag: MemberID, at endpoints: EtcdEndpoints, noting look: inout RetirementLook) async throws
    {
        let freeze: SourceFreeze = SourceFreeze(endpoints, tag: tag)
        guard try await !SourceFreeze.hasAuthentication(endpoints) else {
            look.freezeState = .notFrozen
            look.message = "it requires users, and etcd skips some permission checks while an alarm is active"
            return
        }
        // A member that lags may only not show the freeze yet.
        guard try await !freeze.isActive() else { return look.freezeState = .frozen }
        let migrations: [EtcdMigration] = try await store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        guard
            let stored = try await store.find(
                EtcdCluster.self, named: cluster.metadata.name, in: cluster.metadata.namespace),
            stored.metadata.uid == cluster.metadata.uid,
            RetirementWish.wantsFreeze(freezeTag, of: stored, among: migrations)
        else { return }
        do {
            try await freeze.activate()
            look.freezeState = .frozen
            look.hasFrozen = true
        } catch let error as ReplicationError where error.code == .unsupported {
            look.freezeState = .notFrozen
            look.message = "another alarm is active, beside which no freeze is set"
        }
    }
}

extension StatusSample {
    fileprivate func hasFreeze(_ tag: MemberID?) -> Bool { alarms.contains { $0.isFreeze && $0.memberID == tag } }
}
