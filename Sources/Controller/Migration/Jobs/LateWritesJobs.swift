import ControllerRuntime
import Model
import Plans
import Replication

/// Waits for writes to the source after the cut-over, and copies them to the destination if no client changed the
/// keys there.
///
/// After a failover it only reads the revision, because a person must decide which writes count.
struct LateWritesJob: MigrationJob {
    let work: MigrationWork

    /// How long one run waits for late writes.
    private static let span = Duration.seconds(30)

    func run() async throws -> MigrationResult {
        let source = try await work.source()
        guard !migration.status.hasFailedOver else {
            return .late(revision: try await work.revision(of: source), migration.status.lateWrites)
        }
        let found = try await lateWrites(of: source).run(after: handled, for: Self.span)
        return .late(revision: found.revision, note(found))
    }

    /// The revision of the source up to which late writes were handled.
    fileprivate var handled: Int64 {
        max(migration.status.lateWrites?.revision ?? 0, migration.commonRevision ?? 0)
    }

    fileprivate func lateWrites(of source: MigrationEnd) async throws -> LateWrites {
        LateWrites(
            source: source.endpoints, destination: try await work.destination().endpoints, name: work.copyName,
            selection: try work.selection(), frozen: migration.status.frozenRevision ?? 0,
            isCopy: migration.spec.method == .copy, movedKeys: migration.status.proof?.keys ?? 0,
            care: work.care(of: source))
    }

    fileprivate func note(_ found: LateWrites.Report) -> MigrationLateWrites {
        var writes = migration.status.lateWrites ?? MigrationLateWrites()
        writes.revision = found.revision
        writes.carried += Int64(found.carried)
        writes.conflicts = found.conflicts.map { LateWrites.name(of: $0) }
        writes.conflictCount = Int64(found.conflictCount)
        return writes
    }
}

/// Removes the moved keys from the source in small batches, after the destination has all late writes.
struct KeyRemovalJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        guard migration.status.frozenRevision != nil, migration.status.proof?.verdict == .equal,
            let id = ClusterID(text: migration.status.sourceClusterID)
        else {
            throw MigrationFailure(
                "NotProven",
                "no key is removed from the source, because no comparison has shown that the destination has it", .over)
        }
        let source = try await work.source()
        let search = LateWritesJob(work: work)
        let late = try await search.lateWrites(of: source)
        var (revision, removed) = (search.handled, 0)
        for _ in 0..<10 {
            let found = try await late.run(after: revision)
            guard found.conflictCount == 0 else { return .late(revision: found.revision, search.note(found)) }
            revision = found.revision
            try await late.beginRemoval()
            let proof = ComparisonProof(sourceID: id, sourceRevision: revision, selection: try work.selection())
            var options: PacedRemoval.Options = PacedRemoval.Options()
            options.care = work.care(of: source)
            let run = try await PacedRemoval(from: source.endpoints, proof: proof, options: options).run()
            removed += run.removed
            guard run.changed > 0 else { return .removed(Int64(removed)) }
        }
        throw MigrationFailure(
            "WritersActive",
            "clients still write moved keys to \(migration.spec.sourceRef.name); connect them to "
                + migration.spec.destinationRef.name, .again)
    }
}
