import Testing

@testable import Plans

struct MigrationLimitsTests {
    @Test("Requests that only the source accepts are named with both limits")
    func problem() {
        func problem(_ source: [String: String], _ destination: [String: String]) -> String? {
            MigrationLimits.problem(source: source, destination: destination, remedy: "raise them")
        }
        #expect(problem([:], [:]) == nil)
        #expect(problem(["max-request-bytes": "1000"], [:]) == nil)
        #expect(problem(["max-request-bytes": "9000000"], ["max-request-bytes": "9000000"]) == nil)
        #expect(
            problem(["max-request-bytes": "9000000"], [:])
                == "the destination rejects large requests that the source accepts: its max-request-bytes is 1572864 "
                + "instead of 9000000; raise them")
        #expect(
            problem(["max-txn-ops": "2000"], ["max-request-bytes": "1000000"])
                == "the destination rejects large requests that the source accepts: its max-request-bytes is 1000000 "
                + "instead of 1572864, its max-txn-ops is 128 instead of 2000; raise them")
    }
}
