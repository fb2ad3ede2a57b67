import ControllerRuntime
import Members
import Model
import Plans
import Replication
import Store

/// Performs the effects of a migration's step.
struct MigrationExecutor: Sendable {
    let ends: MigrationEnds
    let jobs: JobBoard<Never, MigrationResult>
    let board: MigrationBoard
    let spools: MigrationSpools
    let renewals: JobRenewals
    let hosts: HostBoard
    let staging: SnapshotStaging
    let events: EventRecorder
    /// A directory for temporary files.
    let scratch: String
    let gateways: MigrationGatewayAccess

    func perform(_ effect: MigrationEffect, for migration: EtcdMigration) async throws {
        switch effect {
        // The reader does this.
        case .read: break
        case .start(let id):
            await forget(id.name, of: migration)
            let queued: QueuedMigrationJob = QueuedMigrationJob(id: id, migration: migration, renewals: renewals) {
                job(work(id, of: $0, clock: $1))
            }
            board.note(id, of: migration)
            await jobs.start(queued, for: migration)
        case .forget(let id): await forget(id.name, of: migration)
        case .forgetJobs: _ = await jobs.forget(migration)
        case .forgetProgress: board.forget(migration.metadata.uid)
        case .forgetFreeze: board.forgetFreeze(migration.freezeTag)
        case .forgetMigration: board.forget(migration)
        case .create(let cluster): _ = try await ends.store.create(cluster)
        case .storeWayBack(let record) where record.metadata.uid.isEmpty: _ = try await ends.store.create(record)
        case .storeWayBack(let record): try await change(record)
        case .deleteWayBack(let record): _ = try await ends.store.delete(record)
        case .holdSource: try await hold(migration.spec.sourceRef, for: migration)
        case .releaseSource: try await releaseSource(of: migration)
        case .holdDestination: try await hold(migration.spec.destinationRef, for: migration)
        case .releaseDestination: try await releaseDestination(of: migration)
        // Files that cannot be removed now only use disk space; the next migration has its own directory.
        case .removeChanges: try? await spools.remove(migration: migration.metadata.uid)
        case .quarantineChanges(let reason): try await quarantineChanges(of: migration, reason: reason)
        }
    }

    func work(_ id: MigrationJobID, of migration: EtcdMigration, clock: any JobClock) -> MigrationWork {
        MigrationWork(
            id: id, migration: migration, ends: ends, board: board, spools: spools, scratch: scratch,
            gateways: gateways, clock: clock)
    }

    private func job(_ work: MigrationWork) -> any MigrationJob {
        switch work.id.kind {
        case .check: MigrationPreflight(work: work, hosts: hosts, staging: staging, events: events)
        case .record where work.migration.spec.reverses != nil: WayBackRecordingJob(work: work)
        case .record: RecordingJob(work: work)
        case .follow: FollowingJob(work: work, events: events)
        case .applyRecorded: RecordedReplayJob(work: work, events: events)
        case .keepLeases: LeaseKeepingJob(work: work)
        case .prove: ComparisonJob(work: work)
        case .verify: VerificationJob(work: work)
        case .keepSourceLeases: SourceLeaseJob(work: work)
        case .freeze where work.migration.status.wayBack != nil: WayBackClosingJob(work: work)
        case .freeze: CutOverJob(work: work, purpose: .freeze)
        case .checkFreeze: FreezeCheckJob(work: work)
        case .thaw: ThawJob(work: work)
        case .cutOver: CutOverJob(work: work, purpose: .cutOver)
        case .lateWrites: LateWritesJob(work: work)
        case .remove: KeyRemovalJob(work: work)
        case .tidy: TidyingJob(work: work)
        case .sealGateways: CutOverJob(work: work, purpose: .lossyRollback)
        case .releaseGateways: GatewayReleaseJob(work: work)
        case .lookAtDestination: DestinationLookJob(work: work)
        case .thawDestination: DestinationThawJob(work: work)
        case .countNewerKeys: NewerKeysJob(work: work)
        case .countLoss: LossCountJob(work: work)
        case .raiseRevision: RevisionRaiseJob(work: work)
        case .survey: SurveyJob(work: work)
        case .awaitQuiet: OldSourceJob(work: work)
        case .lookAtSource: CutOverJob(work: work, purpose: .look)
        case .watchSource: CutOverJob(work: work, purpose: .watch)
        case .stopGateways: CutOverJob(work: work, purpose: .lossyFailover)
        case .bridgeLeases: LeaseBridgeJob(work: work)
        case .switchGateways: GatewaySwitchJob(work: work)
        }
    }

    private func forget(_ job: String, of migration: EtcdMigration) async {
        await jobs.cancel(job, for: migration)
        _ = await jobs.collect(job, for: migration)
    }

    private func quarantineChanges(of migration: EtcdMigration, reason: String) async throws {
        if migration.status.recordedElsewhere != nil {
            // The other controllers remove their changes when the record is gone.
            let spool = try await spools.open(for: migration, into: try await ends.destinationRecord(of: migration))
            if spool.last < migration.status.lastRecorded {
                events.warning(migration, "ChangesLost", "\(reason), and the controller that has them is down")
            }
        }
        guard let path = try await spools.quarantine(migration: migration.metadata.uid, reason: reason) else { return }
        events.warning(migration, "ChangesQuarantined", "\(reason); they are in \(path)")
    }

    /// - Throws: `MigrationFailure` if the deletion of the record has begun since the facts were read.
    private func hold(_ cluster: LocalReference, for migration: EtcdMigration) async throws {
        while var record = try await ends.find(cluster.name, of: migration), migration.mustHold(record) {
            guard record.metadata.deletionTimestamp == nil else {
                throw MigrationFailure(MigrationFailure.clusterMissing, "\(cluster.name) is being deleted", .again)
            }
            record.metadata.finalizers.append(migration.sourceHold)
            if try await replace(record) { return }
        }
    }

    private func releaseDestination(of migration: EtcdMigration) async throws {
        while var record = try await ends.destinationRecord(of: migration),
            record.metadata.finalizers.contains(migration.sourceHold)
        {
            record.metadata.finalizers.removeAll { $0 == migration.sourceHold }
            if try await replace(record) { return }
        }
    }

    private func releaseSource(of migration: EtcdMigration) async throws {
        while var record = try await ends.sourceRecord(of: migration) {
            var names = [migration.sourceHold]
            // Older migrations share one finalizer.
            if record.metadata.finalizers.contains(EtcdMigration.finalizer),
                try await ends.otherFreeze(than: migration) == nil
            {
                names.append(EtcdMigration.finalizer)
            }
            guard record.metadata.finalizers.contains(where: names.contains) else { return }
            record.metadata.finalizers.removeAll(where: names.contains)
            if try await replace(record) { return }
        }
    }

    /// Stores the spec of the way back; if its own pass has changed the record, the next pass repeats this.
    private func change(_ wayBack: EtcdMigration) async throws {
        do throws(StoreError) {
            _ = try await ends.store.update(wayBack)
        } catch {
            guard case .conflict = error else { throw error }
        }
    }

    /// Stores a cluster's record; false if its own reconciler changed it in the meantime.
    private func replace(_ record: EtcdCluster) async throws -> Bool {
        do throws(StoreError) {
            _ = try await ends.store.update(record)
            return true
        } catch {
            guard case .conflict = error else { throw error }
            return false
        }
    }
}
