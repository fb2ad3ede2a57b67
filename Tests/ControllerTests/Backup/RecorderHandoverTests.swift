import Model
import Plans
import Testing

@testable import Controller

struct RecorderHandoverTests {
    @Test(
        "Changes that a replaced recorder leaves count as without times; a first recorder causes a check by itself",
        arguments: [(354, 360, 360), (354, 354, 0), (nil, 360, 0)] as [(Int64?, Int64, Int64)])
    func unreported(reported: Int64?, start: Int64, untimed: Int64) {
        var last = reported.map { ChangeLogPlan.Progress(revision: $0, time: .now, problem: nil) }
        last?.segmentEnds = [350, reported ?? 0]
        #expect(ChangeLogRecording.unreported(upTo: start, since: last) == untimed)
    }
}
