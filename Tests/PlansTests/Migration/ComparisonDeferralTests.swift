import Model
import Plans
import Testing

struct ComparisonDeferralTests {
    @Test(
        "A source in trouble is compared again only for a cut-over, or after a difference",
        arguments: [
            ("Never", false, "Equal", true), ("Never", false, "Unknown", true), ("Manual", false, "Equal", true),
            ("Never", false, nil, false), ("Never", false, "Different", false), ("Manual", true, "Unknown", false),
            ("Automatic", false, "Equal", false),
        ] as [(String, Bool, String?, Bool)])
    func deferral(mode: String, isApproved: Bool, last: String?, waits: Bool) throws {
        var migration = EtcdMigration()
        migration.spec.cutover.mode = try #require(type(of: migration.spec.cutover.mode).init(rawValue: mode))
        migration.spec.cutover.approved = isApproved
        if let last {
            var proof = MigrationProof()
            proof.verdict = try #require(type(of: proof.verdict).init(rawValue: last))
            migration.status.proof = proof
        }
        #expect(MigrationPlan.deferral(ofComparison: migration, by: HoldRule()) == nil)
        let reason = MigrationPlan.deferral(ofComparison: migration, by: HoldRule(trouble: "m1 is slow"))
        #expect(reason == (waits ? "the comparison waits, because m1 is slow" : nil))
    }
}
