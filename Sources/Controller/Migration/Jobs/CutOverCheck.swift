import ControllerRuntime
import Model
import Plans
import Replication

/// The proof of a cut-over: it completes the verification that ``VerificationJob`` has begun.
///
/// Without one, everything is compared while writes are stopped. This is so with methods Snapshot and V2ToV3, and for a
/// small database if the controller was restarted during the cut-over.
struct CutOverCheck {
    /// The longest comparison that is made while writes are stopped, to save another attempt.
    private static let longestComparison: Duration = .seconds(1)

    private let work: MigrationWork
    private let source: MigrationEnd
    private let destination: MigrationEnd
    private let rest: Verified.Rest

    /// Takes the verification.
    ///
    /// - Throws: `MigrationFailure` if other members serve now than were verified, or if the verification is lost.
    init(work: MigrationWork, _ source: MigrationEnd, _ destination: MigrationEnd) throws(MigrationFailure) {
        let verified = work.board.verified(work.migration)
        if verified == nil, [.exact, .copy].contains(work.migration.spec.method),
            work.migration.status.proof.map({ $0.duration ?? .zero > Self.longestComparison }) ?? true
        {
            throw MigrationFailure(
                "NotVerified", "the controller was restarted after it verified both clusters", .again)
        }
        if let verified, case .revisions = verified.rest,
            verified.members != Verified.members(source, destination)
                || ComparisonJob(work: work).silence(source, destination) != nil
        {
            throw MigrationFailure(
                MigrationFailure.clusterUnavailable, "a member has stopped or joined since both clusters were verified",
                .again)
        }
        (self.work, self.source, self.destination, rest) = (work, source, destination, verified?.rest ?? .everything)
    }

    /// Does what can still be done before writes stop.
    func approach(until deadline: ContinuousClock.Instant) async throws {
        if CutOver.renewsLeases(of: work.migration) { try await OldSource(source.endpoints).renewLeases() }
        if work.migration.spec.padRevisions { try await work.pad(destination, to: try await work.revision(of: source)) }
        switch rest {
        case .revisions(let verification):
            try await work.users().settle(until: deadline)
            try await verification.approach(until: deadline)
        case .keys(let verification, _): try await verification.approach(until: deadline)
        case .everything: break
        }
    }

    /// Compares both clusters at the revision of a source that takes no writes; the destination must have reached it.
    func finish(at revision: Int64, until deadline: ContinuousClock.Instant) async throws -> MigrationProof {
        let start = work.clock.instant
        var proof: MigrationProof
        switch rest {
        case .revisions(let verification):
            async let users = work.users().differences()
            var evidence = try await verification.finish(at: revision, until: deadline)
            guard let differences = try await users else {
                throw MigrationFailure("UsersChanged", "users or roles changed during the cut-over", .again)
            }
            evidence.differences += differences
            proof = MigrationProof(evidence, of: work.migration)
        case .keys(let verification, let objects):
            proof = MigrationProof(try await verification.compareChanges(at: revision, until: deadline))
            // Objects whose bytes differ may differ in ways that are not accepted.
            if objects != nil, work.migration.spec.accepts(proof) { return try await whole(at: revision, deadline) }
            if objects != nil, proof.verdict == .equal { proof.message += "; so are the Kubernetes objects" }
        case .everything: return try await whole(at: revision, deadline)
        }
        proof.time = work.clock.now
        proof.duration = (work.clock.instant - start).wholeMilliseconds
        return proof
    }

    /// Leases without keys are copied every other second, so a missing one may only be late.
    private func whole(at revision: Int64, _ deadline: ContinuousClock.Instant) async throws -> MigrationProof {
        let patience = min(deadline, work.clock.instant + .seconds(6))
        while true {
            let proof = try await ComparisonJob(work: work).compare(
                source, destination, at: revision, since: work.clock.instant)
            let isLate = proof.verdict == .different && proof.differences.allSatisfy { $0.code == "Leases" }
            guard isLate, work.migration.spec.method == .exact, work.clock.instant < patience else {
                return try await addingPasswords(to: proof, deadline)
            }
            try await work.clock.sleep(for: .milliseconds(100))
        }
    }

    /// Adds the passwords that could not be copied, which the whole comparison cannot read.
    private func addingPasswords(
        to proof: MigrationProof, _ deadline: ContinuousClock.Instant
    ) async throws -> MigrationProof {
        guard work.migration.spec.method == .exact, proof.verdict != .unknown else { return proof }
        let users = try await work.users()
        try await users.settle(until: deadline)
        var proof = proof
        for case .password(let name) in users.finding?.differences ?? [] {
            let text = ExactDifference.password(name).description
            proof.differences.append(MigrationDifference(code: "Users", subject: "", message: text))
            (proof.verdict, proof.message, proof.differenceCount) = (.different, text, proof.differenceCount + 1)
        }
        return proof
    }
}
