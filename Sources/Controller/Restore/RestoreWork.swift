import Archive
import ControllerRuntime
import Etcd
import Members
import Model
import Hosts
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
        try await liftFreezes(health, target)
        let id = try await judge(health, target)
        if cluster.isDrill { try await tryWrite(health, target) }
        if restore.opensInPlace(cluster), restore.leases ?? 0 > 0 { try await renewLeases(health, target) }
        return RestoreResult(clusterID: id)
    }

    /// Proves that the member of a trial restore takes a write under the quota of its source.
    ///
    /// A trial restore has no user. etcd checks its quota before the user, so a request for one also proves that there is
    /// room (`quotaKVServer.Put`).
    private func tryWrite(_ health: HealthObservation, _ target: ClusterTarget) async throws {
        for member in health.members {
            let client: EtcdClient = try finder.client(for: member.endpoint, of: target)
            do {
                try await client.put("/lodestone/trial-restore", "written")
            } catch {
                if restore.authEnabled, [.unauthenticated, .permissionDenied].contains(error.code) { continue }
                guard error.code == .noSpace else { throw error }
                throw RestoreFailure(
                    "QuotaExceeded",
                    "the restored member rejects writes with the quota of \(cluster.restoredQuota.size); raise the quota "
                        + "of the cluster, or delete keys",
                    .over)
            }
        }
    }

    /// Transfers the leadership, because a new leader gives all leases their full time again.
    private func renewLeases(_ health: HealthObservation, _ target: ClusterTarget) async throws {
        let leader = health.members.lazy.compactMap { $0.status.answer?.answer.leader }.first { $0 != .noMember }
        guard let own = health.members.first(where: { $0.id == leader }),
            let next = health.members.first(where: { $0.id != leader })?.id
        else { return }
        try await finder.client(for: own.endpoint, of: target).moveLeader(to: next)
    }

    /// A snapshot or backup of a frozen cluster contains the alarm, which no record here would lift.
    private func liftFreezes(_ health: HealthObservation, _ target: ClusterTarget) async throws {
        let clients = try health.members.map { try finder.client(for: $0.endpoint, of: target) }
        guard let first = clients.first else { return }
        for tag in health.freezes.sorted() {
            try await SourceFreeze(EtcdEndpoints(first, Array(clients.dropFirst())), tag: tag).deactivate()
            let origin = cluster.spec.restore?.migrationRef == nil ? "backup" : "snapshot"
            sources.events.normal(
                cluster, "FreezeLifted",
                "the \(origin) comes from a cluster that a migration had frozen; the freeze was lifted here")
        }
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

    /// Checks that the members form one new cluster with the content and revision of the backup.
    ///
    /// - Returns: The cluster ID; nil if the members answer a Status only to a user that the record does not name. Then
    ///   the files prove the content after the members have stopped.
    private func judge(_ health: HealthObservation, _ target: ClusterTarget) async throws -> ClusterID? {
        // All members, or a quorum in a failover.
        let members = health.members.filter(serves)
        let samples = members.compactMap { $0.status.answer?.answer }
        if restore.authEnabled, members.allSatisfy({ $0.status.failure?.failureClass == .refused }) {
            return nil
        }
        // The password in the Secret can be newer than the backup.
        if restore.authEnabled, membersAnswer, cluster.spec.restore?.migrationRef == nil,
            members.contains(where: { $0.linearizableRead.answer == nil })
        {
            return nil
        }
        let removal = cluster.metadata.command("delete ec \(cluster.metadata.name)")
        guard let id = samples.first?.clusterID, Set(samples.map(\.clusterID)) == [id],
            Set(samples.map(\.memberID)).count == members.count
        else {
            throw RestoreFailure(
                "ProofFailed", "the restored members do not form one cluster; run \(removal)", .over)
        }
        let revision = restore.revision ?? 0
        if let behind = samples.first(where: { $0.revision < revision }) {
            throw RestoreFailure(
                "ProofFailed",
                "a restored member is at revision \(behind.revision), but the backup has revision \(revision); run "
                    + "\(removal)",
                .over)
        }
        // The file was verified, and source and destination are compared before clients are served.
        guard cluster.spec.restore?.migrationRef == nil else { return id }
        // If the record names no user for a cluster that requires one, the files are checked after the members have
        // stopped.
        guard membersAnswer else { return id }
        // The leader comes last, because hashing stops a member's writes.
        let leader: MemberID? = samples.first?.leader
        for isLeader in [false, true] {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for member in health.members where (member.id == leader) == isLeader {
                    group.addTask { try await compare(member, of: target, removal: removal) }
                }
                try await group.waitForAll()
            }
        }
        return id
    }

    /// Checks that a member has the HashKV and the number of keys of the backup.
    private func compare(_ member: MemberHealth, of target: ClusterTarget, removal: ShellCommand) async throws {
        let revision: Int64 = restore.revision ?? 0
        let client: EtcdClient = try finder.client(for: member.endpoint, of: target)
        async let counted: Int64 = client.count(.all, revision: revision, isSerializable: true, timeout: .seconds(300))
        let hash: HashKV = try await client.hashKV(revision: revision, timeout: .seconds(300))
        let keys: Int64 = try await counted
        guard Int64(hash.hash) == restore.hashKV, hash.compactRevision == restore.compactRevision ?? -1,
            keys == restore.keys
        else {
            throw RestoreFailure(
                "ProofFailed",
                "\(member.name) has \(keys.counted("key")) and HashKV \(hash.hash) at revision \(revision), but the backup "
                    + "has \(restore.keys ?? 0) and \(restore.hashKV ?? 0); run \(removal) and restore another backup",
                .over)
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
