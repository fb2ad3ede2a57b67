import Etcd
import Model
import Observers
import Plans
import Replication
import Store
import Transport

/// One side of a migration, the source or the destination: its members that serve, the leader first.
struct MigrationEnd: Sendable {
    let cluster: EtcdCluster
    /// How to reach its members.
    let target: ClusterTarget
    /// The last observation of its members.
    let health: HealthObservation
    /// The clients of the members by name, the leader's first, without learners.
    let members: [(name: String, client: EtcdClient)]

    /// All members, the leader preferred.
    var endpoints: EtcdEndpoints { EtcdEndpoints(members[0].client, members.dropFirst().map(\.client)) }
    /// The voting members that do not serve.
    var silent: [String] {
        health.members.filter { !$0.isLearner && $0.linearizableRead.answer == nil }.map(\.name).sorted()
    }
    /// The endpoints with connections of their own, so that large requests delay no probe.
    func largeRequestEndpoints(_ engine: HTTPEngine) -> EtcdEndpoints {
        let clients = members.map { member in
            var client: EtcdClient = EtcdClient(
                engine: engine, endpoint: member.client.endpoint, credentials: target.credentials)
            client.snapshots = member.client.snapshots
            return client
        }
        return EtcdEndpoints(clients[0], Array(clients.dropFirst()))
    }
    func v2Client(_ engine: HTTPEngine) -> EtcdV2Client {
        let urls = endpoints.clients.map(\.endpoint)
        return EtcdV2Client(engine: engine, urls[0], Array(urls.dropFirst()), credentials: target.credentials)
    }
    var samples: [StatusSample] { health.members.compactMap { $0.status.answer?.answer } }
    /// The cluster ID that etcd assigned, in hexadecimal.
    var clusterID: String { samples.first?.clusterID.text ?? "" }

    /// The newest revision, confirmed by a quorum.
    func revision() async throws -> Int64 {
        try await endpoints.perform { (client) async throws(EtcdError) in
            try await client.latestRevision(timeout: .seconds(5))
        }
    }

    /// Whether the cluster has the freeze with this tag.
    ///
    /// A list of alarms costs an entry in the raft log, so a quorum is asked only unless all members show the freeze.
    func isFrozen(by tag: MemberID) async throws -> Bool {
        if !samples.isEmpty, samples.allSatisfy({ $0.alarms.contains { $0.memberID == tag } }) { return true }
        return try await SourceFreeze(endpoints, tag: tag).isActive()
    }

    /// Whether the members belong to the expected cluster; any cluster is right if none is expected.
    ///
    /// - Throws: `MigrationFailure` if no member shows its cluster: it is not another one, but unknown.
    func belongs(to expected: String) throws -> Bool {
        guard expected.isEmpty || !clusterID.isEmpty else {
            throw MigrationFailure(
                MigrationFailure.clusterUnavailable,
                "no member of EtcdCluster \"\(cluster.metadata.name)\" answers which cluster it belongs to", .again)
        }
        return expected.isEmpty || clusterID == expected
    }

    /// The etcd flags and the quota of the members, so that a copy accepts the same requests.
    func flags() async -> (args: [String: String], quota: ByteCount?) {
        guard cluster.spec.provider == .imported else {
            return (cluster.provenSpec.args, cluster.appliedSpec.storage.quota)
        }
        return await ImportedFlags(urls: Set(health.members.map(\.endpoint)), clients: members.map(\.client)).read()
    }

    /// How many members a copy gets: an odd number, which tolerates as many failures as the next even one.
    ///
    /// Members that do not answer count too, because they may only be restarting.
    var copySize: Int {
        let voters = health.members.count { !$0.isLearner }
        return min(7, voters - (voters + 1) % 2)
    }
    /// The etcd version of a copy: that of the record, or else the newest one that a member reports.
    var copyVersion: String? {
        let reported = samples.compactMap { sample in EtcdVersion(sample.version).map { ($0, sample.version) } }
        return cluster.spec.version ?? reported.max { $0.0 < $1.0 }?.1
    }
}

/// Finds the source and the destination of a migration by their current records.
struct MigrationEnds: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let members: MemberFinder
    let health: HealthObserver
    let engine: HTTPEngine

    /// The source.
    ///
    /// - Throws: `MigrationFailure` if its record is missing, if it is stopped, or if another cluster or no member answers.
    func source(of migration: EtcdMigration) async throws -> MigrationEnd {
        let cluster = try await record(migration.spec.sourceRef.name, "spec.sourceRef", of: migration)
        // A cut-over would freeze it, and stop the migration that fills it.
        guard !cluster.status.isFollowing else {
            throw MigrationFailure(
                MigrationFailure.clusterUnavailable,
                "EtcdCluster \"\(cluster.metadata.name)\" is a standby and serves no clients; migrate its source",
                .again)
        }
        let end = try await end(cluster, target: try await access.target(for: cluster), isRead: true)
        let expected = migration.status.sourceClusterID
        guard try end.belongs(to: expected) else {
            // A destination with data stays: it may be the only copy.
            let copy: String? = migration.status.applied.map {
                "\(migration.spec.destinationRef.name) keeps revision \($0) of the former cluster"
            }
            throw MigrationFailure(
                MigrationFailure.sourceReplaced,
                "EtcdCluster \"\(cluster.metadata.name)\" now belongs to cluster \(end.clusterID), but the migration "
                    + "started from cluster \(expected); \(copy ?? "create a new migration")",
                copy == nil ? .over : .again)
        }
        return end
    }

    /// The destination, at its private addresses until it serves clients.
    func destination(of migration: EtcdMigration) async throws -> MigrationEnd {
        let cluster = try await record(migration.spec.destinationRef.name, "spec.destinationRef", of: migration)
        var target = try await access.target(for: cluster)
        if let fence = cluster.status.restore?.fence, !fence.isEmpty {
            target.knownMembers = fence.sorted { $0.key < $1.key }.map { .init(name: $0.key, endpoint: $0.value) }
        }
        let end = try await end(cluster, target: target)
        let expected = migration.status.destinationClusterID
        guard try end.belongs(to: expected) else {
            throw MigrationFailure(
                MigrationFailure.destinationReplaced,
                "EtcdCluster \"\(cluster.metadata.name)\" now belongs to cluster \(end.clusterID), but the migration "
                    + "started with cluster \(expected); create a new migration",
                .over)
        }
        return end
    }

    /// The name under which migrations keep the members and clients of a cluster.
    static func listName(of cluster: String) -> String { "\(cluster) (migration)" }

    /// The source's record; nil if it does not exist.
    func sourceRecord(of migration: EtcdMigration) async throws -> EtcdCluster? {
        try await find(migration.spec.sourceRef.name, of: migration)
    }

    /// The destination's record; nil if it does not exist.
    func destinationRecord(of migration: EtcdMigration) async throws -> EtcdCluster? {
        try await find(migration.spec.destinationRef.name, of: migration)
    }

    func otherFreeze(than migration: EtcdMigration) async throws -> MigrationFailure? {
        migration.otherFreeze(among: try await store.list(EtcdMigration.self, in: migration.metadata.namespace))
    }

    /// The newest revision, or the index of the v2 store, confirmed by a quorum.
    func revision(of end: MigrationEnd, in migration: EtcdMigration) async throws -> Int64 {
        guard migration.spec.method == .v2ToV3 else { return try await end.revision() }
        let client = end.v2Client(engine)
        defer { client.close() }
        return Int64(clamping: try await client.index(isQuorum: true).index)
    }

    func find(_ name: String, of migration: EtcdMigration) async throws -> EtcdCluster? {
        try await store.find(EtcdCluster.self, named: name, in: migration.metadata.namespace)
    }

    private func record(_ name: String, _ field: String, of migration: EtcdMigration) async throws -> EtcdCluster {
        guard let record = try await find(name, of: migration) else {
            throw MigrationFailure(
                MigrationFailure.clusterMissing,
                "\(field): EtcdCluster \"\(name)\" does not exist in namespace \"\(migration.metadata.namespace)\"",
                .again
            )
        }
        if let retirement = record.status.retirement, retirement.state == .stopped {
            throw MigrationFailure(
                MigrationFailure.clusterUnavailable,
                "EtcdCluster \"\(name)\" is retired, and its members are stopped; \(retirement.successor) serves its "
                    + "clients", .again)
        }
        return record
    }

    /// How the controller gets the rights of root in a cluster that requires users.
    static func loginRemedy(for cluster: EtcdCluster) -> String {
        let hasCertificate: Bool = cluster.spec.provider == .imported && cluster.spec.tls != nil
        return "store a user with the role root in a Secret, and name it in spec.auth.secretRef of the EtcdCluster"
            + (hasCertificate && cluster.spec.auth == nil ? ", or such a user's certificate in spec.tls.secretRef" : "")
    }

    /// A cluster whose data `isRead` leaves out its doubted members.
    private func end(_ cluster: EtcdCluster, target: ClusterTarget, isRead: Bool = false) async throws -> MigrationEnd {
        let name = Self.listName(of: cluster.displayName)
        members.refresh(name)
        let health = await self.health.observe(target, named: name, timeout: .seconds(5))
        let serving = health.members.filter {
            !$0.isLearner && $0.linearizableRead.answer != nil && !(isRead && cluster.status.avoids($0.id))
        }
        if serving.isEmpty, health.members.contains(where: { $0.linearizableRead.failure?.failureClass == .refused }) {
            throw MigrationFailure(
                MigrationFailure.userMissing,
                "EtcdCluster \"\(cluster.metadata.name)\" requires a user; \(Self.loginRemedy(for: cluster))",
                .again)
        }
        guard !serving.isEmpty else {
            throw MigrationFailure(
                MigrationFailure.clusterUnavailable,
                "no member of EtcdCluster \"\(cluster.metadata.name)\" serves; run "
                    + "\(cluster.metadata.command("describe ec \(cluster.metadata.name)"))", .again)
        }
        let leader = serving.compactMap { $0.status.answer?.answer.leader }.first
        let ordered = serving.sorted { ($0.id == leader ? 0 : 1, $0.name) < ($1.id == leader ? 0 : 1, $1.name) }
        return MigrationEnd(
            cluster: cluster, target: target, health: health,
            members: try ordered.map { ($0.name, try members.client(for: $0.endpoint, of: target)) })
    }
}
