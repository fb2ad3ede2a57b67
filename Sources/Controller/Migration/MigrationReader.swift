import Admission
import ControllerRuntime
import Model
import Plans
import Store

/// Collects everything on which the next step of a migration depends.
struct MigrationReader: Sendable {
    let ends: MigrationEnds
    let jobs: JobBoard<Never, MigrationResult>
    let board: MigrationBoard
    let reach: ReachControl

    /// The facts that need no call to a cluster.
    func facts(of migration: EtcdMigration, at now: Timestamp) async throws -> MigrationFacts {
        guard migration.metadata.finalizers.contains(EtcdMigration.finalizer) else { return MigrationFacts() }
        let destination = try await ends.destinationRecord(of: migration)
        let source = try await ends.sourceRecord(of: migration)
        let progress = board.progress(of: migration.metadata.uid)
        var facts = MigrationFacts(migration, source: source, destination: destination, jobs: await jobs(of: migration))
        (facts.progress, facts.seesFreeze) = (progress, board.seesFreeze(migration.freezeTag))
        facts.catchUp = board.sampleCatchUp(of: migration, at: now)
        (facts.isVerified, facts.users) = (board.verified(migration) != nil, board.users(of: migration))
        if let name = migration.spec.reverses?.name ?? migration.status.wayBack.map({ _ in migration.wayBackName }) {
            facts.partner = try await ends.store.find(EtcdMigration.self, named: name, in: migration.metadata.namespace)
        }
        // The users of a way back may differ in ways that it cannot repair.
        if let problem = board.userProblem(of: migration), facts.progress?.lastingFailure == nil {
            facts.progress?.lastingFailure = problem
        }
        facts.leases = board.leaseReport(of: migration)
        facts.survey = board.survey(migration)
        facts.oldSource = board.oldSource(of: migration)
        facts.hasOtherControllers = ends.store.standing != nil
        if migration.dependsOnGateways {
            facts.gateways = try await ends.store.list(EtcdGateway.self, in: migration.metadata.namespace)
        }
        return facts
    }

    func read(_ reading: MigrationFacts.Reading, of migration: EtcdMigration, into facts: inout MigrationFacts)
        async throws
    {
        switch reading {
        case .otherFreeze: facts.otherFreeze = try await ends.otherFreeze(than: migration)
        case .sourceRevision:
            facts.confirmedRevision = try? await ends.revision(of: try await ends.source(of: migration), in: migration)
        case .destination:
            do {
                facts.newDestination = .success(try await newDestination(of: migration))
            } catch {
                facts.newDestination = .failure(error)
            }
        }
    }

    private func jobs(of migration: EtcdMigration) async -> [MigrationJobID: MigrationJobState] {
        var states: [MigrationJobID: MigrationJobState] = [:]
        for id in board.jobs(named: await jobs.jobs(of: migration), of: migration) {
            switch await jobs.peek(id.name, for: migration) {
            case .waiting, .running: states[id] = .underway
            case .succeeded(let result): states[id] = .done(result)
            case .failed(let error): states[id] = .failed(MigrationFailure(error))
            case .absent, .cancelled: states[id] = MigrationJobState.none
            }
        }
        return states
    }

    /// The record of the destination, within what the namespace of the migration may reach.
    private func newDestination(of migration: EtcdMigration) async throws -> EtcdCluster {
        try await reach.require(migration)
        let source = try await ends.source(of: migration)
        var settings = SourceSettings(of: source.cluster)
        (settings.spec.args, settings.spec.storage.quota) = await source.flags()
        let cluster = try migration.newDestination(like: settings, size: source.copySize, version: source.copyVersion)
        let (limited, outside) = await reach.admit(destination: cluster, of: migration)
        if let problem = outside.first {
            throw MigrationFailure(
                "DestinationInvalid",
                "the destination cannot inherit \(problem); migrate with the field in spec.destination.without", .again)
        }
        // Members that are planned with certificates which do not exist can neither start nor change their addresses.
        if let name = limited.spec.tls?.secretRef?.name, limited.spec.tls == source.cluster.spec.tls,
            try await ends.store.find(Secret.self, named: name, in: limited.metadata.namespace) == nil
        {
            throw MigrationFailure(
                "DestinationInvalid",
                "the destination cannot inherit spec.tls, because Secret \"\(name)\" does not exist; create it, or "
                    + "correct spec.tls of \(source.cluster.metadata.name)", .again)
        }
        return limited
    }
}
