import Model
import Testing

@testable import Plans

/// The next step of a migration, for every state of its record and jobs.
struct MigrationPlanTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    private func migration(
        _ phase: MigrationPhase, _ change: (inout EtcdMigration) -> Void = { _ in }
    ) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "orders2")
        migration.spec.cutover.freeze = .alarm
        migration.status.phase = phase
        migration.status.seeding = 1
        migration.status.recordedAfter = 100
        change(&migration)
        return migration
    }

    private func facts(
        _ restore: RestorePhase? = .following, isOpen: Bool = false, following: MigrationJobState = .underway,
        lag: Int64? = 3, _ change: (inout MigrationFacts) -> Void = { _ in }
    ) -> MigrationFacts {
        var facts = MigrationFacts()
        facts.destinationUID = "uid"
        facts.surveyHarmlessSource()
        if let restore {
            facts.restore = ClusterRestoreStatus()
            facts.restore?.phase = restore
            facts.restore?.seeding = 1
            facts.restore?.isOpen = isOpen
        }
        facts.following = following
        if let lag {
            var progress = MigrationProgress()
            progress.isFollowing = true
            progress.applied = 100
            progress.sourceRevision = 100 + lag
            facts.progress = progress
        }
        change(&facts)
        return facts
    }

    @Test("A refill during a cut-over ends that attempt, with its hold")
    func refillInCutOver() {
        let held = migration(.cutOver) { $0.metadata.finalizers = [EtcdMigration.finalizer] }
        let diverged = facts(isOpen: true, following: .failed(MigrationFailure("Diverged", "it is ahead", .refill)))
        let after = MigrationStep.step(held, diverged, now: Timestamp(secondsSinceEpoch: 1_000_000)).record
        #expect(after.status.phase == .seeding)
        #expect(after.abandonedHolds == [held.holdID])
        #expect(after.holdID != held.holdID)
    }

    private func proof(_ verdict: MigrationVerdict, age: Duration = .seconds(1)) -> MigrationProof {
        var proof = MigrationProof()
        proof.verdict = verdict
        proof.message = "compared"
        proof.time = Self.now - age
        return proof
    }

    private func next(_ migration: EtcdMigration, _ facts: MigrationFacts) -> MigrationPlan.Decision {
        MigrationPlan.next(migration, facts, at: Self.now)
    }

    @Test(
        "No cut-over is attempted while the source is getting the TLS that its gateway lacks",
        arguments: [
            (true, true, "http", "", true), (true, true, "https", "", false), (true, true, "http", "orders2", false),
            (true, false, "http", "", false), (false, true, "http", "", false),
        ])
    func comingTLS(wantsTLS: Bool, isChanging: Bool, scheme: String, accepted: String, waits: Bool) {
        var (source, destination, member, gateway) = (EtcdCluster(), EtcdCluster(), MemberStatus(), EtcdGateway())
        source.spec.tls = wantsTLS ? .init() : nil
        let change = Condition(.progressing, isChanging ? .true : .false, reason: "Version", message: "m restarts")
        source.status.conditions.set(change, at: Self.now, generation: 1)
        member.endpoint = "https://10.0.0.2:2379"
        (destination.metadata.name, destination.spec.provider) = ("orders2", .imported)
        destination.status.members = [member]
        (gateway.spec.clusterRef.name, gateway.status.endpoints) = ("orders", ["\(scheme)://10.0.0.1:2379"])
        gateway.metadata.annotations[EtcdGateway.acceptedAuthority] = accepted
        let approved = migration(.ready) { ($0.spec.cutover.approved, $0.status.proof) = (true, proof(.equal)) }
        let known = facts { ($0.comingTLS, $0.gateways) = (ComingTLS(at: source, before: destination), [gateway]) }
        let delay = "the cut-over waits until orders and its gateways have TLS: m restarts"
        #expect(next(approved, known) == (waits ? .wait(delay) : .advance(.opening)))
        #expect(approved.dependsOnGateways)
    }

    @Test("The progress of the filling has a colon only before a message", arguments: [("", ""), ("x", ": x")])
    func filling(message: String, end: String) {
        let fetching = facts(.fetching) {
            $0.recording = .underway
            $0.restore?.message = message
        }
        #expect(next(migration(.seeding), fetching) == .wait("filling the destination, 0%\(end)"))
    }

    @Test("The recording starts before the destination is created, which happens once")
    func seeding() {
        let fresh = migration(.seeding) { $0.status.recordedAfter = nil }
        #expect(next(fresh, facts(nil, following: .none) { $0.destinationUID = nil }) == .record)
        let recording = facts(nil, following: .none) {
            $0.destinationUID = nil
            $0.recording = .underway
        }
        #expect(next(fresh, recording) == .wait("opening a watch of the source"))
        #expect(next(migration(.seeding), recording) == .makeDestination)
        // A record that a person deleted is not created again.
        guard case .end(.failed, _) = next(migration(.seeding) { $0.status.destinationUID = "uid" }, recording) else {
            Issue.record("it was made again")
            return
        }
        let filling = facts(.restoring, following: .none) { $0.recording = .underway }
        guard case .wait = next(migration(.seeding), filling) else {
            Issue.record("it did not wait")
            return
        }
        #expect(next(migration(.seeding), facts(following: .none) { $0.recording = .underway }) == .advance(.replaying))
        let lost = MigrationFailure("HistoryCompacted", "gone", .refill)
        #expect(next(migration(.seeding), facts { $0.recording = .failed(lost) }) == .refill("gone"))
    }

    @Test("A cut-over needs a comparison and an approval")
    func following() {
        #expect(next(migration(.replaying), facts(following: .none)) == .follow)
        // Two recordings would write the same files.
        #expect(next(migration(.replaying), facts(following: .none) { $0.recording = .underway }) == .endFormer)
        #expect(next(migration(.replaying), facts(lag: 5000)) == .wait("5000 revisions behind the source"))
        #expect(next(migration(.ready), facts(lag: 5000)) == .advance(.replaying))
        #expect(next(migration(.replaying), facts()) == .prove)
        #expect(
            next(migration(.replaying), facts { $0.proof = .done(.proof(proof(.equal))) }) == .take(proof(.equal)))
        let proven = migration(.replaying) { $0.status.proof = proof(.equal) }
        #expect(next(proven, facts()) == .advance(.ready))
        let ready = migration(.ready) { $0.status.proof = proof(.equal) }
        guard case .wait = next(ready, facts()) else {
            Issue.record("it continued without an approval")
            return
        }
        let approved = migration(.ready) {
            $0.status.proof = proof(.equal)
            $0.spec.cutover.approved = true
        }
        #expect(next(approved, facts()) == .advance(.opening))
        let copy = migration(.ready) {
            $0.status.proof = proof(.equal)
            $0.spec.cutover.mode = .automatic
            $0.spec.method = .copy
            $0.spec.acceptedRisks = [.noWayBack]
        }
        #expect(next(copy, facts(nil)) == .verify)
        #expect(next(copy, facts(nil) { ($0.verification, $0.isVerified) = (.underway, true) }) == .freeze)
        let old = migration(.ready) { $0.status.proof = proof(.equal, age: .seconds(700)) }
        #expect(next(old, facts()) == .prove)
    }

    @Test(
        "A difference blocks the cut-over until its code is accepted, and always if it is not listed",
        arguments: [
            (MigrationVerdict.equal, [String](), Int64(0), true), (.unknown, ["Leases"], 0, false),
            (.different, [], 1, false), (.different, ["Leases"], 1, true), (.different, ["Leases"], 2, false),
            (.different, ["HashKV"], 1, false),
        ])
    func accepted(verdict: MigrationVerdict, accept: [String], count: Int64, isAllowed: Bool) {
        var proof = proof(verdict)
        proof.differenceCount = count
        proof.differences = count > 0 ? [MigrationDifference(code: "Leases", subject: "1", message: "gone")] : []
        var spec = EtcdMigrationSpec()
        spec.verification.accept = accept
        #expect(MigrationPlan.allows(proof, spec) == isAllowed)
    }

    @Test(
        "A wanted cut-over waits for the survey, and then for each risk", arguments: [MigrationPhase.ready, .opening])
    func risks(phase: MigrationPhase) {
        var approved = migration(phase) { $0.spec.cutover.approved = true }
        approved.status.proof = proof(.equal)
        func decision(renewed: Int64?) -> MigrationPlan.Decision {
            next(approved, facts(.opening, isOpen: true) { $0.survey.renewedLeases = renewed })
        }
        let onward: MigrationPlan.Decision = phase == .ready ? .advance(.opening) : .verify
        #expect(decision(renewed: nil) == .wait("finding out whether clients renew leases at orders"))
        #expect(decision(renewed: 1) == .awaitAcceptance)
        #expect(decision(renewed: 0) == onward)
        approved.spec.acceptedRisks = [.sourceWritable]
        #expect(decision(renewed: 1) == .awaitAcceptance)
        approved.spec.acceptedRisks = [.leasesWithoutGateway]
        #expect(decision(renewed: 1) == onward && decision(renewed: nil) == onward)
    }

    @Test("A freeze without a cut-over is lifted, in every phase", arguments: MigrationPhase.allCases)
    func leftoverFreeze(phase: MigrationPhase) {
        guard ![.cutOver, .completed].contains(phase) else { return }
        let frozen = migration(phase) { $0.status.freezeTime = Self.now }
        #expect(next(frozen, facts()) == .thaw)
        #expect(next(frozen, facts { $0.thaw = .done(.thawed) }) == .thawed)
        // An abandoned attempt that still runs would freeze the source again.
        #expect(next(frozen, facts { $0.isFreezing = true }) == .wait("ending the cut-over"))
    }

    @Test("A freeze without a record is confirmed, stored and lifted", arguments: MigrationPhase.allCases)
    func freezeThatCameLate(phase: MigrationPhase) {
        func seen(_ look: MigrationJobState, _ change: (inout MigrationFacts) -> Void = { _ in }) -> MigrationFacts {
            facts {
                $0.seesFreeze = true
                $0.freezeLook = look
                change(&$0)
            }
        }
        let free = migration(phase)
        #expect(next(free, seen(.none)) == .checkFreeze)
        #expect(next(free, seen(.underway)) == .checkFreeze)
        #expect(next(free, seen(.done(.freeze(isActive: true)))) == .adoptFreeze)
        // A member that was behind reported it, or it was lifted since.
        #expect(next(free, seen(.done(.freeze(isActive: false)))) == .forgetFreeze)
        #expect(next(free, seen(.failed(MigrationFailure("ClusterUnavailable", "x", .again)))) == .forgetFreeze)
        // A running attempt reports its own freeze, and a stored one is known.
        #expect(next(free, seen(.none) { $0.isFreezing = true }) == next(free, facts { $0.isFreezing = true }))
        let frozen = migration(phase) { $0.status.freezeTime = Self.now }
        #expect(next(frozen, seen(.none)) == next(frozen, facts()))
        let cancelled = migration(phase) { $0.spec.goal = .cancelled }
        #expect(next(cancelled, seen(.none)) == .checkFreeze)
    }

    @Test("A cut-over continues after a restart, is reverted after its time limit, and ends with a cancellation")
    func cutOver() {
        let frozen = migration(.cutOver) { $0.status.freezeTime = Self.now - .seconds(2) }
        let open = facts(.opening, isOpen: true)
        #expect(next(frozen, open) == .cutOver)
        // The same applies if the replication cannot finish.
        let broken = facts(.opening, isOpen: true, following: .failed(MigrationFailure("Y", "y", .again)))
        #expect(next(frozen, broken) == .retry(MigrationFailure("Y", "y", .again)))
        guard case .revertCutOver = next(migration(.cutOver) { $0.status.freezeTime = Self.now - .seconds(31) }, broken)
        else {
            Issue.record("the cut-over was not undone")
            return
        }
        guard case .revertCutOver = next(frozen, facts(nil) { $0.destinationUID = nil }) else {
            Issue.record("it continued without its destination")
            return
        }
        let late = migration(.cutOver) { $0.status.freezeTime = Self.now - .seconds(31) }
        guard case .revertCutOver(let failure) = next(late, open) else {
            Issue.record("the cut-over was not undone")
            return
        }
        #expect(failure.reason == "CutOverTooLong")
        let failed = facts(.opening, isOpen: true) { $0.cutover = .failed(MigrationFailure("X", "x", .again)) }
        #expect(next(frozen, failed) == .revertCutOver(MigrationFailure("X", "x", .again)))
        let cancelled = migration(.cutOver) {
            $0.status.freezeTime = Self.now
            $0.spec.goal = .cancelled
        }
        #expect(next(cancelled, open) == .thaw)
        let running = facts(.opening, isOpen: true) { ($0.cutover, $0.isFreezing) = (.underway, true) }
        #expect(next(cancelled, running) == .endCutOver, "writers would wait until the attempt ends by itself")
        let done = facts(.opening, isOpen: true) {
            $0.cutover = .done(.cutOver(revision: 7, pause: .seconds(1), proof(.equal)))
        }
        #expect(next(frozen, done) == .complete(revision: 7, pause: .seconds(1), proof(.equal)))
    }

    @Test("A failover first applies what is recorded, and uses the former copy during a refill")
    func failover() {
        func lost(_ phase: MigrationPhase, _ change: (inout EtcdMigration) -> Void = { _ in }) -> EtcdMigration {
            migration(phase) {
                $0.spec.goal = .failedOver
                change(&$0)
            }
        }
        let gone = MigrationJobState.failed(MigrationFailure("ClusterUnavailable", "x", .again))
        for phase in [MigrationPhase.replaying, .ready] {
            #expect(next(lost(phase), facts(following: .underway)) == .endFormer)
            #expect(next(lost(phase), facts(following: gone)) == .endFormer)
            #expect(next(lost(phase), facts(following: .none)) == .applyRecorded)
            let done = facts(following: .none) { $0.recovery = .done(.applied(7)) }
            #expect(next(lost(phase), done) == .advance(.opening))
        }
        let open = facts(.opening, isOpen: true, following: .none)
        #expect(next(lost(.opening), open) == .applyRecorded)
        #expect(next(lost(.replaying), open) == .applyRecorded, "a failed cut-over left the members open")
        #expect(
            next(lost(.opening), facts(.opening, isOpen: true, following: .none) { $0.recovery = .done(.applied(7)) })
                == .failOver)
        // A destination that does not answer is waited for; changes that do not fit never keep it closed.
        let silent = facts(following: .none) { $0.recovery = gone }
        let other = MigrationFailure("DestinationDiverged", "x", .refill)
        let diverged = facts(following: .none) { $0.recovery = .failed(other) }
        let often = lost(.ready) { $0.status.failures = 3 }
        #expect(next(often, silent) == .retry(MigrationFailure("ClusterUnavailable", "x", .again)))
        #expect(next(lost(.ready), diverged) == .retry(other))
        #expect(next(often, diverged) == .advance(.opening))

        // The failures of the lost source do not count.
        var begun = lost(.opening) { $0.status.failures = 50 }
        begun.metadata.generation = 2
        begun.observeSpec()
        let refused = facts(.opening, isOpen: true, following: .none) { $0.recovery = .failed(other) }
        #expect(next(begun, refused) == .retry(other))

        let refilled = lost(.seeding) { $0.status.seeding = 2 }
        #expect(next(refilled, facts(following: .none) { $0.recording = .underway }) == .endFormer)
        #expect(next(refilled, facts(following: .none)) == .useCopy(1))
        #expect(next(lost(.seeding), facts(following: .none)) == .advance(.replaying))
        guard case .wait = next(refilled, facts(.restoring, following: .none) { $0.restore?.seeding = 2 }) else {
            Issue.record("the new copy does not need the source")
            return
        }
    }

    @Test("Without a freeze, the source must rest for 12 seconds, or half of a shorter pause")
    func rest() {
        #expect(MigrationPlan.rest(within: .seconds(30)) == .seconds(12))
        #expect(MigrationPlan.rest(within: .seconds(10)) == .seconds(5))
    }

    @Test("A standby that cannot follow says why")
    func brokenStandby() {
        let standby = migration(.ready) {
            $0.status.proof = proof(.equal)
            $0.spec.cutover.mode = .never
        }
        #expect(next(standby, facts()) == .wait("following the source as a standby"))
        #expect(next(standby, facts { $0.progress?.failure = "no answer" }) == .wait("no answer"))
        let late = facts { $0.progress?.lag = .seconds(11) }
        #expect(next(standby, late) == .advance(.replaying))
        var behind = standby
        behind.status.phase = .replaying
        #expect(next(behind, late) == .wait("3 revisions behind the source"))
        #expect(next(behind, facts { $0.progress?.failure = "no answer" }) == .wait("no answer"))
        #expect(next(behind, facts()) == .advance(.ready))
    }

    @Test(
        "The condition Synced shows a destination that is behind for long, and a source with another history",
        arguments: [
            (0, 0, "", ConditionStatus.true, "CaughtUp"), (20, 1, "", .true, "CaughtUp"),
            (20, 11, "", .false, "Behind"),
            (5000, 1, "", .false, "Behind"), (0, 0, "SourceHistoryChanged", .false, "SourceHistoryChanged"),
            (0, 0, "SourceReplaced", .false, "SourceHistoryChanged"),
            (0, 0, "ClusterUnavailable", .unknown, "NotFollowing"),
        ] as [(Int64, Int64, String, ConditionStatus, String)])
    func synced(revisions: Int64, seconds: Int64, failure: String, status: ConditionStatus, reason: String) throws {
        let standby = migration(.ready) {
            ($0.status.lagRevisions, $0.status.lag) = (revisions, .seconds(seconds))
            guard !failure.isEmpty else { return }
            $0.status.failures = 1
            $0.status.conditions.set(
                Condition(.ready, .false, reason: failure, message: "x"), at: Self.now, generation: 1)
        }
        let synced = try #require(MigrationConditions.conditions(of: standby).first { $0.type == .synced })
        #expect(synced.status == status && synced.reason == reason)
        // A member that does not answer may hide that nothing is followed.
        let silent = MigrationConditions.conditions(of: standby, failure: "no answer").first { $0.type == .synced }
        #expect(silent?.status == (status == .true ? .unknown : status))
    }

    @Test("The replication to former addresses stops before another one starts")
    func opening() {
        #expect(next(migration(.opening), facts(.opening, following: .underway)) == .endFormer)
        let former = facts(.opening, isOpen: true, following: .none) { $0.isFormerFollowing = true }
        #expect(next(migration(.opening), former) == .endFormer)
        #expect(next(migration(.opening), facts(.opening, isOpen: true, following: .none)) == .follow)
        // If the source is lost at this moment, no replication starts.
        #expect(migration(.opening).needsLeaseKeeper && !migration(.completed).needsLeaseKeeper)
        let approved = migration(.opening) { $0.spec.cutover.approved = true }
        func verifying(_ state: MigrationJobState, isVerified: Bool = false) -> MigrationPlan.Decision {
            next(approved, facts(.opening, isOpen: true) { ($0.verification, $0.isVerified) = (state, isVerified) })
        }
        #expect(verifying(.none) == .verify && verifying(.done(.ended), isVerified: true) == .verify)
        #expect(verifying(.underway) == .wait("verifying source and destination before the cut-over"))
        #expect(verifying(.underway, isVerified: true) == .freeze)
        #expect(
            verifying(.done(.proof(proof(.different))))
                == .revertCutOver(MigrationFailure("EndsDiffer", "compared", .again, proof: proof(.different))))
        #expect(next(migration(.opening), facts(.opening, isOpen: true)) == .advance(.ready))
        let paused = migration(.opening) {
            $0.spec.cutover.approved = true
            $0.spec.paused = true
        }
        #expect(next(paused, facts(.opening, isOpen: true)) == .wait("spec.paused is true"))
        #expect(
            next(migration(.opening), facts(.opening, isOpen: true, lag: 4000))
                == .wait("catching up after the restart"))
        let diverged = MigrationFailure("DestinationDiverged", "a stranger", .refill)
        #expect(
            next(migration(.replaying), facts(following: .failed(diverged), lag: nil)) == .refill("a stranger"))
    }

    @Test("A migration that has ended does nothing except lift its freeze")
    func over() {
        // Its source is not watched any more.
        let moved = migration(.completed) { ($0.status.frozenRevision, $0.status.removedKeys) = (100, 5) }
        #expect(next(moved, facts()) == .rest)
        var kept = moved
        kept.status.freezeTime = Self.now
        #expect(next(kept, facts()) == .rest)
        var released = kept
        released.spec.cutover.source = .released
        #expect(next(released, facts()) == .thaw)
        guard case .end(.failed, _) = next(migration(.ready), facts(nil) { $0.destinationUID = nil }) else {
            Issue.record("it did not fail")
            return
        }
    }
}
