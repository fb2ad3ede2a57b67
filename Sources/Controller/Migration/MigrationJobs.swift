import ControllerRuntime
import Model
import Plans
import Store

/// Starts, observes and stops the jobs of one migration.
///
/// The name of the replication job contains the number of the filling and the kind of addresses. So a replication to
/// former addresses is never mistaken for the current one. The same applies to the renewal of leases.
struct MigrationJobs {
    /// The names of the jobs.
    enum Name: Equatable {
        case check, record, follow, applyRecorded, keepLeases, prove, freeze, cutOver, lateWrites, remove, tidy, thaw,
            checkFreeze
    }

    let services: ControllerServices
    let migration: EtcdMigration
    /// Whether the destination's members run at their final addresses, according to its record.
    private(set) var isOpen = false

    init(services: ControllerServices, migration: EtcdMigration) {
        self.services = services
        self.migration = migration
    }

    /// Collects everything on which the next step depends.
    mutating func facts() async throws -> MigrationFacts {
        var facts = MigrationFacts()
        let record = try await MigrationEnds(services: services, migration: migration).destinationRecord()
        if let record, record.metadata.deletionTimestamp == nil,
            ["", record.metadata.uid].contains(migration.status.destinationUID)
        {
            facts.destinationUID = record.metadata.uid
            if record.spec.restore?.migrationRef?.name == migration.metadata.name {
                facts.restore = record.status.restore ?? ClusterRestoreStatus()
                // The members of an earlier filling are about to be quarantined.
                if facts.restore?.seeding != migration.status.seeding { facts.restore?.isOpen = false }
            }
        }
        isOpen = facts.restore?.isOpen ?? false
        let source = try await source()
        (facts.isSourceLeaving, facts.isSourceGone) = (source?.metadata.deletionTimestamp != nil, source == nil)
        // The index of a v2 store is no revision.
        if let seen = source?.status, seen.clusterID == migration.status.sourceClusterID,
            migration.spec.method != .v2ToV3, let revision = seen.revision, let time = seen.observedTime
        {
            facts.observedSource = MigrationFacts.Observation(
                revision: revision, time: seen.readyMembers > 0 ? time : nil)
        }
        facts.hasOtherControllers = services.store.standing != nil
        facts.progress = services.migrationBoard.progress(of: migration.metadata.uid)
        facts.check = await state(of: .check)
        facts.recording = await state(of: .record)
        facts.following = await state(of: .follow)
        facts.recovery = await state(of: .applyRecorded)
        facts.proof = await state(of: .prove)
        facts.freeze = await state(of: .freeze)
        facts.cutover = await state(of: .cutOver)
        facts.lateWrites = await state(of: .lateWrites)
        facts.removal = await state(of: .remove)
        facts.thaw = await state(of: .thaw)
        facts.freezeLook = await state(of: .checkFreeze)
        facts.seesFreeze = services.migrationBoard.seesFreeze(migration.freezeTag)
        facts.isFreezing = await isFreezing()
        let own = key(.follow)
        facts.isFormerFollowing = await services.migrations.jobs(of: migration).contains {
            $0.hasPrefix(Self.following) && $0 != own
        }
        return facts
    }

    /// Whether any cut-over attempt, including abandoned ones, may still raise the alarm.
    private func isFreezing() async -> Bool {
        for job in await services.migrations.jobs(of: migration)
        where job.hasPrefix(Self.freezing) || job.hasPrefix(Self.cutting) {
            switch await services.migrations.state(of: job, for: migration) {
            case .waiting, .running: return true
            case .finished, nil: continue
            }
        }
        return false
    }

    /// The state of a job.
    func state(of name: Name) async -> MigrationJob {
        switch await services.migrations.state(of: key(name), for: migration) {
        case nil: return .none
        case .waiting, .running: return .underway
        case .finished(.success(let result)): return .done(result)
        case .finished(.failure(is CancellationError)):
            await forget(name)
            return .none
        case .finished(.failure(let error)): return .failed(MigrationFailure(error))
        }
    }

    /// Starts a job unless it is running; its former result is discarded.
    func start(_ name: Name) async {
        await forget(name)
        let work = MigrationWork(services: services, migration: migration)
        // Replications of many standbys must not keep a freeze from being lifted.
        let isLasting = [.follow, .record, .keepLeases, .lateWrites].contains(name)
        await services.migrations.start(key(name), for: migration, needing: isLasting ? "replication" : "") { _ in
            guard isLasting else { return try await Self.run(name, work) }
            let (spec, namespace) = (work.migration.spec, work.migration.metadata.namespace)
            // The recording runs while the destination is created.
            let clusters = [spec.sourceRef.name] + (name == .record ? [] : [spec.destinationRef.name])
            return try await work.services.connections.hold(clusters, in: namespace) { try await Self.run(name, work) }
        }
    }

    private static func run(_ name: Name, _ work: MigrationWork) async throws -> MigrationResult {
        switch name {
        case .check: try await work.check()
        case .record: try await work.record()
        case .follow: try await work.follow()
        case .applyRecorded: try await work.applyRecorded()
        case .keepLeases: try await work.keepLeases()
        case .prove: .proof(try await work.prove())
        case .freeze: try await work.freeze()
        case .cutOver: try await work.cutOver()
        case .lateWrites: try await work.findLateWrites()
        case .remove: try await work.remove()
        case .tidy: try await work.tidy()
        case .thaw: try await work.thaw()
        case .checkFreeze: try await work.checkFreeze()
        }
    }

    /// Discards the result of a job, or cancels it if it is running.
    func forget(_ name: Name) async {
        let key = key(name)
        await services.migrations.cancel(key, for: migration)
        _ = await services.migrations.takeResult(of: key, for: migration)
    }

    /// Discards every failure, so that the jobs start again.
    func forgetFailures() async {
        for name in [Name.check, .record, .follow, .applyRecorded, .prove, .freeze, .cutOver, .remove, .thaw] {
            if case .failed = await state(of: name) { await forget(name) }
        }
    }

    /// Stops the replication, whichever addresses it uses.
    func endFollowing() async {
        for job in await services.migrations.jobs(of: migration) where job.hasPrefix(Self.following) {
            await services.migrations.cancel(job, for: migration)
            _ = await services.migrations.takeResult(of: job, for: migration)
        }
        services.migrationBoard.forget(migration.metadata.uid)
    }

    /// Removes the recorded changes.
    func removeSpool() async {
        await MigrationWork(services: services, migration: migration).removeSpool()
    }

    /// The source's record; nil if it does not exist.
    func source() async throws -> EtcdCluster? {
        try await MigrationEnds(services: services, migration: migration).sourceRecord()
    }

    /// Builds the record of the destination: like the source, except for the settings in spec.destination.
    func destinationRecord() async throws -> EtcdCluster {
        try await services.reach.require(migration)
        let source = try await MigrationEnds(services: services, migration: migration).source()
        let wish = migration.spec.destination ?? MigrationDestination()
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(
            name: migration.spec.destinationRef.name, namespace: migration.metadata.namespace)
        cluster.spec.provider = .local
        cluster.spec.version = wish.version ?? source.copyVersion
        cluster.spec.size = wish.size ?? source.copySize
        (cluster.spec.storage.quota, cluster.spec.args) = (wish.quota, wish.args)
        cluster.spec.auth =
            wish.authSecretRef.map { reference in
                var auth = ClusterAuth()
                auth.secretRef = reference
                return auth
            }
        var restore = ClusterRestore()
        restore.migrationRef = LocalReference(name: migration.metadata.name)
        var settings = SourceSettings(of: source.cluster)
        (settings.spec.args, settings.spec.storage.quota) = await source.flags()
        // A lower quota in the migration is as explicit as a dropped field.
        let isLower = wish.quota.map { $0 < settings.spec.storage.quota ?? $0 } ?? false
        (restore.inherit, restore.without) = (true, wish.without + (isLower ? ["storage"] : []))
        cluster.spec.restore = migration.spec.method.restoresDestination ? restore : nil
        cluster.succeed(settings, without: wish.without)
        // Otherwise a record would be stored that cannot be read.
        if let problem = cluster.validate().first {
            throw MigrationFailure(
                "DestinationInvalid", "the record of the destination would be invalid: \(problem)", .again)
        }
        let (limited, outside) = await services.reach.admit(destination: cluster, of: migration)
        if let problem = outside.first {
            throw MigrationFailure(
                "DestinationInvalid",
                "the destination cannot inherit \(problem); migrate with the field in spec.destination.without", .again)
        }
        return limited
    }

    /// The flag that makes a Kubernetes API server use the destination for the migrated resources; empty if there is
    /// none.
    func apiServerFlag() async throws -> String {
        guard !migration.spec.selection.isEmpty,
            let record = try await MigrationEnds(services: services, migration: migration).destinationRecord()
        else { return "" }
        return KubernetesOverride.flag(
            for: migration.spec.selection, at: record.status.members.map(\.endpoint).filter { !$0.isEmpty })
    }

    private static let following = "follow-"
    private static let freezing = "freeze "
    private static let cutting = "cut over "

    private func key(_ name: Name) -> String {
        let seeding = migration.status.seeding
        return switch name {
        case .check: "check"
        case .record: "record-\(seeding)"
        case .follow: "\(Self.following)\(seeding)-\(isOpen ? "open" : "fenced")"
        case .applyRecorded: "apply-\(seeding)-\(isOpen ? "open" : "fenced")"
        case .keepLeases: "keep leases \(seeding)-\(isOpen ? "open" : "fenced")"
        case .prove: "prove-\(seeding)"
        // An abandoned attempt may still succeed; it must not be mistaken for the next one.
        case .freeze: "\(Self.freezing)\(seeding).\(migration.status.cutoverFailures)"
        case .cutOver: "\(Self.cutting)\(seeding).\(migration.status.cutoverFailures)"
        case .lateWrites: "late writes"
        case .remove: "remove"
        case .tidy: "tidy"
        case .thaw: "thaw"
        case .checkFreeze: "check freeze"
        }
    }
}
