import ControllerRuntime
import Model
import Plans
import Replication
import Synchronization

/// Renews the leases of the source from the cut-over until it follows the destination.
struct SourceLeaseJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        while true {
            do {
                let source = OldSource(try await work.source().endpoints)
                while true {
                    try await source.renewLeases(sparing: work.claims)
                    // No lease of etcd lives for less than 2 seconds by default.
                    try await clock.sleep(for: .milliseconds(500))
                }
            } catch {
                // The way back reports a source that does not answer.
                try await clock.sleep(for: .milliseconds(200))
            }
        }
    }
}

/// Records the changes for an old source that is still frozen, and reports when its clients have left.
///
/// Just after a cut-over, clients repeat their writes at the old source. One that succeeded would end the way back.
struct WayBackRecordingJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let (source, old) = (try await work.source(), try await work.destination())
        var options: ExactReplication.Options = ExactReplication.Options()
        options.care = work.care(of: source)
        let replication = ExactReplication(
            source: source.endpoints, destination: old.endpoints, spool: try await work.spool(), options: options)
        let progress = Mutex(MigrationProgress())
        let report: @Sendable ((inout MigrationProgress) -> Void) -> Void = { change in
            progress.withLock { progress in
                change(&progress)
                work.report(progress)
            }
        }
        defer { work.endReports() }
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask {
                    try await replication.record { seen in
                        report { ($0.sourceRevision, $0.hearsSource) = (seen.sourceRevision, seen.failure == nil) }
                    }
                }
                group.addTask {
                    try await awaitQuiet(OldSource(old.endpoints))
                    report { $0.isDestinationQuiet = true }
                }
                while try await group.next() != nil {}
            }
        } catch let error as ReplicationError {
            throw MigrationFailure(onWayBack: error, of: migration)
        }
        return .ended
    }

    private func awaitQuiet(_ old: OldSource) async throws {
        let rest = MigrationPlan.rest(within: migration.spec.cutover.maxPause ?? MigrationCutover.usualPause)
        var (rejected, since) = (try await old.rejectedWrites(), clock.instant)
        while clock.instant - since < rest {
            try await clock.sleep(for: min(rest / 4, .seconds(1)))
            let present = try await old.rejectedWrites()
            if present != rejected { (rejected, since) = (present, clock.instant) }
        }
        let expired = try await old.expiredLeases()
        guard expired == 0 else {
            throw MigrationFailure(
                "LeasesExpired",
                "\(expired.counted("lease")) of \(migration.spec.destinationRef.name) expired while no controller renewed them",
                .over)
        }
    }
}

/// Freezes the old source again when it has stopped following, and finds out whether it has revisions of its own.
struct WayBackClosingJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let source: MigrationEnd = try await work.source()
        var isFrozen = try await work.freeze(of: source).isActive()
        if !isFrozen, migration.isSourceFrozen {
            do {
                try migration.requireFreezeWanted(by: try await work.storedMigration())
                try await work.freeze(of: source).activate()
                isFrozen = true
            } catch let error as ReplicationError where error.code == .unsupported {
                // It has got users or another alarm since the cut-over; late writes are copied instead.
            }
        }
        let (revision, known) = (try await work.revision(of: source), migration.commonRevision ?? 0)
        var common = min(known, revision)
        if revision > known, let followed = try? await work.destination() {
            common = await OldSource(source.endpoints)
                .commonRevision(with: followed.endpoints, after: known, upTo: revision, care: work.care(of: followed))
        }
        try Task.checkCancellation()
        return .closed(revision: revision, common: common, isFrozen: isFrozen)
    }
}

extension MigrationFailure {
    /// Classifies an error of the replication to an old source, which cannot be refilled.
    init(onWayBack error: ReplicationError, of migration: EtcdMigration) {
        self.init(error)
        let (followed, old) = (migration.spec.sourceRef.name, migration.spec.destinationRef.name)
        switch error.code {
        case .diverged:
            self.init(reason, "\(old) has a revision of its own: a client wrote to it, or a lease expired there", .over)
        case .compacted: self.init(reason, "\(followed) has compacted changes that \(old) does not have", .over)
        case .gap, .unrepeatable: self.init(reason, "\(followed): \(error.detail)", .over)
        default: break
        }
    }
}
