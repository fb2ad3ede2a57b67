import Model
import Plans
import Replication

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
            try await work.freeze(of: source).deactivate()
        } catch let failure as MigrationFailure where failure.reason == MigrationFailure.sourceReplaced {
            // Another cluster answers now, which this migration has not frozen.
        }
        return .thawed
    }
}
