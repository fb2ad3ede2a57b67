import Model
import Testing

@testable import Plans

/// When source and destination are compared again.
struct MigrationProofTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    @Test(
        "A difference is looked for again soon if it blocks a cut-over, and after the interval at a standby",
        arguments: [
            (MigrationVerdict.different, MigrationCutoverMode.manual, 601, true), (.different, .manual, 599, false),
            (.different, .never, 601, false), (.equal, .manual, 601, false), (.equal, .manual, 86_401, true),
            (.unknown, .never, 11, true),
        ] as [(MigrationVerdict, MigrationCutoverMode, Int64, Bool)])
    func due(verdict: MigrationVerdict, mode: MigrationCutoverMode, age: Int64, isDue: Bool) {
        var proof = MigrationProof()
        proof.verdict = verdict
        proof.differenceCount = 1
        proof.time = Self.now - .seconds(age)
        var spec = EtcdMigrationSpec()
        spec.verification.interval = .seconds(86_400)
        spec.cutover.mode = mode
        #expect(ProofSchedule.isDue(proof, spec, EtcdMigrationStatus(), at: Self.now) == isDue)
    }

    @Test(
        "A cut-over that only users have blocked is compared again soon after the replication finds them equal",
        arguments: [
            (["Users"], 7, 31, true), (["Users"], 7, 29, false), (["Users"], 0, 599, false),
            (["Users", "Leases"], 7, 599, false),
        ] as [([String], Int64, Int64, Bool)])
    func repairedUsers(codes: [String], authRevision: Int64, age: Int64, isDue: Bool) {
        var status = EtcdMigrationStatus()
        status.users = MigrationUsers()
        status.users?.sourceRevision = authRevision
        var proof = Self.proof(differingIn: codes)
        proof.time = Self.now - .seconds(age)
        #expect(ProofSchedule.isDue(proof, EtcdMigrationSpec(), status, at: Self.now) == isDue)
    }

    @Test("The advice for a way back names the record that can be edited, and how the old source gets its users")
    func adviceForWayBack() {
        var first = EtcdMigration()
        first.metadata = ObjectMeta(name: "move")
        (first.spec.sourceRef.name, first.spec.destinationRef.name) = ("old", "new")
        var back = EtcdMigration()
        (back.metadata, back.spec) = (ObjectMeta(name: first.wayBackName), WayBackPlan.spec(reversing: first))
        let acceptance =
            "to accept such differences, run `lodestone edit em move` and add Users to spec.verification.accept"
        let proof = Self.proof(differingIn: ["Users"])
        #expect(MigrationPlan.objection(proof, first) == "they differ; \(acceptance)")
        #expect(
            MigrationPlan.objection(proof, back)
                == "they differ; if only the source requires users, give old the same spec.auth as new; \(acceptance)")
    }

    private static func proof(differingIn codes: [String]) -> MigrationProof {
        var proof = MigrationProof()
        (proof.verdict, proof.message, proof.differenceCount) = (.different, "they differ", Int64(codes.count))
        proof.differences = codes.map { MigrationDifference(code: $0, subject: "", message: "") }
        return proof
    }
}
