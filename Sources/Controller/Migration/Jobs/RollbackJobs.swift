import ControllerRuntime
import Etcd
import Model
import Plans
import Replication

/// Freezes the destination of a rollback if the record asks for that, and reads its freeze and its revision.
struct DestinationLookJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult { .destination(try await look()) }

    private func look() async throws -> DestinationLook {
        // Otherwise no cluster would take writes.
        if migration.awaitsDestinationFreeze, try await !isSourceServing() { return .sourceSilent }
        let destination: MigrationEnd = try await work.destination()
        guard migration.isDestinationFrozen else { return .writable(revision: try await destination.revision()) }
        if try await destination.isFrozen(by: migration.rollbackTag) {
            return .frozen(revision: try await destination.revision())
        }
        guard migration.awaitsDestinationFreeze else { return .writable(revision: try await destination.revision()) }
        let freeze: SourceFreeze = SourceFreeze(destination.endpoints, tag: migration.rollbackTag)
        guard try await !SourceFreeze.hasAuthentication(destination.endpoints) else {
            let cause: String = "it requires users, and a freeze would weaken its permission checks"
            return .refused(revision: try await destination.revision(), cause: cause, isFinal: true)
        }
        try migration.requireDestinationFreezeWanted(by: try await work.storedMigration())
        do {
            try await freeze.activate()
        } catch let error as ReplicationError where error.code == .unsupported {
            let cause: String = "another alarm is active, beside which no freeze is set"
            return .refused(revision: try await destination.revision(), cause: cause, isFinal: false)
        }
        return .frozen(revision: try await destination.revision())
    }

    private func isSourceServing() async throws -> Bool {
        do {
            _ = try await work.source()
            return true
        } catch {
            try Task.checkCancellation()
            return MigrationFailure(error).reason == MigrationFailure.sourceReplaced
        }
    }
}

/// Lifts the freeze that a rollback has set at the destination.
struct DestinationThawJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        guard let record = try await work.ends.destinationRecord(of: migration), migration.canThaw(destination: record)
        else { return .thawed }
        do {
            try await SourceFreeze(try await work.destination().endpoints, tag: migration.rollbackTag).deactivate()
        } catch let failure as MigrationFailure where failure.reason == MigrationFailure.destinationReplaced {
            // Another cluster answers now, which this migration has not frozen.
        }
        return .thawed
    }
}

/// Counts the writes that only the destination has, before a rollback without a way back.
///
/// A retired source may be stopped, but then each newer revision of the destination is one of its clients.
struct LossCountJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let destination: MigrationEnd = try await work.destination()
        let revision: Int64 = try await destination.revision()
        guard migration.hasRetiredSource, let common = migration.destinationRevisionAtMove else {
            return .loss(try await NewerKeysJob(work: work).count(at: destination, revision: revision).count)
        }
        let raise: Int64 = migration.status.hasFailedOver ? destination.cluster.status.restore?.revisionBump ?? 0 : 0
        return .loss(max(0, revision - common - raise))
    }
}

/// Makes the cluster that serves after a loss of writes pass the revisions that clients have seen, and ends their watches.
struct RevisionRaiseJob: MigrationJob {
    let work: MigrationWork

    /// Each revision takes one write, and the clients of gateways wait meanwhile.
    private static let most: Int64 = 500_000

    func run() async throws -> MigrationResult {
        let serving: MigrationEnd =
            migration.status.phase == .rolledBack ? try await work.source() : try await work.destination()
        let goal: Int64 = (migration.status.raiseTo ?? 0) + 1
        let missing: Int64 = goal - (try await serving.revision())
        guard missing <= Self.most else {
            throw MigrationFailure(
                "RevisionNotRaised",
                "\(serving.cluster.metadata.name) is \(missing.counted("revision")) behind, and can add at most \(Self.most)",
                .over)
        }
        let reached: Int64 = try await work.pad(serving, to: goal)
        let padding: RevisionPadding = RevisionPadding(serving.endpoints, name: work.copyName)
        // The destination of a copy keeps its state until the migration is deleted.
        if migration.status.phase == .rolledBack || migration.spec.method != .copy {
            try await CopyState(work.copyName).remove(from: serving.endpoints)
        }
        try await padding.endWatches(before: reached)
        return .raised(reached)
    }
}

/// Counts the keys that the destination has written since the cut-over, and that the source lacks.
struct NewerKeysJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let start: ContinuousClock.Instant = clock.instant
        let destination: MigrationEnd = try await work.destination()
        let keys: MigrationNewerKeys = try await count(at: destination, revision: try await destination.revision())
        return .newerKeys(keys, duration: clock.instant - start)
    }

    fileprivate func count(at destination: MigrationEnd, revision: Int64) async throws -> MigrationNewerKeys {
        let common: Int64? = migration.status.rollback?.commonRevision ?? migration.destinationRevisionAtMove
        var keys: MigrationNewerKeys = MigrationNewerKeys()
        keys.revision = revision
        if revision != common {
            let found: NewerKeys = try await compare(destination, after: common, upTo: revision)
            (keys.created, keys.changed, keys.deleted) = (found.created, found.changed, found.deleted)
        }
        return keys
    }

    private func compare(_ destination: MigrationEnd, after common: Int64?, upTo revision: Int64) async throws
        -> NewerKeys
    {
        guard migration.spec.method == .v2ToV3 else {
            let source: MigrationEnd = try await work.source()
            return try await NewerKeys(
                of: destination.endpoints, after: common ?? 0, upTo: revision, source: source.endpoints,
                copiedUpTo: migration.commonRevision ?? migration.status.applied ?? 0, selection: try work.selection(),
                care: work.care(of: source))
        }
        guard let common, !migration.status.hasFailedOver else {
            throw MigrationFailure("NotCompared", "the revision of the destination at the move is unknown", .again)
        }
        return try await NewerKeys(
            of: destination.endpoints, after: common, upTo: revision, prefixes: work.v2Rules.map(\.to))
    }
}

/// Lets the writes at the gateways continue after a failed attempt to seal them.
struct GatewayReleaseJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        await work.gateways.releaseAbandonedHolds(of: migration)
        return .ended
    }
}
