import ControllerRuntime
import Etcd
import Members
import Model
import Hosts
import Observers
import Plans
import Replication
import Store

/// Checks source and destination before a migration starts; every failure names the figures and the remedy.
struct MigrationPreflight: MigrationJob {
    let work: MigrationWork
    let hosts: HostBoard
    let staging: SnapshotStaging
    let events: EventRecorder

    /// Runs all checks; the result `ended` asks for another run, because the destination is starting.
    ///
    /// - Throws: `MigrationFailure`.
    func run() async throws -> MigrationResult {
        try await requireNoRetirement()
        let source = try await work.source()
        try requireHealth(of: source, "the source")
        try requireNoAlarm(at: source)
        try await requireKnownFreezes(at: source)
        if migration.spec.method != .v2ToV3 { try await checkUsers(of: source) }
        if migration.spec.cutover.mode != .never,
            let failure = GatewayHandover.objection(migration, try await work.gateways.moving(with: migration))
        {
            throw failure
        }
        guard let record = try await work.ends.destinationRecord(of: migration) else {
            guard migration.spec.method.restoresDestination || migration.spec.createsEmptyDestination else {
                throw MigrationFailure(
                    MigrationFailure.clusterMissing,
                    "spec.destinationRef: EtcdCluster \"\(migration.spec.destinationRef.name)\" does not exist; "
                        + "method \(migration.spec.method.rawValue) needs an existing cluster"
                        + (migration.spec.method == .copy ? ", or spec.destination to create one" : ""),
                    .again)
            }
            try await requireVersion(migration.spec.destination?.version ?? source.copyVersion, from: source)
            try await requireRoom(source)
            let flags = await source.flags()
            try requireQuota(migration.spec.destination?.quota ?? flags.quota, source)
            warnOfLimits(
                flags.args, flags.args.merging(migration.spec.destination?.args ?? [:]) { $1 },
                "create the migration again with the source's value in spec.destination.args")
            return .fit(source: source.clusterID, destination: "")
        }
        if migration.spec.cutover.mode != .never,
            let failure = GatewayHandover.objection(to: record, try await work.gateways.moving(with: migration))
        {
            throw failure
        }
        switch migration.spec.method {
        case .exact, .snapshot:
            guard try await DestinationCheck(work: work).isFillable(record) else { return .ended }
            var filled: EtcdCluster = record
            if !record.hasRestore {
                // It gets new members, and inherits what its spec leaves open.
                filled.status = EtcdClusterStatus()
                filled.succeed(source.cluster, without: migration.spec.destination?.without ?? [])
            }
            try await requireVersion(filled.spec.version, from: source, in: filled)
            try await requireRoom(source, in: filled)
            try requireQuota(filled.appliedSpec.storage.quota, source, in: filled)
            warnOfLimits(await source.flags().args, filled.spec.args, Self.changeFlags(of: filled))
            return .fit(source: source.clusterID, destination: "")
        case .copy, .v2ToV3:
            guard try DestinationCheck(work: work).takesKeys(record) else { return .ended }
            if let failure = migration.rollbackFreeze(
                of: migration.spec.destinationRef, reason: "DestinationFrozen",
                among: try await work.ends.store.list(EtcdMigration.self, in: migration.metadata.namespace))
            {
                throw failure
            }
            let destination = try await work.destination()
            try requireHealth(of: destination, "the destination")
            try requireNoAlarm(at: destination)
            // The v2 store of a cluster may be migrated into the same cluster.
            guard destination.clusterID != source.clusterID || migration.spec.method == .v2ToV3 else {
                throw refusal("SameCluster", "source and destination are the same cluster, \(source.clusterID)", .over)
            }
            if migration.spec.method == .copy {
                warnOfLimits(
                    await source.flags().args, await destination.flags().args, Self.changeFlags(of: record))
            }
            return .fit(source: source.clusterID, destination: destination.clusterID)
        }
    }

    /// Warns if clients can send requests to the source that the destination will reject.
    ///
    /// The migration continues, because it is not known whether clients send such requests.
    private func warnOfLimits(_ source: [String: String], _ destination: [String: String], _ remedy: String) {
        guard let problem = MigrationLimits.problem(source: source, destination: destination, remedy: remedy) else {
            return
        }
        events.warning(migration, "LimitsLower", problem)
    }

    private static func changeFlags(of destination: EtcdCluster) -> String {
        let name = destination.metadata.name
        return destination.spec.provider == .local
            ? "set the source's value in spec.args of EtcdCluster \"\(name)\""
            : "start the members of \(name) with the source's value, unless their environment already sets it"
    }

    private func refusal(
        _ reason: String, _ text: String, _ course: MigrationFailure.Course = .again
    ) -> MigrationFailure {
        MigrationFailure(reason, text, course)
    }

    /// The place of a setting of the destination; `spec.destination` has no effect once its record exists.
    private static func setting(_ wish: String, or field: String, of record: EtcdCluster?) -> String {
        record.map { "spec.\(field) of EtcdCluster \"\($0.metadata.name)\"" } ?? "spec.destination.\(wish)"
    }

    /// A retired cluster has old data, and stays frozen; only its own way back may use it.
    func requireNoRetirement() async throws {
        guard migration.spec.reverses == nil else { return }
        for name in [migration.spec.sourceRef.name, migration.spec.destinationRef.name] {
            guard let cluster = try await work.ends.find(name, of: migration),
                let retirement = cluster.status.retirement
            else { continue }
            let owner: EtcdMigration? = try await work.ends.store.find(
                EtcdMigration.self, named: retirement.migration, in: migration.metadata.namespace)
            let release: String = Self.release(of: cluster, retirement, owner: owner)
            let isSource: Bool = name == migration.spec.sourceRef.name
            let remedy: String =
                isSource
                ? "create a migration from \(retirement.successor), or release \(name)"
                : migration.spec.method.restoresDestination
                    ? "method \(migration.spec.method.rawValue) needs a new cluster, so create a migration to another "
                        + "name. To release \(name) for other uses"
                    : "create a migration to another cluster, or release \(name)"
            throw refusal(
                "ClusterRetired",
                retirement.state == .releasing
                    ? "EtcdCluster \"\(name)\" is being released; the migration waits until its retirement has ended"
                    : "EtcdCluster \"\(name)\" is retired, and \(retirement.successor) serves its clients; \(remedy): "
                        + release)
        }
    }

    /// The steps that end a retirement; `owner` is the stored migration with the name in it.
    private static func release(
        of cluster: EtcdCluster, _ retirement: ClusterRetirement, owner: EtcdMigration?
    ) -> String {
        let annotate: ShellCommand = retirement.releaseCommand(for: cluster.metadata)
        guard let owner, owner.metadata.uid == retirement.migrationUID else { return "run \(annotate)" }
        // Admission refuses Released beside spec.wayBack.
        guard owner.status.phase == .completed, !owner.spec.wayBack else {
            return "run \(owner.metadata.command("delete em \(owner.metadata.name)")), and then \(annotate)"
        }
        return "set spec.cutover.source of EtcdMigration \"\(owner.metadata.name)\" to Released"
    }

    /// Requires that all voting members serve, and that none is known to hold other data.
    private func requireHealth(of end: MigrationEnd, _ which: String) throws(MigrationFailure) {
        let voters = end.health.members.filter { !$0.isLearner }
        let name = end.cluster.metadata.name
        let describe = end.cluster.metadata.command("describe ec \(name)")
        guard end.silent.isEmpty else {
            let missing = voters.filter { $0.linearizableRead.answer == nil }.map(\.name).sorted()
            throw refusal(
                "NotHealthy",
                "only \(end.members.count) of \(voters.count) members of \(which) \"\(name)\" serve; run \(describe) "
                    + "to see the state of \(missing.joined(separator: ", ")); remove a member that is lost")
        }
        if end.cluster.status.inspections.contains(where: { $0.type == .consistency && $0.verdict == .diverged }) {
            throw refusal(
                "MembersDiffer",
                "the members of \(which) \"\(name)\" hold different data; run \(describe) and follow the remedy of "
                    + "the finding")
        }
    }

    /// An alarm stops writes; while one is active, etcd 3.4 and 3.5 skip some permission checks.
    ///
    /// The freeze of another migration is checked before the cut-over.
    private func requireNoAlarm(at end: MigrationEnd) throws(MigrationFailure) {
        let alarm = end.samples.flatMap(\.alarms).first { !$0.isFreeze }
        guard let problem = alarm.map({ "the alarm \($0.kind.rawValue)" }) ?? end.samples.flatMap(\.errors).first else {
            return
        }
        let name = end.cluster.metadata.name
        throw refusal(
            "AlarmActive",
            "a member of EtcdCluster \"\(name)\" reports \(problem); run "
                + "\(end.cluster.metadata.command("describe ec \(name)")) and follow the remedy of the finding")
    }

    /// A freeze of a former controller may mean that the clients have already moved, and have written newer data.
    private func requireKnownFreezes(at source: MigrationEnd) async throws {
        let tags: Set<MemberID> = Set(source.samples.flatMap(\.alarms).filter(\.isFreeze).map(\.memberID))
        guard !tags.isEmpty,
            !tags.isSubset(of: try await work.ends.store.list(EtcdMigration.self, in: nil).flatMap(\.knownTags))
        else { return }
        let name: String = source.cluster.metadata.name
        throw refusal(
            "SourceFrozen",
            "a migration that has no record here has frozen EtcdCluster \"\(name)\", so another cluster may have newer "
                + "data; if that move is complete, remove this migration. Otherwise run "
                + "\(source.cluster.metadata.command("describe ec \(name)")) and follow the remedy of the finding")
    }

    /// If requests need a user, the controller needs rights, and an alarm would weaken the permission checks.
    private func checkUsers(of source: MigrationEnd) async throws {
        let isEnabled: Bool
        do {
            isEnabled = try await SourceFreeze.hasAuthentication(source.endpoints)
        } catch {
            throw refusal(
                MigrationFailure.clusterUnavailable,
                "the controller cannot find out whether the source requires users: \(error)")
        }
        guard isEnabled else { return }
        try await requireRights(at: source)
        if migration.spec.method.restoresDestination, source.cluster.spec.auth == nil {
            try requireLogin(at: try await work.ends.destinationRecord(of: migration))
        }
        guard migration.spec.cutover.freeze != .alarm || migration.spec.cutover.mode == .never else {
            let (cause, remedy) = SourceFreeze.unsafeWithUsers(movesGateways: migration.spec.movesGateways)
            throw refusal("FreezeUnsafe", "\(cause); \(remedy)")
        }
    }

    /// Asks etcd whether the controller may do what the method needs, be its login a password or a certificate.
    func requireRights(at source: MigrationEnd) async throws {
        let needsRoot: Bool = migration.spec.method.restoresDestination
        let isAllowed: Bool = try await source.endpoints.perform { (client) async throws(EtcdError) in
            do throws(EtcdError) {
                if needsRoot {
                    // Like a snapshot, the list of users is only for the role root.
                    _ = try await client.users()
                } else {
                    // etcd checks the permission before the revision, and then reads no key.
                    _ = try await client.range(RangeRequest(.all, content: .countOnly, revision: .max))
                }
                return true
            } catch {
                switch error.code {
                case .futureRevision: return true
                case .unauthenticated, .permissionDenied, .authPrecondition: return false
                default: throw error
                }
            }
        }
        guard !isAllowed else { return }
        throw refusal(
            MigrationFailure.userMissing,
            "method \(migration.spec.method.rawValue) needs a user of EtcdCluster \"\(source.cluster.metadata.name)\" "
                + "that \(needsRoot ? "has the role root" : "may read all keys"); "
                + MigrationEnds.loginRemedy(for: source.cluster))
    }

    /// Requires that the controller can log in at a destination that gets the users of a source without a password.
    ///
    /// It does so with a certificate (`CertificateStep.clients`), which needs TLS.
    func requireLogin(at record: EtcdCluster?) throws(MigrationFailure) {
        let wish: MigrationDestination = migration.spec.destination ?? MigrationDestination()
        let remedy: String
        if let record {
            let inherits: Bool = record.spec.restore.map { $0.inherit == true && !$0.without.contains("tls") } ?? true
            guard record.spec.auth == nil, record.spec.tls == nil, !inherits else { return }
            remedy = "set spec.tls or spec.auth.secretRef of EtcdCluster \"\(record.metadata.name)\""
        } else {
            guard wish.authSecretRef == nil, wish.without.contains("tls") else { return }
            remedy =
                "remove tls from spec.destination.without, or name a Secret with the password of a user that has the "
                + "role root in spec.destination.authSecretRef"
        }
        throw refusal(
            MigrationFailure.userMissing,
            "the destination gets the users of the source, and the controller logs in with a certificate, which needs "
                + "TLS; \(remedy)")
    }

    /// A member with an older minor version cannot read the data of a newer one, and some versions lose leases.
    private func requireVersion(
        _ wanted: String?, from source: MigrationEnd, in record: EtcdCluster? = nil
    ) async throws {
        let field: String = Self.setting("version", or: "version", of: record)
        let versions = source.samples.compactMap { EtcdVersion($0.version) }
        guard let newest = versions.max() else {
            throw refusal("VersionUnknown", "no member of the source reported its version")
        }
        guard let text = wanted, let version = EtcdVersion(text) else { return }
        guard migration.spec.method == .copy || (version.major, version.minor) >= (newest.major, newest.minor) else {
            throw refusal(
                "VersionTooOld",
                "the source runs etcd \(newest), whose data etcd \(version) cannot read; set \(field) "
                    + "to \(newest.major).\(newest.minor) or newer, or create a migration with method Copy")
        }
        // The Pods of a pool do not exist yet; the destination shows a version that they lack.
        if pool(after: source) == nil { try await requireInstalled(text) }
        // Before 3.4.20, and from 3.5.0 to 3.5.2, etcd loses leases with negative IDs at a restart (etcd pull request
        // 14239).
        guard version.losesNegativeLeases else { return }
        let leases: [Int64]
        do {
            leases = try await source.endpoints.perform { (client) async throws(EtcdError) in
                try await client.leases(timeout: .seconds(30))
            }
        } catch {
            throw refusal("LeasesUnknown", "the source's leases could not be listed: \(error)")
        }
        let negative = leases.count { $0 < 0 }
        guard negative == 0 else {
            throw refusal(
                "LeasesAtRisk",
                "\(negative.counted("lease of the source has", "leases of the source have")) a negative ID, which etcd \(version) loses at a restart; set "
                    + "\(field) to \(version.minor < 5 ? "3.4.20" : "3.5.3") or newer")
        }
    }

    /// The pool of a new destination; nil for machines.
    private func pool(after source: MigrationEnd) -> String? {
        let (wish, inherited) = (migration.spec.destination, source.cluster.spec.pool)
        return wish?.pool ?? (inherited.isEmpty || wish?.without.contains("placement") == true ? nil : inherited)
    }

    /// Requires that a machine has the version, so that members can run there.
    private func requireInstalled(_ version: String) async throws {
        let machines = hosts.machines
        var missing: AccessProblem?
        for machine in machines {
            do {
                _ = try await hosts.version(version, on: machine)
                return
            } catch let problem as AccessProblem {
                missing = missing ?? problem
            } catch  where machines.count > 1 && !(error is CancellationError) {
                // A machine that does not answer may have it.
                return
            }
        }
        guard let missing else { return }
        throw refusal(missing.reason, "the destination cannot start: \(missing.description)")
    }

    /// A destination at its quota rejects writes and never reaches the source's revision.
    private func requireQuota(
        _ quota: ByteCount?, _ source: MigrationEnd, in record: EtcdCluster? = nil
    ) throws(MigrationFailure) {
        // etcd's own default, 2 GiB (`DefaultQuotaBytes`).
        let quota = quota?.bytes ?? 2 << 30
        let size = source.health.members.compactMap { $0.status.answer?.answer.dbSize }.max() ?? 0
        guard Double(size) < 0.9 * Double(quota) else {
            throw refusal(
                "QuotaTooSmall",
                "the source's database has \(ByteCount(size).rounded), but the quota of the destination is "
                    + "\(ByteCount(quota).rounded); increase \(Self.setting("quota", or: "storage.quota", of: record))")
        }
    }

    /// Requires free disk space for the data of the source in the destination, which may have no record yet.
    private func requireRoom(_ source: MigrationEnd, in record: EtcdCluster? = nil) async throws {
        var planned = EtcdCluster()
        planned.spec.version = migration.spec.destination?.version ?? source.copyVersion
        planned.spec.size = migration.spec.destination?.size ?? source.copySize
        planned.spec.place(in: pool(after: source))
        let size = source.health.members.compactMap { $0.status.answer?.answer.dbSize }.max() ?? 0
        var destination = record ?? planned
        let gateways = try await work.gateways.moving(with: migration)
        var protection = SourceProtection()
        protection.name = source.cluster.metadata.name
        protection.networkEndpoint =
            CopySource(of: migration, record: source.cluster, gateways: gateways)?.networkEndpoint ?? ""
        destination.status.source = protection
        try requireReach(of: destination, from: protection)
        try await requireRoom(size, in: destination)
    }

    /// Requires that clients on other machines can reach the destination, unless a user accepts that they cannot.
    func requireReach(of destination: EtcdCluster, from source: SourceProtection) throws(MigrationFailure) {
        let dropped = (migration.spec.destination?.without ?? []) + (destination.spec.restore?.without ?? [])
        guard !source.networkEndpoint.isEmpty, !dropped.contains("placement") else { return }
        var isOnLoopback = destination.networkEndpoint == nil
        if destination.plannedMembers.isEmpty {
            // `requireRoom` reports that no machine fits.
            let machines = try? hosts.placement(for: destination).spread(destination.spec.size ?? 3)
            isOnLoopback = destination.spec.pool.isEmpty && machines?.first?.isLoopback == true
        }
        guard isOnLoopback else { return }
        throw refusal(
            "NotReachable",
            "clients reach \(source.name) at \(source.networkEndpoint), but the destination would listen only on a "
                + "loopback address; add a machine, or start the controller with --member-address. If all clients run "
                + "on the controller's machine, create the migration with --without placement")
    }

    /// Requires free disk space for a database on the machines of the destination's members, or on those that they
    /// would get now, and for the recorded changes on the controller's machine.
    func requireRoom(_ size: Int64, in destination: EtcdCluster) async throws {
        var cluster = destination
        if cluster.plannedMembers.isEmpty {
            var placement = hosts.placement(for: cluster)
            placement.dataSize = size
            var machines: [HostView] = []
            do throws(ChangeRefusal) {
                machines = try placement.spread(cluster.spec.size ?? 3)
            } catch {
                // The destination itself waits for machines that may answer soon.
                guard error.reason == Placement.waiting else { throw refusal(error.reason, error.description) }
            }
            cluster.status.members = machines.enumerated().map { index, machine in
                var member = MemberStatus()
                (member.name, member.host, member.peerURL) = ("\(index)", machine.name, "-")
                return member
            }
        }
        do {
            try await staging.requireRoom(for: cluster, backupSize: Int(size), isReplayed: false)
            // The source's changes are recorded on this machine, also if no member runs here.
            cluster.status.members.removeAll { $0.hostName != hosts.own.name }
            try await staging.requireRoom(for: cluster, backupSize: Int(size), isReplayed: true)
            guard cluster.plannedMembers.isEmpty, migration.spec.method == .exact else { return }
            let space = try await hosts.own.space()
            guard space.available >= Int(size) else {
                throw NodeError.insufficientSpace(
                    directory: space.directory, available: space.available, needed: Int(size))
            }
        } catch {
            throw refusal("NoSpace", "\(error)")
        }
    }
}

extension EtcdVersion {
    /// Whether leases with negative IDs are lost at a restart.
    fileprivate var losesNegativeLeases: Bool {
        switch (major, minor) {
        case (3, 5): patch < 3
        case (3, 4): patch < 20
        default: (major, minor) < (3, 4)
        }
    }
}
