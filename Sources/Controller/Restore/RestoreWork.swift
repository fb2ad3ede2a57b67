import Archive
import ControllerRuntime
import Etcd
import Members
import Model
import Hosts
import Inspectors
import Observers
import Plans
import Replication
import Store

/// The work of a phase of a restore; it can be repeated from the start at any time.
struct RestoreWork: Job {
    let name: String
    let cluster: EtcdCluster
    let restore: ClusterRestoreStatus
    let local: LocalProvider
    let sources: RestoreSources
    let origins: BackupOrigins
    let finder: MemberFinder
    let observer: HealthObserver
    let users: UserKeeper

    /// How long the members may take to form a cluster before the phase fails and is retried.
    private static let patience = Duration.seconds(180)
    /// After this time, the state of a process is no longer that of an earlier attempt.
    private static let firstStart: Duration = .seconds(3)

    /// Does the work of the stored phase.
    func run(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        let fetch = RestoreFetch(
            cluster: cluster, restore: restore, local: local, sources: sources, origins: origins,
            report: { handle.report($0, $1) })
        return switch restore.phase {
        case .fetching where cluster.isRaised(restore): try await raise(handle)
        case .fetching where cluster.spec.restore?.migrationRef != nil: try await fetch.seed(for: migration())
        case .fetching: try await fetch.stage()
        case .restoring: try await makeDirectories(handle)
        case .starting: try await start(handle)
        case .proving: try await prove(handle)
        case .opening: try await open(handle)
        case .pending, .following, .succeeded, .failed: RestoreResult()
        }
    }

    /// Creates and verifies the members' data directories; each gets its final name by one rename after that.
    private func makeDirectories(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        handle.report(0, "creating the data directories")
        let count = cluster.plannedMembers.count
        try await local.staging.createData(of: cluster, matching: restore.figures) { made in
            handle.report(
                Double(made) / Double(count),
                "\(made) of \(count.counted("data directory", "data directories")) created and verified")
        }
        return RestoreResult()
    }

    /// Runs the members at private addresses until all of them serve.
    private func serveFenced(_ handle: JobHandle<RestoreProgress>) async throws -> (HealthObservation, ClusterTarget) {
        var target = try await sources.access.target(for: cluster)
        target.knownMembers = restore.fence.sorted { $0.key < $1.key }.map { .init(name: $0.key, endpoint: $0.value) }
        target.expectedClusterID = nil
        // A raise replaces the data of all members, so it needs only the quorum that has failed over.
        let isFailover = try await isFailover() || restore.phase == .fetching
        let health = try await waitUntilServing(target, isFailover: isFailover, handle) {
            try await local.executor.perform(.runFenced(restore.fence), for: cluster)
        }
        return (health, target)
    }

    /// Runs the members at private addresses, and checks the data of each.
    private func start(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        var (health, target) = try await serveFenced(handle)
        if cluster.mayRecoverFormerUsers,
            try await users.renew(in: cluster, behind: restore.fence, hasUsers: restore.authEnabled)
        {
            (health, target) = try await serveFenced(handle)
        }
        let id = try await judge(health, target)
        if restore.opensInPlace(cluster), restore.leases ?? 0 > 0 { try await renewLeases(health, target) }
        return RestoreResult(clusterID: id)
    }

    /// Transfers the leadership, because a new leader gives all leases their full time again.
    private func renewLeases(_ health: HealthObservation, _ target: ClusterTarget) async throws {
        let leader = health.members.lazy.compactMap { $0.status.answer?.answer.leader }.first { $0 != .noMember }
        guard let own = health.members.first(where: { $0.id == leader }),
            let next = health.members.first(where: { $0.id != leader })?.id
        else { return }
        try await finder.client(for: own.endpoint, of: target).moveLeader(to: next)
    }

    /// Whether so many members are enough to continue after some time; a failover does not wait for all of them.
    static func areEnough(_ serving: Int, of count: Int, after waited: Duration, isFailover: Bool) -> Bool {
        serving == count || isFailover && serving > count / 2 && waited >= .seconds(15)
    }

    /// Keeps the members running until all of them serve, or enough for a failover.
    private func waitUntilServing(
        _ target: ClusterTarget, isFailover: Bool, _ handle: JobHandle<RestoreProgress>,
        _ run: () async throws -> Void
    ) async throws -> HealthObservation {
        let name: String = "\(cluster.displayName) (\(restore.phase == .opening ? "opening" : "fenced"))"
        defer { finder.forget(name) }
        let start: ContinuousClock.Instant = handle.clock.instant
        // The fence can still name a member that has left just before the opening.
        let planned: Int = cluster.plannedMembers.count
        let addresses: String = restore.phase == .opening ? "their final addresses" : "private addresses"
        while true {
            do {
                try await run()
            } catch  where isFailover && !(error is CancellationError) {
                // The other members were started.
            }
            finder.refresh(name)
            let health = await observer.observe(target, named: name, timeout: .seconds(3))
            try Task.checkCancellation()
            let serving = health.members.filter(serves)
            handle.report(
                0.8 * Double(serving.count) / Double(max(1, planned)),
                "\(serving.count) of \(planned.counted("member serves", "members serve")) at \(addresses)")
            // A failover may interrupt the replacement of a member.
            let count = isFailover ? health.members.count { !$0.isLearner } : planned
            let areEnough = Self.areEnough(
                serving.count, of: count, after: handle.clock.instant - start, isFailover: isFailover)
            if areEnough, isFailover ? !serving.isEmpty : health.members.count == count { return health }
            // A migration reports at once that its destination cannot start.
            let isAwaited: Bool = cluster.spec.restore?.migrationRef != nil && !isFailover
            if isAwaited, handle.clock.instant - start >= Self.firstStart,
                let views = try? await local.processes.views(of: cluster), views.values.contains(where: \.cannotStart)
            {
                throw Self.failure(serving: serving.count, of: planned, views)
            }
            if handle.clock.instant - start >= Self.patience {
                let views = try await local.processes.views(of: cluster)
                // A member that reads its data accepts connections, but does not answer yet.
                let areReading =
                    views.allSatisfy { $0.value.pid != nil } && health.members.contains { $0.status.answer == nil }
                guard areReading, handle.clock.instant - start < MemberLimits.start else {
                    throw Self.failure(serving: serving.count, of: planned, views)
                }
            }
            let waited: Duration = handle.clock.instant - start
            try await handle.clock.sleep(for: min(.milliseconds(300), .milliseconds(30) + waited / 50))
        }
    }

    private static func failure(serving: Int, of planned: Int, _ views: [String: ProcessView]) -> RestoreFailure {
        let why: [String] = views.filter { !$0.value.message.isEmpty }.map { "\($0.key): \($0.value.message)" }.sorted()
        // Members with the same flags fail with the same words.
        let shown: [String] = views.values.allSatisfy { $0.trouble == .settingsRefused } ? Array(why.prefix(1)) : why
        return RestoreFailure(
            "MembersDoNotServe",
            (["\(serving) of \(planned.counted("restored member serves", "restored members serve"))"] + shown).joined(
                separator: "; "),
            .again)
    }

    /// Whether a member has a quorum with the others.
    ///
    /// A request for a user counts as an answer: etcd confirms a read with a quorum before it checks permissions
    /// (`EtcdServer.Range`).
    private func serves(_ member: MemberHealth) -> Bool {
        if member.linearizableRead.answer != nil { return true }
        return restore.authEnabled && member.linearizableRead.failure?.failureClass == .refused
    }

    /// Whether the members can be asked for their hashes: they need no user, or the record names one.
    private var membersAnswer: Bool { !restore.authEnabled || cluster.spec.auth != nil }

    /// Proves that the members form one new cluster with the content and revision of the backup, and take a write.
    ///
    /// - Returns: The cluster ID; nil if the members answer a Status only to a user that the record does not name. Then
    ///   the files prove the content after the members have stopped.
    private func judge(_ health: HealthObservation, _ target: ClusterTarget) async throws -> ClusterID? {
        // All members, or a quorum in a failover.
        let members: [MemberHealth] = health.members.filter(serves)
        let expected: MemberProof.Figures = try expectedFigures(of: members, hasUser: target.credentials != nil)
        // The leader comes last, because hashing stops a member's writes.
        let leader: MemberID? = members.compactMap { $0.status.answer?.answer.leader }.first
        for isLeader in [false, true] {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for member in members where (member.id == leader) == isLeader {
                    group.addTask { try require(try await proof(of: member, in: target, expected: expected)) }
                }
                try await group.waitForAll()
            }
        }
        return expected.cluster
    }

    private var isMigration: Bool { cluster.spec.restore?.migrationRef != nil }
    private var removal: ShellCommand { cluster.metadata.command("delete ec \(cluster.metadata.name)") }

    /// The figures for which the running members can be asked.
    private func expectedFigures(of members: [MemberHealth], hasUser: Bool) throws -> MemberProof.Figures {
        let isStatusRefused: Bool = members.allSatisfy { $0.status.failure?.failureClass == .refused }
        // The password in the Secret can be newer than the backup, and a new controller creates the Secret only later.
        let isUserRefused: Bool =
            membersAnswer && !isMigration && (!hasUser || members.contains { $0.linearizableRead.answer == nil })
        if restore.authEnabled, isStatusRefused || isUserRefused { return MemberProof.Figures() }
        let samples: [StatusSample] = members.compactMap { $0.status.answer?.answer }
        guard let id = samples.first?.clusterID, Set(samples.map(\.memberID)).count == members.count else {
            throw RestoreFailure("ProofFailed", "the restored members do not form one cluster; run \(removal)", .over)
        }
        var expected: MemberProof.Figures = MemberProof.Figures(cluster: id, revision: restore.revision ?? 0)
        // A migration compares source and destination before clients are served.
        guard !isMigration, membersAnswer else { return expected }
        guard let keys = restore.keys, let hash = restore.hashKV else {
            throw RestoreFailure("ProofFailed", "the figures of the backup are unknown; run \(removal)", .over)
        }
        expected.keys = keys
        expected.hash = MemberProof.Hash(hash, compactRevision: restore.compactRevision ?? -1)
        return expected
    }

    private func proof(of member: MemberHealth, in target: ClusterTarget, expected: MemberProof.Figures) async throws
        -> MemberProof
    {
        let sample: StatusSample? = member.status.answer?.answer
        var proof: MemberProof = MemberProof(
            of: member.name, expected: expected,
            served: MemberProof.Figures(cluster: sample?.clusterID, revision: sample?.revision), write: .waived)
        guard proof.flaw == nil || proof.flaw == .unread else { return proof }
        // A migration writes all the time. A recovery has warned about its quota, and a write would only raise the alarm.
        let isRecovery: Bool = cluster.recoveredChoice != nil
        if !isMigration, !isRecovery || cluster.restoredQuota.takesWrite(at: restore.size?.bytes ?? 0) {
            var anonymous: ClusterTarget = target
            anonymous.credentials = nil
            proof.write = await MemberProof.Write(
                at: try finder.client(for: member.endpoint, of: anonymous), timeout: .seconds(30))
        }
        // The former members of a recovery have stopped, and these serve reads and deletions at least.
        if isRecovery, proof.write == .noSpace {
            sources.events.warning(
                cluster, "RestoredDataLimited", "\(member.name) rejects writes; raise spec.storage.quota")
            proof.write = .waived
        }
        guard expected.hash != nil, let revision = expected.revision, proof.write != .corrupt else { return proof }
        let client: EtcdClient = try finder.client(for: member.endpoint, of: target)
        async let keys: Int64 = client.count(.all, revision: revision, isSerializable: true, timeout: .seconds(300))
        let hash: HashKV = try await client.hashKV(revision: revision, timeout: .seconds(300))
        proof.served.hash = MemberProof.Hash(KeyspaceHash(hash, at: revision))
        proof.served.keys = try await keys
        return proof
    }

    private func require(_ proof: MemberProof) throws {
        guard let flaw = proof.flaw, let problem = proof.problem else { return }
        switch flaw {
        case .noSpace:
            throw RestoreFailure(
                "QuotaExceeded",
                "\(problem) of \(cluster.restoredQuota.size); raise the quota of the cluster, or delete keys", .over)
        case .writeFailed, .unread, .uncompared: throw RestoreFailure("MembersDoNotServe", problem, .again)
        case .otherCluster, .behind, .otherContent, .differs, .corrupt:
            throw RestoreFailure("ProofFailed", "\(problem); run \(removal) and restore another backup", .over)
        }
    }

    /// Stops the members, and verifies their files if the members could not be asked for their hashes.
    private func prove(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        handle.report(0, "stopping the members")
        // Clients do not know the members yet, so a handover of the leadership is not necessary.
        try await local.executor.perform(.stop(grace: .milliseconds(200)), for: cluster)
        guard cluster.status.clusterID.isEmpty || !membersAnswer else { return RestoreResult() }
        let members = cluster.plannedMembers
        for (index, member) in members.enumerated() {
            handle.report(Double(index) / Double(members.count), "verifying the database of \(member.name)")
            try await local.staging.verifyData(of: member, in: cluster, matching: restore.figures)
        }
        return RestoreResult()
    }

    /// Stages a snapshot of the members, which run at private addresses meanwhile, with a higher revision.
    private func raise(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        let bump = restore.revisionBump ?? 0
        let (health, target) = try await serveFenced(handle)
        let newest = health.members.max {
            $0.status.answer?.answer.revision ?? 0 < $1.status.answer?.answer.revision ?? 0
        }
        guard let newest, let version = newest.status.answer?.answer.version else {
            throw RestoreFailure("MembersDoNotServe", "no member reports its revision", .again)
        }
        handle.report(0.8, "raising the revision by \(bump)")
        let client = try finder.client(for: newest.endpoint, of: target)
        let own = try await local.staging.stage(
            .member(
                client.endpoint, target.credentials, etcdVersion: version, subject: "the snapshot of \(newest.name)"),
            for: cluster)
        let raised = try await local.staging.raiseStaged(of: cluster, by: bump, etcdVersion: version)
        try await local.executor.perform(.stop(grace: FailoverRaise.grace), for: cluster)
        return RestoreResult(
            seed: DataFigures(own.figures, etcdVersion: version), replayed: DataFigures(raised), revisionBump: bump)
    }

    /// Restarts the members with their own flags and final addresses, and waits until all of them serve.
    ///
    /// A failover needs only a quorum: a machine of the destination may be lost together with the source.
    private func open(_ handle: JobHandle<RestoreProgress>) async throws -> RestoreResult {
        handle.report(0, "restarting the members at their final addresses")
        let isFailover = try await isFailover()
        let views = try await local.processes.views(of: cluster)
        // A member without a known process is stopped too: its host may run or restart it at the private address.
        var unstopped: [MemberStatus] = []
        if isFailover, views.values.contains(where: \.isUnknown) {
            unstopped = cluster.hostedMembers
        } else {
            // Until all members serve again, the destination falls behind. What a killed member lacks is replayed.
            try await local.executor.perform(.stop(grace: .milliseconds(200)), for: cluster)
        }
        let target = try await sources.access.target(for: cluster)
        let health = try await waitUntilServing(target, isFailover: isFailover, handle) {
            unstopped = try await stopReachable(unstopped)
            try await local.executor.perform(.run(), for: cluster)
        }
        return RestoreResult(clusterID: health.members.compactMap { $0.status.answer?.answer.clusterID }.first)
    }

    /// Stops these members, and returns those whose hosts have not confirmed it.
    private func stopReachable(_ members: [MemberStatus]) async throws -> [MemberStatus] {
        guard !members.isEmpty else { return [] }
        for member in members { try await local.executor.perform(.stopMember(member), for: cluster) }
        let views: [String: ProcessView] = try await local.processes.views(of: cluster)
        return members.filter { views[$0.name]?.phase != .stopped || views[$0.name]?.pid != nil }
    }

    /// Whether the cluster replaces a lost source.
    private func isFailover() async throws -> Bool {
        // The migration may be deleted while the revision is raised.
        guard cluster.spec.restore?.migrationRef != nil, !cluster.isRaised(restore) else { return false }
        return try await migration().givesUpSource
    }

    private func migration() async throws -> EtcdMigration {
        try await sources.store.get(
            EtcdMigration.self, named: cluster.spec.restore?.migrationRef?.name ?? "", in: cluster.metadata.namespace)
    }
}

extension JobHandle where Progress == RestoreProgress {
    fileprivate func report(_ part: Double, _ message: String) { report(RestoreProgress(part: part, message: message)) }
}
