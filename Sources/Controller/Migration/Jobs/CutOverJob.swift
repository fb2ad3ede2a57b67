import Model
import Plans
import Replication
import Store

/// Freezes the source, copies the last changes, and proves that source and destination are equal.
///
/// Any failure lifts the freeze at once. Gateways let writes wait from before the freeze, and are sealed before the last
/// check (``GatewayBallot``); the next steps switch or release them.
///
/// The source is frozen only when the destination is less than 0.05 s behind, or up to 0.5 s after ten seconds of
/// waiting. The bulk of the data was verified before (``CutOverCheck``). If a person stops the writers, the source
/// must not change for 12 seconds, or for half of `spec.cutover.maxPause` if that is shorter.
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
        // With method Snapshot, writes were stopped before the copy, and no replication runs.
        let isFrozen = try await freezer.isFrozen(source) || migration.spec.method == .snapshot
        var hold = try await GatewayHold(work)
        try await hold.prepare(for: destination.cluster)
        let check = try CutOverCheck(work: work, source, destination)
        if !isFrozen {
            try await check.approach(until: deadline)
            try await work.board.waitForSmallLag(of: migration.metadata.uid, within: min(.seconds(10), pause / 3))
        }
        var start = ContinuousClock.now
        do {
            if migration.spec.cutover.freeze == MigrationFreeze.none {
                try await awaitRest(of: source, until: deadline)
            }
            let held = try await hold.begin(until: deadline)
            let revision = try await freezer.freeze(source, &start)
            start = min(start, held ?? start)
            if migration.spec.method != .snapshot {
                try await work.board.wait(for: revision, of: migration.metadata.uid, until: deadline)
            }
            // One more than the source, so that a client that missed only the last change is also behind it.
            let padded = migration.spec.padRevisions ? try await work.pad(destination, to: revision + 1) : nil
            let proof = try await check.finish(at: revision, until: deadline)
            guard MigrationPlan.allows(proof, migration.spec) else {
                // A difference would block further attempts, but one from a lease that has just expired is no fault.
                if migration.spec.cutover.freeze == .gateway { try await requireUnchanged(source, at: revision) }
                throw MigrationFailure("EndsDiffer", proof.message, .again, proof: proof)
            }
            // If the source is still at the revision after this, no client of a gateway has seen a later one.
            try await hold.seal()
            // Expiring keys change the index of a v2 store; its comparison distinguishes them from writers.
            if migration.spec.method != .v2ToV3 { try await requireUnchanged(source, at: revision) }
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

    private func requireUnchanged(_ source: MigrationEnd, at revision: Int64) async throws {
        let now = try await work.revision(of: source)
        guard now != revision else { return }
        let cause =
            migration.spec.cutover.freeze == .gateway
            ? "while its gateways held all writes: a lease expired, or a client writes directly to the members; connect "
                + "all clients to a gateway"
            : "although it should be frozen; stop its writers"
        throw MigrationFailure(
            "WritersActive", "the source changed from revision \(revision) to \(now) \(cause)", .again)
    }

    /// Waits until the source's revision has not changed for a while, which shows that its writers are stopped.
    private func awaitRest(of source: MigrationEnd, until deadline: ContinuousClock.Instant) async throws {
        let first = try await work.revision(of: source)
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
    }
}
