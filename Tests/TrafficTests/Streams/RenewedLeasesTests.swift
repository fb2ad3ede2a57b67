import Testing
import Traffic

struct RenewedLeasesTests {
    @Test("Renewals are kept only while the controller asks, and for two minutes")
    func memory() {
        let second: Int64 = 1_000_000_000
        var leases = RenewedLeases()
        leases.note(1, at: 0)
        #expect(leases.ask(at: second) == [])
        leases.note(2, at: 2 * second)
        #expect(leases.ask(at: 100 * second) == [2])
        #expect(leases.ask(at: 125 * second) == [])
        leases.note(3, at: 300 * second)
        #expect(leases.ask(at: 301 * second) == [])
    }
}
