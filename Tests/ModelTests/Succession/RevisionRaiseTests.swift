import Model
import Testing

struct RevisionRaiseTests {
    @Test(
        "A state that may be behind is raised if its endpoints stay or its data is Kubernetes'",
        arguments: [
            (true, true, false, true), (true, false, true, true), (true, true, true, true), (true, false, false, false),
            (false, true, true, false),
        ])
    func byDefault(mayBeBehind: Bool, keepsEndpoints: Bool, isKubernetes: Bool, isRaised: Bool) {
        let raise = RevisionRaise(mayBeBehind: mayBeBehind, keepsEndpoints: keepsEndpoints, isKubernetes: isKubernetes)
        #expect(raise.amount == (isRaised ? 1_000_000_000 : nil))
    }

    @Test("The number of a user wins, and 0 keeps the revision", arguments: [true, false])
    func wish(isDue: Bool) {
        var raise = RevisionRaise(mayBeBehind: isDue, keepsEndpoints: isDue, isKubernetes: isDue, wish: 7)
        #expect(raise.amount == 7)
        raise.wish = 0
        #expect(raise.amount == nil)
    }

    @Test(
        "The raise passes the highest known revision, also that of an earlier raise",
        arguments: [(50, 1_000_000_000), (999_999_990, 2_000_000_000), (1_000_000_050, 2_000_000_000)]
            as [(Int64, Int64)])
    func gap(gap: Int64, amount: Int64) {
        #expect(
            RevisionRaise(mayBeBehind: true, keepsEndpoints: true, isKubernetes: false, knownGap: gap).amount == amount)
    }
}
