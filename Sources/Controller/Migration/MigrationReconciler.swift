public import ControllerRuntime
public import Model
import Plans
import Store

/// Migrates the data of one cluster to another: checks both, fills the destination, follows, compares and cuts over.
///
/// A pass collects the facts, asks ``MigrationPlan`` for one step and takes it. Long work runs as jobs. Each pass
/// decides again which jobs run, so that a restarted controller continues.
public struct MigrationReconciler: Reconciler {
    /// The finalizer that keeps the record until the freeze is lifted and all jobs have stopped.
    static let finalizer = "lodestone.dev/migration"
    static let pollInterval = Duration.milliseconds(500)

    let services: ControllerServices

    /// Creates the reconciler.
    public init(services: ControllerServices) {
        self.services = services
    }

    /// Takes the migration one step further.
    public func reconcile(_ migration: inout EtcdMigration) async throws -> Outcome {
        let now = Timestamp.now
        services.migrationBoard.note(
            RecordID(of: migration), from: Self.source(of: migration), tag: migration.freezeTag)
        if migration.metadata.deletionTimestamp != nil { return try await finalize(&migration, at: now) }
        guard migration.metadata.finalizers.contains(Self.finalizer) else {
            migration.metadata.finalizers.append(Self.finalizer)
            migration.status.startTime = now.wholeSeconds
            return .again(after: .zero, because: "the finalizer is stored first")
        }
        migration.observeSpec()
        var jobs = MigrationJobs(services: services, migration: migration)
        let facts = try await jobs.facts()
        if migration.status.phase == .preflight {
            // A person may still delete and create the destination.
            migration.status.destinationUID = ""
        } else if migration.status.destinationUID.isEmpty {
            migration.status.destinationUID = facts.destinationUID ?? ""
        }
        MigrationFigures.update(&migration.status, by: facts, at: now)
        if MigrationRefill.isStable(migration.status, at: now) { migration.status.refills = 0 }
        let step = MigrationPlan.next(migration, facts, at: now)
        let outcome = try await take(step, &migration, jobs, facts, at: now)
        migration.status.rollbackUntil = migration.status.lacksMovedKeys ? nil : migration.wayBackEnds
        MigrationConditions.set(in: &migration, failure: facts.progress?.lastingFailure, at: now)
        return outcome
    }

    /// Whether a pass changed only figures.
    public func isRoutine(_ object: EtcdMigration, since base: EtcdMigration) -> Bool {
        // A person may be watching the progress, so every figure is written.
        guard [.ready, .completed].contains(object.status.phase) else { return false }
        var (new, old) = (object.status, base.status)
        for keyPath in [\EtcdMigrationStatus.applied, \.sourceRevision, \.lagRevisions, \.rate, \.keys] {
            (new[keyPath: keyPath], old[keyPath: keyPath]) = (nil, nil)
        }
        (new.lag, old.lag, new.message, old.message) = (nil, nil, "", "")
        (new.sourceTime, old.sourceTime) = (nil, nil)
        (new.conditions, old.conditions) = ([], [])
        let judgements = zip(object.status.conditions, base.status.conditions)
        return new == old && object.status.conditions.count == base.status.conditions.count
            && judgements.allSatisfy { ($0.type, $0.status, $0.reason) == ($1.type, $1.status, $1.reason) }
    }

    // MARK: Steps

    private func take(
        _ step: MigrationPlan.Step, _ migration: inout EtcdMigration, _ jobs: MigrationJobs, _ facts: MigrationFacts,
        at now: Timestamp
    ) async throws -> Outcome {
        switch step {
        case .check: return await start(.check, jobs)
        case .record: return await start(.record, jobs)
        case .follow: return await start(.follow, jobs)
        case .applyRecorded: return await start(.applyRecorded, jobs)
        case .useCopy(let seeding):
            migration.status.seeding = seeding
            migration.status.nextFillTime = nil
            return advance(&migration, to: .replaying, at: now)
        case .prove: return await start(.prove, jobs)
        case .freezeSource: return await start(.freeze, jobs)
        case .cutOver: return await start(.cutOver, jobs)
        case .endCutOver:
            for name in [MigrationJobs.Name.cutOver, .freeze] { await jobs.forget(name) }
            return .again(after: .milliseconds(100), because: "the cut-over is stopping")
        case .findLateWrites: return await start(.lateWrites, jobs)
        case .takeLateWrites(let revision, let writes):
            return try await take(writes, at: revision, &migration, jobs)
        case .endLateWrites:
            for name in [MigrationJobs.Name.lateWrites, .remove] { await jobs.forget(name) }
            return .again(after: .milliseconds(100), because: "the former work on the source is stopping")
        case .freezeReturned: return try await freezeReturned(&migration, jobs, at: now)
        // The end of the job wakes the record.
        case .idle: return .again(after: .seconds(30), because: "the source is watched for late writes")
        case .remove:
            guard migration.status.lacksMovedKeys else { return noteRemoval(&migration, at: now) }
            return await start(.remove, jobs)
        case .removed(let count):
            await jobs.forget(.remove)
            migration.status.removedKeys = count
            services.events.normal(migration, "Removed", "removed \(count) migrated keys from the source")
            return .again(after: .zero, because: "the migrated keys are removed")
        case .thaw: return await start(.thaw, jobs)
        case .endFormer:
            await jobs.forget(.record)
            await jobs.endFollowing()
            return .again(after: .milliseconds(100), because: "the replication to former addresses is stopping")
        case .begin(let source, let destination):
            (migration.status.sourceClusterID, migration.status.destinationClusterID) = (source, destination)
            guard migration.spec.method != .snapshot else { return advance(&migration, to: .ready, at: now) }
            // An earlier migration of the same name may have filled it partly.
            migration.status.seeding = (facts.restore?.seeding ?? 0) + 1
            return advance(&migration, to: .seeding, at: now)
        case .frozen(let revision):
            await jobs.forget(.freeze)
            migration.status.frozenRevision = revision
            migration.status.recordedAfter = revision
            migration.status.seeding = max(migration.status.seeding, facts.restore?.seeding ?? 0) + 1
            return .again(after: .zero, because: "the source is frozen")
        case .makeDestination:
            let record: EtcdCluster
            do {
                record = try await jobs.destinationRecord()
            } catch let failure as MigrationFailure {
                return await retry(failure, &migration, jobs, at: now)
            }
            let cluster = try await services.store.create(record)
            migration.status.destinationUID = cluster.metadata.uid
            let members = cluster.spec.size == 1 ? "1 member" : "\(cluster.spec.size ?? 0) members"
            services.events.normal(
                migration, "DestinationMade",
                "created EtcdCluster \(cluster.metadata.name) with \(members) of etcd \(cluster.spec.version ?? "")")
            return .again(after: .zero, because: "the destination is being filled")
        case .take(let proof):
            await jobs.forget(.prove)
            let wasEqual = migration.status.proof?.verdict == .equal
            migration.status.proof = proof
            switch proof.verdict {
            case .equal where !wasEqual: services.events.normal(migration, "Proven", proof.message)
            case .different: services.events.warning(migration, "EndsDiffer", proof.message)
            case .equal, .unknown: break
            }
            return .again(after: .zero, because: "source and destination were compared")
        case .advance(let phase): return advance(&migration, to: phase, at: now)
        case .freeze:
            do {
                try await MigrationWork(services: services, migration: migration).requireNoOtherFreeze()
            } catch let failure as MigrationFailure {
                return await retry(failure, &migration, jobs, at: now)
            }
            if migration.spec.cutover.freeze == .alarm {
                guard try await jobs.holdSource() else {
                    return .again(after: Self.pollInterval, because: "the source is being deleted")
                }
                migration.noteFreeze(at: now)
            } else {
                migration.status.freezeTime = now
            }
            migration.status.frozenRevision = nil
            return advance(&migration, to: .cutOver, at: now)
        case .complete(let revision, let pause, let proof):
            await jobs.endFollowing()
            await jobs.forget(.cutOver)
            migration.status.frozenRevision = revision
            migration.status.pause = pause.wholeMilliseconds
            migration.status.proof = proof
            (migration.status.applied, migration.status.sourceRevision) = (revision, revision)
            (migration.status.lagRevisions, migration.status.lag) = (0, .zero)
            if migration.spec.cutover.freeze == .alarm {
                // The freeze now has this migration's own tag, also if it replaced a shared one.
                migration.status.freezeTag = migration.freezeTagText
            } else {
                migration.noteThaw()
            }
            migration.status.apiServerFlag = try await jobs.apiServerFlag()
            let proven = proof.verdict == .equal ? "equal to the source" : "with accepted differences"
            let staysFrozen = migration.status.freezeTime != nil && migration.spec.cutover.source == .frozen
            let frozen = staysFrozen ? Self.frozenNote : ""
            return end(
                &migration, .completed,
                "\(migration.spec.destinationRef.name) serves from revision \(revision) on, \(proven); writes were "
                    + "stopped for \(pause.wholeMilliseconds.goText)\(frozen)",
                at: now)
        case .failOver:
            await jobs.endFollowing()
            // The leases now belong to the clients of the destination.
            _ = await services.migrations.forget(migration)
            if !migration.isSourceFrozen {
                migration.noteThaw()
                // The source of a failover by an earlier version may have been in use for long.
                migration.status.freezeTag = migration.freezeTagText
            }
            return end(&migration, .completed, failoverMessage(migration), at: now)
        case .revertCutOver(let failure): return await revertCutOver(failure, &migration, jobs, at: now)
        case .thawed: return try await thawed(&migration, jobs)
        case .checkFreeze, .adoptFreeze, .forgetFreeze:
            return try await leftover(step, &migration, jobs, facts, at: now)
        case .refill(let why): return await refill(why, &migration, jobs, at: now)
        case .retry(let failure): return await retry(failure, &migration, jobs, at: now)
        case .wait(let why):
            migration.status.message = why
            return .again(after: Self.pollInterval, because: why)
        case .end(let phase, let message):
            await jobs.endFollowing()
            _ = await services.migrations.forget(migration)
            var hasChanges = facts.isSourceServing
            if !hasChanges, migration.unappliedChanges > 0 { hasChanges = await sourceHasChanges(migration) }
            if hasChanges { (migration.status.recorded, migration.status.recordedElsewhere) = (nil, nil) }
            return end(&migration, phase, message + keptChanges(of: migration), at: now)
        case .rest:
            for job in [facts.lateWrites, facts.freeze] { warn(ofFailed: job, migration) }
            // A source that was lost before a failover is waited for without a pause.
            return try await rest(&migration, jobs, wait: facts.lateWrites == .done(.ended) ? .zero : nil)
        }
    }

    private func start(_ job: MigrationJobs.Name, _ jobs: MigrationJobs) async -> Outcome {
        await jobs.start(job)
        return .again(after: job == .cutOver ? .milliseconds(50) : .milliseconds(200), because: "the job has started")
    }

    private func refill(
        _ why: String, _ migration: inout EtcdMigration, _ jobs: MigrationJobs, at now: Timestamp
    ) async -> Outcome {
        await jobs.endFollowing()
        for name in [MigrationJobs.Name.record, .prove, .cutOver] { await jobs.forget(name) }
        migration.status.seeding += 1
        migration.status.refills += 1
        let pause = MigrationRefill.pause(before: migration.status.refills)
        migration.status.nextFillTime = pause > .zero ? (now + pause).wholeSeconds : nil
        migration.status.reseedReason = why
        migration.status.recordedAfter = nil
        migration.status.proof = nil
        services.events.warning(migration, "FilledAnew", "refilling the destination: \(why)")
        return advance(&migration, to: .seeding, at: now)
    }

    private func advance(_ migration: inout EtcdMigration, to phase: MigrationPhase, at now: Timestamp) -> Outcome {
        migration.status.phase = phase
        migration.status.failures = 0
        migration.status.message =
            switch phase {
            case .seeding: "filling the destination"
            case .replaying: "copying the changes since the snapshot"
            case .ready where migration.spec.method == .snapshot:
                "ready; the destination is filled after the source is frozen"
            case .ready: "ready; source and destination are equal"
            case .opening: "restarting the destination at its final addresses"
            case .cutOver: "copying the last changes"
            default: migration.status.message
            }
        services.events.normal(migration, "Phase", phase.rawValue)
        return .again(after: .zero, because: "the phase is stored before its work starts")
    }

    private func end(
        _ migration: inout EtcdMigration, _ phase: MigrationPhase, _ message: String, at now: Timestamp
    ) -> Outcome {
        migration.status.phase = phase
        migration.status.message = message
        migration.status.completionTime = now.wholeSeconds
        if phase == .failed {
            services.events.warning(migration, "MigrationFailed", message)
        } else {
            services.events.normal(migration, phase.rawValue, message)
        }
        return .again(after: .zero, because: "the end is stored before anything is removed")
    }

    /// Lifts the freeze after a failed cut-over, which is retried later.
    private func revertCutOver(
        _ failure: MigrationFailure, _ migration: inout EtcdMigration, _ jobs: MigrationJobs, at now: Timestamp
    ) async -> Outcome {
        await jobs.forget(.cutOver)
        await jobs.forget(.freeze)
        migration.status.cutoverFailures += 1
        let pause = Duration.seconds(min(300, 5 << min(migration.status.cutoverFailures, 6)))
        migration.status.nextCutoverTime = (now + pause).wholeSeconds
        // Earlier comparisons prove nothing about later changes.
        migration.status.proof = failure.proof ?? migration.status.proof
        migration.status.message = "the cut-over failed and is retried: \(failure)"
        services.events.warning(migration, failure.reason, migration.status.message)
        guard migration.spec.method == .snapshot else { return advance(&migration, to: .replaying, at: now) }
        (migration.status.frozenRevision, migration.status.recordedAfter) = (nil, nil)
        migration.status.seeding += 1
        migration.status.reseedReason = failure.description
        return advance(&migration, to: .ready, at: now)
    }

    private func retry(
        _ failure: MigrationFailure, _ migration: inout EtcdMigration, _ jobs: MigrationJobs, at now: Timestamp
    ) async -> Outcome {
        await jobs.forgetFailures()
        migration.count(failure)
        // A standby that cannot follow is not ready.
        if migration.spec.cutover.mode == .never, migration.status.phase == .ready, migration.spec.method != .snapshot {
            migration.status.phase = .replaying
        }
        let isNews = migration.status.conditions[.ready]?.reason != failure.reason
        migration.status.message = failure.description
        migration.status.conditions.set(
            Condition(.ready, .false, reason: failure.reason, message: failure.description), at: now,
            generation: migration.metadata.generation)
        if isNews { services.events.warning(migration, failure.reason, failure.description) }
        if migration.needsLeaseKeeper, await jobs.state(of: .keepLeases) != .underway { await jobs.start(.keepLeases) }
        let wait = Duration.seconds(min(30, 1 << min(migration.status.failures, 5)))
        return .again(after: wait, because: failure.description)
    }

    static func source(of migration: EtcdMigration) -> RecordID {
        RecordID(EtcdCluster.kind, namespace: migration.metadata.namespace, name: migration.spec.sourceRef.name)
    }
}
