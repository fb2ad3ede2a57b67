import Archive
import ControllerRuntime
import Etcd
import Model
import Plans
import Replication
import Store

/// A long job of a migration; it can be repeated from the start at any time.
///
/// The code in `Replication` that the jobs run knows neither records nor processes.
protocol MigrationJob: Sendable {
    var work: MigrationWork { get }

    /// Does the work, and ends early if its task is cancelled.
    func run() async throws -> MigrationResult
}

extension MigrationJob {
    var migration: EtcdMigration { work.migration }
    var clock: any JobClock { work.clock }
}

/// A job of a migration while it is on its board, whose clock it gets when its turn comes.
struct QueuedMigrationJob: Job {
    let id: MigrationJobID
    let migration: EtcdMigration
    let renewals: JobRenewals
    let make: @Sendable (EtcdMigration, any JobClock) -> any MigrationJob

    var name: String { id.name }
    var retries: Backoff { .urgentJobs }
    /// Replications of many standbys must not keep a freeze from being lifted.
    var resource: String { isLasting || id.kind == .bridgeLeases ? "replication" : "" }
    private var isLasting: Bool {
        [.follow, .record, .keepLeases, .lateWrites, .verify, .keepSourceLeases, .survey, .awaitQuiet].contains(id.kind)
    }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> MigrationResult {
        guard isLasting else { return try await make(migration, handle.clock).run() }
        // The recording runs while the destination is created.
        let spec = migration.spec
        let clusters = [spec.sourceRef.name] + ([.record, .survey].contains(id.kind) ? [] : [spec.destinationRef.name])
        let source: JobSource<EtcdMigration> = JobSource(record: migration, clusters: clusters) {
            settings(of: $0).encoded
        }
        return try await renewals.hold(source) { start in
            var present: EtcdMigration = migration
            present.spec = settings(of: start.record)
            return try await make(present, handle.clock).run()
        }
    }

    /// The spec of a record, but with the orders of the job's start.
    ///
    /// The step follows an order with other jobs, and these need the replication at once.
    private func settings(of record: EtcdMigration) -> EtcdMigrationSpec {
        var spec: EtcdMigrationSpec = record.spec
        (spec.goal, spec.paused) = (migration.spec.goal, migration.spec.paused)
        (spec.cutover.approved, spec.cutover.source) = (migration.spec.cutover.approved, migration.spec.cutover.source)
        spec.acceptedRisks = migration.spec.acceptedRisks
        return spec
    }
}

/// What a job of a migration works with: the record as it was at the start, and the ways to its clusters and changes.
struct MigrationWork: Sendable {
    let id: MigrationJobID
    let migration: EtcdMigration
    @Box var ends: MigrationEnds
    let board: MigrationBoard
    let spools: MigrationSpools
    /// A directory for temporary files.
    let scratch: String
    @Box var gateways: MigrationGatewayAccess
    let clock: any JobClock

    func source() async throws -> MigrationEnd { try await ends.source(of: migration) }
    func destination() async throws -> MigrationEnd { try await ends.destination(of: migration) }
    func revision(of end: MigrationEnd) async throws -> Int64 { try await ends.revision(of: end, in: migration) }
    func freeze(of source: MigrationEnd) -> SourceFreeze {
        SourceFreeze(source.endpoints, tag: migration.freezeTag, movesGateways: migration.spec.movesGateways)
    }

    /// The record of this name as it is stored now.
    func storedMigration() async throws -> EtcdMigration? {
        try await ends.store.find(EtcdMigration.self, named: migration.metadata.name, in: migration.metadata.namespace)
    }

    var progress: MigrationProgress? { board.progress(of: migration.metadata.uid) }
    func report(_ progress: MigrationProgress) { board.note(progress, of: migration) }
    func endReports() { board.forget(migration.metadata.uid) }

    /// What may be asked of the members of one side.
    func care(of end: MigrationEnd) -> MemberCare { MemberCare(of: end.cluster, in: ends.store, scratch: scratch) }

    /// How both clusters are compared; an old source may still have clients that read.
    func proofOptions(_ source: MigrationEnd, _ destination: MigrationEnd) -> ExactProof.Options {
        var options: ExactProof.Options = ExactProof.Options()
        options.sparesDestination = migration.spec.reverses != nil
        (options.care, options.destinationCare) = (care(of: source), care(of: destination))
        return options
    }

    /// The leases of the old source that the jobs of a way back leave alone; for other migrations, none.
    var claims: LeaseClaims {
        guard migration.spec.keepsWayBack || migration.spec.reverses != nil else { return LeaseClaims() }
        return board.claims(
            of: migration.spec.reverses?.name ?? migration.metadata.name, in: migration.metadata.namespace)
    }

    /// The replication of users; it waits briefly for one that is starting.
    func users() async throws -> UserReplication {
        for _ in 0..<100 {
            if let users = board.userReplication(of: migration) { return users }
            try await clock.sleep(for: .milliseconds(50))
        }
        throw MigrationFailure("NotFollowing", "the destination does not follow now", .again)
    }

    func spool() async throws -> RevisionSpool {
        try await spools.open(for: migration, into: try await ends.destinationRecord(of: migration))
    }

    /// The name of the copy's checkpoint; it contains the uid, so that a new record with an old name starts from the
    /// beginning.
    var copyName: String { "\(migration.metadata.name)-\(migration.metadata.uid.prefix(8))" }

    func selection() throws -> KeySelection {
        guard !migration.spec.selection.isEmpty else { return .everything }
        return try KeySelection(migration.spec.selection.map { .init($0.prefix, target: $0.rewriteTo) })
    }

    @discardableResult
    func pad(_ destination: MigrationEnd, to revision: Int64) async throws -> Int64 {
        try await RevisionPadding(destination.endpoints, name: copyName).run(to: revision)
    }

    /// The selected directories of a v2 store, and the prefixes of their keys at the destination.
    var v2Rules: [(from: String, to: String)] {
        migration.spec.selection.map { selection in
            // A selection names a directory, with or without a trailing slash.
            let prefix: String = selection.rewriteTo ?? selection.prefix
            return (selection.prefix, prefix.hasSuffix("/") ? prefix : "\(prefix)/")
        }
    }

    /// The replication of the source's v2 store to keys of the destination.
    func v2Replication(_ source: MigrationEnd, _ destination: MigrationEnd) throws -> EtcdV2Replication {
        var options = EtcdV2Replication.Options()
        options.hiddenPaths = migration.spec.hiddenPaths.map { EtcdV2Path($0) }
        options.conflictPolicy = migration.spec.conflictPolicy == .overwrite ? .overwrite : .refuse
        let rules: [EtcdV2Mapping.Rule] = v2Rules.map { EtcdV2Mapping.Rule(from: EtcdV2Path($0.from), to: $0.to) }
        return EtcdV2Replication(
            name: copyName, source: source.v2Client(ends.engine), destination: destination.endpoints,
            mapping: rules.isEmpty ? .everything : try EtcdV2Mapping(rules), options: options)
    }
}
