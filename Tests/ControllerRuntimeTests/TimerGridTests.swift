import Testing

@testable import ControllerRuntime

struct TimerGridTests {
    @Test(
        "A long wait ends on a grid, which is as coarse as the number of timers allows",
        arguments: [
            (4_321, 1_000, 4_321), (10_130, 1, 10_170), (10_130, 199, 10_170), (10_130, 1_000, 9_970),
            (10_330, 1_000, 10_470), (10_130, 3_000, 10_170), (10_030, 3_000, 9_970), (10_030, 10_000, 10_070),
            (60_400, 1_000, 59_970), (60_600, 1_000, 60_970),
        ])
    func grid(delay: Int, timers: Int, expected: Int) {
        let wait = TimerGrid.rounded(.milliseconds(delay), at: .milliseconds(7_030), among: timers)
        #expect(wait == .milliseconds(expected))
    }

    @Test("A coarse grid makes no work rarer")
    func average() {
        let waits = (0..<500).map { TimerGrid.rounded(.seconds(10), at: .milliseconds($0), among: 1_000) }
        #expect(waits.reduce(.zero, +) / waits.count <= .seconds(10))
        #expect(waits.allSatisfy { (.milliseconds(9_750) ... .milliseconds(10_250)).contains($0) })
    }
}
