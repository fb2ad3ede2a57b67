import Archive
import ControllerRuntime
import Etcd
import Inspectors
import Model
import Observers
import Plans
import Store

/// The member from which a backup is taken.
struct BackupOrigin {
    let client: EtcdClient
    /// The user for requests; nil if none is needed.
    let credentials: EtcdCredentials?
    var description: BackupPipeline.Origin
    /// The history of the cluster when the member was chosen.
    let history: ClusterHistoryStatus?
}

/// Chooses the members from which the data of a cluster is read.
struct BackupOrigins: Sendable {
    let store: RecordStore
    @Box var access: ClusterAccess
    let finder: MemberFinder
    let observer: HealthObserver
    let observations: ObservationBoard
    let witness: BackupWitness
    let wakeups: Wakeups

    /// Observes the members of a cluster and chooses the best one.
    ///
    /// Only members of the requested incarnation are considered. If another cluster answers at the same addresses, its
    /// data must not be stored among the backups of this one.
    ///
    /// A learner can send a snapshot and nothing else, so it is considered only `forSnapshot`; voters then take turns.
    /// Only a snapshot may come from a doubted member: if it is `wanted` by its ID, or no other one serves.
    func find(for cluster: EtcdCluster, incarnation: String, forSnapshot: Bool = false, wanted: String? = nil)
        async throws -> BackupOrigin
    {
        let target = try await access.target(for: cluster)
        var health = await observer.observe(
            target, named: cluster.displayName, timeout: .seconds(6),
            withLearners: forSnapshot && cluster.spec.learners?.backups ?? false)
        let foreign = health.members.compactMap { $0.status.answer?.answer }.first {
            !ClusterIdentity.isMember($0, of: cluster, incarnation: incarnation)
        }
        health.members.removeAll { member in
            member.status.answer.map { !ClusterIdentity.isMember($0.answer, of: cluster, incarnation: incarnation) }
                ?? false
        }
        if health.members.isEmpty, let foreign {
            throw EvidenceFailure(
                .other,
                "EtcdCluster \(cluster.displayName): its endpoints now belong to cluster "
                    + "\(foreign.clusterID); run "
                    + "\(cluster.metadata.command("describe ec \(cluster.metadata.name)")) and follow the remedy "
                    + "of ClusterReplaced")
        }
        let verdict: MemberVerdict = try await verdict(on: cluster)
        let turn: BackupSource.Turn? = forSnapshot ? try await turn(of: cluster) : nil
        let choice =
            try wanted.map { try BackupSource.member($0, in: health, by: verdict) }
            ?? BackupSource.learner(of: cluster, in: health, by: verdict)
            ?? BackupSource.choose(from: health, by: verdict, turn: turn).get()
        let member = choice.member
        guard let sample = member.status.answer?.answer else {
            throw EvidenceFailure(.other, "\(member.name) did not report its version")
        }
        guard forSnapshot || !verdict.avoided.includes(member) else {
            throw EvidenceFailure(.corrupt, "only members whose data is in doubt serve; start the other members again")
        }
        var origin: BackupOrigin = BackupOrigin(
            client: try finder.client(for: member.endpoint, of: target), credentials: target.credentials,
            description: BackupPipeline.Origin(
                clusterID: sample.clusterID, memberName: member.name, memberID: sample.memberID,
                endpoint: member.endpoint, etcdVersion: sample.version,
                doubt: choice.doubt.map { "taken from \(member.name) while the members held different data: \($0)" }
                    ?? ""),
            history: HistoryJudge(health, of: cluster).history)
        origin.description.isWithdrawn = verdict.avoided.includes(member)
        // A learner lists no members.
        let voter: MemberHealth? = member.isLearner ? health.members.first { !$0.isLearner && $0.isServing } : nil
        let lister: EtcdClient = try voter.map { try finder.client(for: $0.endpoint, of: target) } ?? origin.client
        origin.description.members = {
            let list: EtcdMemberList? = try? await lister.memberList(linearizable: false, timeout: .seconds(5))
            return list.flatMap { $0.header.clusterID == sample.clusterID && !$0.isOfRemovedMember ? $0.members : nil }
        }
        return origin
    }

    /// Withdraws from a storage what doubted members have sent; nothing is read without such members.
    ///
    /// - Returns: The highest revision of a backup that remains; nil without one, and without doubted members.
    @discardableResult
    func withdraw(_ id: ClusterIncarnation, of cluster: EtcdCluster, in storage: any BackupStorage) async throws
        -> Int64?
    {
        guard !cluster.status.doubtedMembers.isEmpty else { return nil }
        try await BackupArchive(storage: storage).requireOwnership(of: id, by: cluster.status.clusterID)
        let keys: BackupKeyring? = try await ClusterKeyring(store: store).all(of: id.name, in: id.namespace)
        return try await Withdrawal(from: cluster.status.doubtedMembers, of: id, in: storage, keys: keys).run()
    }

    /// Whose turn it was at the last good backup; nil without one.
    private func turn(of cluster: EtcdCluster) async throws -> BackupSource.Turn? {
        guard let status = cluster.status.backup, !status.lastBackup.isEmpty else { return nil }
        return try await store.find(EtcdBackup.self, named: status.lastBackup, in: cluster.metadata.namespace).map {
            BackupSource.Turn(after: $0.status.member, failures: Int(status.failures))
        }
    }

    /// The reader of a backup's snapshot that compares it with the one before; a difference hastens the inspection.
    func comparer(of cluster: EtcdCluster, _ origin: BackupPipeline.Origin)
        -> @Sendable (DatabaseOutline, DatabaseSummary) -> String?
    {
        let time: Timestamp = .now
        return { outline, summary in
            guard let difference = witness.read(outline, summary, from: origin, of: cluster, at: time) else {
                return nil
            }
            observations.castDoubt(on: cluster.displayName)
            let name: String = EtcdCluster.inspectionName(.consistency, of: cluster.metadata.name)
            wakeups.wake(RecordID(EtcdInspection.kind, namespace: cluster.metadata.namespace, name: name))
            return difference
        }
    }

    /// Rejects a backup that would be stored with those of another history; the next attempt finds the right place.
    ///
    /// - Throws: `EvidenceFailure`.
    func requireHistory(of incarnation: String, at origin: BackupOrigin, _ cluster: EtcdCluster) throws {
        var present = cluster
        present.status.history = origin.history
        guard present.backupIncarnation != incarnation else { return }
        observations.invalidate(cluster.displayName)
        wakeups.wake(RecordID(of: cluster))
        throw EvidenceFailure(.other, "the revision of EtcdCluster \(cluster.displayName) went back; make a new backup")
    }

    /// The verdict on the cluster's members; every inspection carries the label of its cluster.
    func verdict(on cluster: EtcdCluster) async throws -> MemberVerdict {
        let labels = [EtcdCluster.label: cluster.metadata.name]
        let inspections = try await store.list(
            EtcdInspection.self, in: cluster.metadata.namespace, labels: labels)
        return MemberVerdict(of: inspections.filter { $0.spec.clusterRef.name == cluster.metadata.name })
    }

    /// The members whose changes may be recorded, the best one first, and their cluster ID.
    ///
    /// A member that holds other data than the majority is excluded, because its changes belong to a different history.
    func members(of cluster: EtcdCluster, incarnation: String) async throws -> (
        endpoints: EtcdEndpoints, clusterID: ClusterID
    ) {
        let best = try await find(for: cluster, incarnation: incarnation)
        let verdict: MemberVerdict = try await verdict(on: cluster)
        let target = try await access.target(for: cluster)
        let health = await observer.observe(target, named: cluster.displayName, timeout: .seconds(6))
        let others = try health.members.filter { member in
            guard let sample = member.status.answer?.answer else { return false }
            return !member.isLearner && !verdict.avoided.includes(member)
                && member.endpoint != best.description.endpoint
                && ClusterIdentity.isMember(sample, of: cluster, incarnation: incarnation)
        }.map { try finder.client(for: $0.endpoint, of: target) }
        return (
            EtcdEndpoints(best.client.reading(as: .needed), others.map { $0.reading(as: .needed) }),
            best.description.clusterID
        )
    }
}
