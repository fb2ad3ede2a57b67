import Model
import Plans
import Replication
import Store

/// Makes, checks and lifts the freeze of the source.
extension MigrationWork {
    /// The freeze of this migration.
    func freeze(of source: MigrationEnd) -> SourceFreeze {
        SourceFreeze(source.endpoints, tag: migration.freezeTag)
    }

    /// Whether a source that answers again after a failover can be frozen.
    ///
    /// The freeze must neither weaken permission checks nor hide another alarm.
    func canFreeze(_ source: MigrationEnd) async throws -> Bool {
        guard migration.mayFreezeReturned,
            source.samples.flatMap(\.alarms).allSatisfy({ $0.memberID == migration.freezeTag })
        else { return false }
        return try await !freeze(of: source).hasAuthentication()
    }

    /// Checks, just before the source is frozen, that the cut-over or failover is still recorded.
    ///
    /// If this controller was suspended, another one may have ended the cut-over since.
    func requireCutOver() async throws {
        let record = try await services.store.find(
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

    /// Freezes the source.
    ///
    /// An older freeze has a shared tag. It belongs to this migration if the record mentions a freeze without a tag.
    ///
    /// - Returns: when the freeze was requested.
    func raiseFreeze(of source: MigrationEnd) async throws -> ContinuousClock.Instant {
        let former = migration.status.freezeTag.isEmpty ? SourceFreeze.commonTag : nil
        return try await freeze(of: source).activate(insteadOf: former)
    }

    /// Checks, confirmed by a quorum, whether this migration freezes the source.
    func checkFreeze() async throws -> MigrationResult {
        .freeze(isActive: try await freeze(of: try await ends.source()).isActive())
    }

    /// Lifts this migration's freeze of the source, if it is active.
    func thaw() async throws -> MigrationResult {
        guard migration.isSourceFrozen, let record = try await ends.sourceRecord() else { return .thawed }
        // The members of a Local source stop when its record is deleted.
        guard record.spec.provider != .local || record.metadata.deletionTimestamp == nil else { return .thawed }
        do {
            let source = try await ends.source()
            // A recorded freeze without a tag is an older one with the shared tag; otherwise the shared tag belongs to
            // others.
            if migration.status.freezeTag.isEmpty { try await SourceFreeze(source.endpoints).deactivate() }
            try await freeze(of: source).deactivate()
        } catch let failure as MigrationFailure where failure.reason == "SourceReplaced" {
            // Another cluster answers now, which this migration has not frozen.
        }
        return .thawed
    }
}
