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
}
