import Model
import Testing

@testable import Client

/// The sparklines of `describe`.
struct TrendTextTests {
    @Test("A gap is not a zero, an old value is not the last one, and changes stand below their time")
    func lines() {
        let start = Timestamp(secondsSinceEpoch: 1_800_000_000)
        let trends = ClusterTrends(
            start: start, step: .seconds(1800),
            [.used: [0, 1024, nil, 2048], .latency: [0.0021, nil, nil, nil], .keys: [nil, nil, nil, nil]],
            marks: [TrendMark("Version", "Restart \u{1B}a", at: start + .seconds(3700))])
        let text = TrendText(trends: trends, now: start + .seconds(6000), paint: Paint(isEnabled: false))
        #expect(text.title == "Trends of the last 2 hours")
        #expect(
            text.lines.dropFirst().map { $0.split(separator: " ").joined(separator: " ") } == [
                "Data in use ▁▅·█ 2 KiB 2 KiB", "Read latency █··· unknown 2.1 ms", "Changes ^",
                "^ 2027-01-15T09:01:40Z Version: Restart \\x1ba",
            ])
        #expect(Array(text.lines[3]).firstIndex(of: "^") == Array(text.lines[1]).firstIndex(of: "·"))
        #expect(TrendText(trends: ClusterTrends(), now: start, paint: text.paint).lines.isEmpty)
    }
}
