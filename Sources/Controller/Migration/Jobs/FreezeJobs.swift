import Model
import Plans
import Replication
import Store

/// Freezes the source unless a person stops its writers; returns the revision it is frozen at.
///
/// The freeze is an etcd alarm with a member ID derived from the migration's uid, so Lodestone never lifts a real alarm
/// or another migration's freeze.
struct FreezeJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let source = try await work.source()
        // After a failover this is repeated, and another alarm must not end the freeze.
        if migration.status.hasFailedOver, try await isFrozen(source) {
            return .frozen(try await work.revision(of: source))
        }
        if migration.status.phase == .cutOver {
            var hold = try await GatewayHold(work)
            try await hold.begin(until: .now + (migration.spec.cutover.maxPause ?? MigrationCutover.usualPause))
        }
        var start = ContinuousClock.now
        return .frozen(try await freeze(source, &start))
    }

    /// Whether the source was frozen before this attempt: with method Snapshot, or before a restart of the controller.
    func isFrozen(_ source: MigrationEnd) async throws -> Bool {
        guard migration.spec.cutover.freeze == .alarm else { return false }
        return try await work.freeze(of: source).isActive()
    }

    /// Freezes the source; `start` becomes the time of the request.
    func freeze(_ source: MigrationEnd, _ start: inout ContinuousClock.Instant) async throws -> Int64 {
        if migration.spec.cutover.freeze == .alarm {
            try await requireCutOver()
            // An older freeze has a shared tag. It belongs to this migration if the record mentions a freeze without one.
            let former = migration.status.freezeTag.isEmpty ? SourceFreeze.commonTag : nil
            start = try await work.freeze(of: source).activate(insteadOf: former)
        }
        return try await work.revision(of: source)
    }

    /// Checks, just before the source is frozen, that the cut-over or failover is still recorded.
    ///
    /// If this controller was suspended, another one may have ended the cut-over since.
    func requireCutOver() async throws {
        let record = try await work.ends.store.find(
            EtcdMigration.self, named: migration.metadata.name, in: migration.metadata.namespace)
        guard let record, record.metadata.uid == migration.metadata.uid, record.metadata.deletionTimestamp == nil,
            record.status.phase == migration.status.phase, record.wantsFreeze,
            record.status.cutoverFailures == migration.status.cutoverFailures
        else {
            throw MigrationFailure(
                "CutOverEnded", "the cut-over was ended by another controller; the source was not frozen", .again)
        }
    }

    /// Whether the freeze still belongs to this attempt.
    ///
    /// If this controller was suspended, another one may have completed the cut-over since, and the source must stay
    /// frozen.
    func isCuttingOver() async -> Bool {
        do {
            try await requireCutOver()
            return true
        } catch {
            return false
        }
    }
}

/// Checks, confirmed by a quorum, whether this migration freezes the source.
struct FreezeCheckJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        .freeze(isActive: try await work.freeze(of: try await work.source()).isActive())
    }
}

/// Lifts this migration's freeze of the source, if it is active, and then lets the writes at the gateways continue.
struct ThawJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let result: Result<MigrationResult, any Error>
        do { result = .success(try await liftFreeze()) } catch { result = .failure(error) }
        // Sealed instances serve no reads, although a source that stays frozen can.
        await work.gateways.releaseAbandonedHolds(of: migration)
        return try result.get()
    }

    private func liftFreeze() async throws -> MigrationResult {
        guard migration.isSourceFrozen, let record = try await work.ends.sourceRecord(of: migration) else {
            return .thawed
        }
        // The members of a Local source stop when its record is deleted.
        guard record.spec.provider != .local || record.metadata.deletionTimestamp == nil else { return .thawed }
        do {
            let source = try await work.source()
            // A recorded freeze without a tag is an older one with the shared tag; otherwise the shared tag belongs to
            // others.
            if migration.status.freezeTag.isEmpty { try await SourceFreeze(source.endpoints).deactivate() }
            try await work.freeze(of: source).deactivate()
        } catch let failure as MigrationFailure where failure.reason == "SourceReplaced" {
            // Another cluster answers now, which this migration has not frozen.
        }
        return .thawed
    }
}
