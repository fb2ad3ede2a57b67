import KeyRestore
import Model
import Testing

/// The text with which a plan is confirmed.
struct PlanTokenTests {
    @Test("A token names its revisions, its digest and its backup", arguments: [nil, "orders-1"])
    func roundTrip(backup: String?) {
        let token = PlanToken(revision: 7, digest: "ab", point: PastPoint(revision: 3, backup: backup))
        #expect(PlanToken(token.description) == token)
    }

    @Test("Other texts are no tokens", arguments: ["", "true", "7:ab:3", "0:ab:3::", "7:ab:-1::"])
    func others(text: String) {
        #expect(PlanToken(text) == nil)
    }
}
