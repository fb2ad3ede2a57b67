import ControllerRuntime
import Etcd
import Model
import Observers
import Plans
import Replication
import Store

/// Records the source's changes until the destination can receive them.
///
/// The whole watch is written to disk, and it begins before the snapshot is taken.
struct RecordingJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let source = try await work.source()
        defer { work.endReports() }
        // A refill must not replace a good copy with the data of a source that lost its own.
        let known = migration.status.applied == nil ? 0 : migration.status.sourceRevision ?? 0
        var options: SourceRecorder.Options = SourceRecorder.Options()
        options.care = work.care(of: source)
        let spool: RevisionSpool = try await work.spool()
        try await SourceRecorder(source.endpoints, into: spool, known: known, options: options).run { progress in
            var recorded = MigrationProgress()
            recorded.sourceRevision = progress.sourceRevision
            recorded.hearsSource = progress.failure == nil
            recorded.recordedAfter = progress.isSynced ? progress.base : nil
            work.report(recorded)
        }
        return .ended
    }
}

/// Keeps the destination up to date with the source.
///
/// With method Exact the destination's revision is the checkpoint, so a kill needs no recovery, and a write by another
/// client shows as an unexpected revision. Method Copy stores its checkpoint in the destination, in the same
/// transactions as the data.
struct FollowingJob: MigrationJob {
    let work: MigrationWork
    let events: EventRecorder

    /// How long a full standby or old source waits for its source to compact, before it removes its old revisions.
    private static let patience: Duration = .seconds(20)

    func run() async throws -> MigrationResult {
        guard !migration.spec.method.restoresDestination else {
            do {
                return try await followExactly()
            } catch let error as ReplicationError where migration.spec.reverses != nil {
                throw MigrationFailure(onWayBack: error, of: migration)
            }
        }
        let source = try await work.source()
        let destination = try await work.destination()
        defer { work.endReports() }
        if migration.spec.method == .v2ToV3 {
            try await work.v2Replication(source, destination).run { work.report(MigrationProgress($0)) }
        } else {
            let roomy = destination.largeRequestEndpoints(work.ends.engine)
            defer { roomy.close() }
            try await copy(source, to: roomy).run { work.report(MigrationProgress($0)) }
        }
        return .ended
    }

    private func copy(_ source: MigrationEnd, to destination: EtcdEndpoints) throws -> CopyReplication {
        var options = CopyReplication.Options()
        options.care = work.care(of: source)
        options.conflictPolicy =
            switch migration.spec.conflictPolicy {
            case .refuse: .refuse
            case .overwrite: .overwrite
            case .keep: .keep
            }
        return CopyReplication(
            source: source.endpoints, destination: destination, name: work.copyName, selection: try work.selection(),
            options: options)
    }

    /// Follows with a destination that was restored from a snapshot.
    private func followExactly() async throws -> MigrationResult {
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            // Finding the source takes seconds if a member is down, and short leases would expire meanwhile. The
            // replication reports a destination that does not answer.
            group.addTask { _ = try? await LeaseKeepingJob(work: work).run() }
            let source = try await findSource()
            let destination = try await findDestination(of: source)
            group.addTask { await followQuota(of: source) }
            try await replicate(source, to: destination)
        }
        return .ended
    }

    private func findSource() async throws -> MigrationEnd {
        do {
            return try await work.source()
        } catch  where migration.spec.method == .exact {
            try Task.checkCancellation()
            // The recorded changes do not need the source. Its failure is the one to report.
            _ = try? await RecordedReplayJob(work: work, events: events).run()
            throw error
        }
    }

    /// The destination; it is refilled if it rejects the password that the source accepts, because no watch shows users.
    private func findDestination(of source: MigrationEnd) async throws -> MigrationEnd {
        do {
            return try await work.destination()
        } catch let failure as MigrationFailure where failure.reason == MigrationFailure.userMissing {
            guard let user = source.target.credentials,
                let record = try await work.ends.destinationRecord(of: migration),
                try await work.ends.access.target(for: record).credentials == user
            else { throw failure }
            throw MigrationFailure(
                "UsersChanged", "the password of user \(user.user) has changed at the source", .refill)
        }
    }

    private func replicate(_ source: MigrationEnd, to destination: MigrationEnd) async throws {
        defer { work.endReports() }
        let roomy = destination.largeRequestEndpoints(work.ends.engine)
        defer { roomy.close() }
        var options = ExactReplication.Options()
        options.care = work.care(of: source)
        options.claims = work.claims
        // After a cut-over, clients continue their watches in the history of the destination. But an old source cannot
        // be refilled, and a rollback needs the writes more than that history.
        let mayLoseHistory: Bool = migration.spec.cutover.mode == .never || migration.spec.reverses != nil
        options.space = ExactReplication.Space(patience: mayLoseHistory ? Self.patience : nil)
        let replication = ExactReplication(
            source: source.endpoints, destination: roomy, spool: try await work.spool(), options: options)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                try await replication.run(leases: work.board.leases(of: migration)) {
                    work.report(MigrationProgress($0))
                }
            }
            group.addTask { try await UserFollowing(work: work).run(from: source, to: destination) }
            // Both end only with an error.
            try await group.next()
        }
    }

    /// Gives a full destination the quota of the source, if that was raised and the migration names none.
    private func followQuota(of source: MigrationEnd) async {
        guard migration.spec.destination?.quota == nil, migration.spec.reverses == nil else { return }
        while (try? await clock.sleep(for: .seconds(2))) != nil {
            // A failure is repeated in the next round.
            if work.progress?.isFull ?? false { try? await raiseQuota(to: source) }
        }
    }

    private func raiseQuota(to source: MigrationEnd) async throws {
        guard let present = try await work.ends.sourceRecord(of: migration),
            var record = try await work.ends.destinationRecord(of: migration)
        else { return }
        let end = MigrationEnd(cluster: present, target: source.target, health: source.health, members: source.members)
        // Without an answer, the quota of an Imported source is unknown.
        guard let quota = await end.flags().quota ?? (present.spec.provider == .local ? .gibibytes(2) : nil),
            quota.bytes > (record.spec.storage.quota ?? .gibibytes(2)).bytes
        else { return }
        record.spec.storage.quota = quota
        _ = try await work.ends.store.update(record)
        events.normal(
            migration, "QuotaRaised", "\(record.metadata.name) gets the quota of its source, \(quota.rounded)")
    }
}

/// Applies the recorded changes to the destination; this does not need the source.
///
/// Before a failover the source may return, so changes for which it is needed wait for it.
struct RecordedReplayJob: MigrationJob {
    let work: MigrationWork
    let events: EventRecorder

    func run() async throws -> MigrationResult {
        let spool = try await work.spool()
        var progress = MigrationProgress()
        progress.recorded = spool.last
        work.report(progress)
        let destination = try await work.destination()
        let roomy = destination.largeRequestEndpoints(work.ends.engine)
        defer { roomy.close() }
        let isLost = migration.givesUpSource
        var options = ExactReplication.Options()
        options.claims = work.claims
        options.space = ExactReplication.Space(patience: isLost ? .seconds(3) : nil)
        progress.applied = try await RecordedReplay(to: roomy, spool: spool, isSourceLost: isLost, options: options)
            .run { events.warning(migration, "LeaseTimesGuessed", $0) }
        // The note stays after this job, until the replication runs again.
        work.report(progress)
        if isLost, work.ends.store.standing != nil, migration.status.lastRecorded > progress.applied {
            throw MigrationFailure(
                "ChangesElsewhere",
                "a former leader has recorded the changes up to revision \(migration.status.lastRecorded) and does not "
                    + "answer; start it now, or the failover continues at revision \(progress.applied)", .again)
        }
        return .applied(progress.applied)
    }
}

/// Renews the leases of the destination until the replication runs again.
struct LeaseKeepingJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        // The recorded changes are not opened here, because the replication may be writing them.
        try await RecordedReplay.keepLeases(of: try await work.destination().endpoints, sparing: work.claims) {
            work.progress?.isFollowing ?? false
        }
        return .ended
    }
}

/// Removes the replication's checkpoint from the destination; migrated keys and leases stay.
struct TidyingJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        guard let record = try await work.ends.destinationRecord(of: migration),
            record.metadata.deletionTimestamp == nil
        else {
            return .ended
        }
        let destination = try await work.destination()
        switch migration.spec.method {
        case .copy: try await CopyState(work.copyName).remove(from: destination.endpoints)
        case .v2ToV3: try await work.v2Replication(try await work.source(), destination).forget()
        case .exact, .snapshot:
            // Only late writes and conflicts are noted there.
            if migration.status.lateWrites != nil {
                try await CopyState(work.copyName).remove(from: destination.endpoints)
            }
        }
        return .ended
    }
}
