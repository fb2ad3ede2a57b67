import ControllerRuntime
import Etcd
import Model
import Plans
import Replication

/// Renews the leases of the source from the cut-over until it follows the destination.
struct SourceLeaseJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        var failures: Int = 0
        while true {
            do {
                let leases: ClusterLeases = ClusterLeases(try await work.source().endpoints)
                failures = 0
                try await keep(leases)
            } catch {
                // A rollback reports a source that does not answer; until then its owner may have stopped it.
                failures += 1
                try await clock.sleep(for: failures < 150 ? .milliseconds(200) : .seconds(2))
            }
        }
    }

    /// Renews each lease after a quarter of its time.
    private func keep(_ leases: ClusterLeases) async throws {
        var due: [Int64: ContinuousClock.Instant] = [:]
        var nextList: ContinuousClock.Instant = clock.instant
        while true {
            let now: ContinuousClock.Instant = clock.instant
            if now >= nextList {
                due = try await leases.list().ids.reduce(into: [:]) { $0[$1] = due[$1] ?? now }
                // A frozen cluster grants no lease.
                nextList =
                    now + (migration.spec.cutover.freeze == .alarm && !due.isEmpty ? .seconds(5) : .seconds(1))
                    + .milliseconds(due.count / 2)
            }
            let ids: [Int64] = work.claims.unclaimed(due.filter { $0.value <= now }.map(\.key))
            let lives: [Int64: Duration] = ids.isEmpty ? [:] : try await leases.renew(ids, silence: .seconds(3))
            // A new leader revives an expired lease.
            for id in ids { due[id] = now + (lives[id].map { $0 / 4 } ?? .seconds(1)) }
            // No lease of etcd lives for less than 2 seconds by default.
            try await clock.sleep(for: .milliseconds(400))
        }
    }
}

/// Records the changes for an old source that does not follow; it needs only the cluster that serves.
struct WayBackRecordingJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let source: MigrationEnd = try await work.source()
        defer { work.endReports() }
        do {
            try await record(source)
        } catch let error as ReplicationError where error.code == .spool {
            throw MigrationFailure("NoSpace", "the controller cannot record the changes: \(error.detail)", .over)
        } catch let error as ReplicationError {
            throw MigrationFailure(onWayBack: error, of: migration)
        }
        return .ended
    }

    private func record(_ source: MigrationEnd) async throws {
        let spool: RevisionSpool = try await work.spool()
        let common: Int64 = migration.status.applied ?? 0
        if spool.clusterID == 0, let id = ClusterID(text: source.clusterID) {
            try spool.begin(clusterID: id, base: common)
        }
        var options: SourceRecorder.Options = SourceRecorder.Options()
        options.care = work.care(of: source)
        try await SourceRecorder(source.endpoints, into: spool, known: common, options: options).run { seen in
            var progress: MigrationProgress = MigrationProgress()
            progress.sourceRevision = seen.sourceRevision
            progress.recorded = seen.spooled
            progress.recordedAfter = seen.isSynced ? seen.base : nil
            progress.hearsSource = seen.isSynced && seen.failure == nil
            progress.failure = seen.failure?.description
            work.report(progress)
        }
    }
}

/// Reports whether the freeze of the old source can be lifted, so that it follows.
///
/// Clients that have not moved repeat their writes there, and one that succeeded would end the way back. So would a lease
/// that has expired under the freeze, because etcd then deletes its keys.
struct OldSourceJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        defer { work.board.note(oldSource: nil, of: migration) }
        while true {
            do {
                try await watch(try await work.destination())
            } catch {
                try Task.checkCancellation()
                report(.blocked("\(migration.spec.destinationRef.name) must serve again: \(MigrationFailure(error))"))
                try await clock.sleep(for: .milliseconds(500))
            }
        }
    }

    private func watch(_ end: MigrationEnd) async throws {
        let old: OldSource = OldSource(end.endpoints)
        let rest: Duration = MigrationPlan.rest(within: migration.spec.cutover.maxPause ?? MigrationCutover.usualPause)
        var rejected: [Int64] = try await old.rejectedWrites()
        var since: ContinuousClock.Instant = clock.instant
        report(.observed)
        while true {
            try await clock.sleep(for: min(rest / 4, .seconds(1)))
            let present: [Int64] = try await old.rejectedWrites()
            if present != rejected {
                rejected = present
                since = clock.instant
                report(.hasWriters)
            } else if clock.instant - since >= rest {
                report(try await leases(of: old, in: end.cluster))
            }
        }
    }

    private func leases(of old: OldSource, in cluster: EtcdCluster) async throws -> OldSourceState {
        let expired: Int = try await old.expiredLeases()
        guard expired > 0 else { return .quiet }
        guard try await !old.reviveLeases() else { return .observed }
        let name: String = cluster.metadata.name
        let restart: String =
            cluster.spec.provider == .local
            ? "run \(cluster.metadata.command("restart \(name)"))" : "restart its member"
        return .blocked(
            "\(expired.counted("lease")) of \(name) expired while no controller renewed them; to revive them, \(restart). "
                + "The rollback then continues")
    }

    private func report(_ state: OldSourceState) { work.board.note(oldSource: state, of: migration) }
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
