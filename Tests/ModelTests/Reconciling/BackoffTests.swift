import Model
import Testing

struct BackoffTests {
    @Test(
        "The delay doubles from the first failure up to the cap",
        arguments: [(Int64.min, 10), (0, 10), (1, 10), (2, 20), (5, 160), (6, 300), (Int64.max, 300)] as [(Int64, Int)])
    func delay(failures: Int64, seconds: Int) {
        #expect(Backoff(first: .seconds(10), cap: .seconds(300)).delay(afterFailures: failures) == .seconds(seconds))
    }

    @Test("The cap also limits the first delay")
    func lowCap() {
        #expect(Backoff(first: .seconds(10), cap: .seconds(3)).delay(afterFailures: 1) == .seconds(3))
    }
}
