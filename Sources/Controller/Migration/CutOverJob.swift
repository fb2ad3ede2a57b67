import Model
import Plans
import Replication
import Store

/// Freezes the source, copies the last changes, and proves that source and destination are equal.
///
/// Any failure lifts the freeze at once.
///
/// The source is frozen only when the destination is less than 0.05 s behind, or up to 0.5 s after ten seconds of
/// waiting. Most of the pause is the HashKV of all members. A source that is not frozen must not change for 12 seconds,
/// or for half of `spec.cutover.maxPause` if that is shorter.
struct CutOverJob: MigrationJob {
    let work: MigrationWork

    func run() async throws -> MigrationResult {
        let source = try await work.source()
        let destination = try await work.destination()
        let pause = migration.spec.cutover.maxPause ?? MigrationCutover.usualPause
        let used = migration.status.freezeTime.map { max(.zero, .now - $0) } ?? .zero
        let deadline = ContinuousClock.now + pause - used
        if let failure = try await work.ends.otherFreeze(than: migration) { throw failure }
        let freezer = FreezeJob(work: work)
        let isFrozen = try await freezer.isFrozen(source)
        if !isFrozen {
            try await work.board.waitForSmallLag(of: migration.metadata.uid, within: min(.seconds(10), pause / 3))
        }
        var start = ContinuousClock.now
        do {
            var revision = try await freezer.freeze(source, &start)
            if migration.spec.cutover.freeze != .alarm {
                revision = try await restingRevision(of: source, from: revision, until: deadline)
            }
            if migration.spec.method != .snapshot {
                try await work.board.wait(for: revision, of: migration.metadata.uid, until: deadline)
            }
            // One more than the source, so that a client that missed only the last change is also behind it.
            let padded = migration.spec.padRevisions ? try await work.pad(destination, to: revision + 1) : nil
            let proof = try await proveAtRest(source, destination, at: revision, until: deadline)
            guard MigrationPlan.allows(proof, migration.spec) else {
                throw MigrationFailure("EndsDiffer", proof.message, .again, proof: proof)
            }
            // Expiring keys change the index of a v2 store; its comparison distinguishes them from writers.
            let now = migration.spec.method == .v2ToV3 ? revision : try await work.revision(of: source)
            guard now == revision else {
                throw MigrationFailure(
                    "WritersActive",
                    "the source changed from revision \(revision) to \(now) although it should be frozen; stop its "
                        + "writers",
                    .again)
            }
            if migration.spec.method == .snapshot {
                // The snapshot of a frozen cluster contains the alarm.
                try await SourceFreeze(destination.endpoints, tag: migration.freezeTag).deactivate()
            }
            if let padded {
                try await RevisionPadding(destination.endpoints, name: work.copyName).endWatches(before: padded)
            }
            return .cutOver(
                revision: revision, pause: (isFrozen ? used : .zero) + (ContinuousClock.now - start), proof)
        } catch {
            // The next pass lifts the freeze again and confirms it; this attempt only makes it sooner.
            // With shared records, another controller may already have completed the cut-over, unknown to this one.
            if migration.spec.cutover.freeze == .alarm, work.ends.store.standing == nil, await freezer.isCuttingOver() {
                try? await work.freeze(of: source).deactivate()
            }
            throw error
        }
    }

    /// Leases without keys are copied every other second, so a missing one may only be late.
    private func proveAtRest(
        _ source: MigrationEnd, _ destination: MigrationEnd, at revision: Int64, until deadline: ContinuousClock.Instant
    ) async throws -> MigrationProof {
        let patience = min(deadline, .now + .seconds(6))
        while true {
            let proof = try await ComparisonJob(work: work).compare(source, destination, at: revision, since: .now)
            let isLate = proof.verdict == .different && proof.differences.allSatisfy { $0.code == "Leases" }
            guard isLate, migration.spec.method == .exact, ContinuousClock.now < patience else { return proof }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Waits until the source's revision has not changed for a while, which shows that its writers are stopped.
    private func restingRevision(
        of source: MigrationEnd, from first: Int64, until deadline: ContinuousClock.Instant
    ) async throws -> Int64 {
        let rest = MigrationPlan.rest(within: migration.spec.cutover.maxPause ?? MigrationCutover.usualPause)
        var (revision, since) = (first, ContinuousClock.now)
        while ContinuousClock.now - since < rest {
            try await Task.sleep(for: .milliseconds(200))
            let now = try await work.revision(of: source)
            if now != revision { (revision, since) = (now, .now) }
            guard since + rest < deadline else {
                throw MigrationFailure(
                    "WritersActive",
                    "the source still changes: it went from revision \(first) to \(revision); stop all its writers, and "
                        + "wait until its leases have expired. The cut-over needs \(rest.goText) without any change",
                    .again)
            }
        }
        return revision
    }
}
