import Inspectors
import Model
import Testing

@testable import Plans

struct InspectionPaceTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_795_237_200)

    private static func pace(
        _ type: InspectionType = .consistency, _ verdict: Verdict = .consistent, interval: Int = 600,
        isDoubted: Bool = false
    ) -> InspectionPace {
        var inspection = EtcdInspection()
        inspection.spec.type = type
        inspection.spec.interval = .seconds(interval)
        inspection.status.verdict = verdict
        inspection.status.lastRunTime = start
        // The last run planned the next one by its verdict, before any doubt.
        let period = InspectionPace(inspection: inspection, doubt: nil).period
        inspection.status.nextRunTime = start + period
        return InspectionPace(inspection: inspection, doubt: isDoubted ? start : nil)
    }

    @Test(
        "Members that are not known to agree are compared every minute, unless the user wants fewer runs",
        arguments: [
            (.consistent, 600, false, 600), (.consistent, 600, true, 60), (.diverged, 600, false, 60),
            (.unknown, 600, false, 60), (.lagging, 600, false, 60), (.consistent, 60, false, 60),
            (.consistent, 599, false, 599), (.unknown, 10, true, 10), (.unknown, 3600, true, 3600),
            (.consistent, 3600, false, 3600),
        ] as [(Verdict, Int, Bool, Int)])
    func comparisons(verdict: Verdict, interval: Int, isDoubted: Bool, period: Int) {
        let pace = Self.pace(.consistency, verdict, interval: interval, isDoubted: isDoubted)
        #expect(pace.period == .seconds(period))
        #expect(pace.nextRunTime == Self.start + .seconds(period))
    }

    @Test(
        "A checkup looks every minute whether a recent, passing warning is over",
        arguments: [("PeerLinkBroken", 0, 60), ("PeerLinkBroken", 600, 300), ("LogDiskSlow", 0, 300)]
            as [(FindingCode, Int, Int)])
    func passing(code: FindingCode, age: Int, period: Int) {
        var (inspection, finding) = (
            Self.pace(.checkup, interval: 300).inspection, Finding(code, .warning, "", remedy: "")
        )
        finding.since = Self.start - .seconds(age)
        inspection.status.findings = [finding]
        #expect(InspectionPace(inspection: inspection, doubt: nil).period == .seconds(period))
    }

    @Test(
        "A checkup looks every minute whether a critical certificate was replaced, however old the finding is",
        arguments: [("certificates", true, 60), ("certificates", false, 300), ("latency", true, 300)])
    func critical(check: String, isCritical: Bool, period: Int) {
        var inspection = Self.pace(.checkup, interval: 300).inspection
        var finding = Finding("AnyCode", isCritical ? .critical : .warning, "", remedy: "")
        finding.check = check
        finding.since = Self.start - .seconds(30 * 86_400)
        inspection.status.findings = [finding]
        #expect(InspectionPace(inspection: inspection, doubt: nil).period == .seconds(period))
    }

    @Test(
        "A run follows within a minute after a doubt, at the same second as the last one, also if it was overdue",
        arguments: [(-500, 60), (1, 60), (60, 60), (61, 120), (395, 420), (590, 600), (5000, 5040)])
    func doubt(after seconds: Int, expected: Int) {
        let pace = InspectionPace(inspection: Self.pace().inspection, doubt: Self.start + .seconds(seconds))
        #expect(pace.nextRunTime == Self.start + .seconds(expected))
    }

    @Test(
        "Runs that have waited together are spread over the next interval, and none becomes rarer",
        arguments: [
            (.consistency, 600, true, 21, true), (.consistency, 600, true, 5, false),
            (.consistency, 600, false, 76, true), (.consistency, 600, false, 60, false),
            (.checkup, 300, true, 200, true), (.consistency, 3600, true, 200, false), (.health, 300, true, 200, false),
        ] as [(InspectionType, Int, Bool, Int, Bool)])
    func spread(type: InspectionType, interval: Int, isFirst: Bool, wait: Int, isSpread: Bool) {
        let began = Self.start + .seconds(wait) + .milliseconds(1)
        var minutes: [Int: Int] = [:]
        for number in 0..<300 {
            var inspection = Self.pace(type, interval: interval).inspection
            (inspection.metadata.uid, inspection.metadata.creationTimestamp) = ("\(number)", Self.start)
            inspection.status.nextRunTime = isFirst ? nil : Self.start
            let next = InspectionPace(inspection: inspection, doubt: nil).run(
                after: began, resumeAt: nil, isPaused: false)
            #expect((Duration.seconds(60) ... .seconds(interval)).contains(next - began))
            minutes[Int((next - began) / .seconds(60)), default: 0] += 1

            inspection.status.nextRunTime = next
            let pace = InspectionPace(inspection: inspection, doubt: nil)
            #expect(pace.isAtSlot == (next - began < .seconds(interval)))
            guard pace.isAtSlot else { continue }
            #expect(pace.run(after: next + .seconds(100), resumeAt: nil, isPaused: false) == next + .seconds(interval))
        }
        let fullest = minutes.values.max() ?? 0
        #expect(isSpread ? fullest < 2 * 300 * 60 / interval : minutes == [interval / 60: 300])
    }

    @Test("A doubt about the data does not change the pace of a checkup")
    func checkup() {
        let pace = Self.pace(.checkup, .unknown, interval: 300, isDoubted: true)
        #expect(pace.period == .seconds(300) && pace.nextRunTime == Self.start + .seconds(300))
        #expect(pace.run(after: Self.start, resumeAt: nil, isPaused: true) == Self.start + .seconds(60))
        #expect(pace.run(after: Self.start, resumeAt: nil, isPaused: false) == Self.start + .seconds(300))
    }

    @Test(
        "A comparison that waits for its turn runs then, but not more than once a minute",
        arguments: [(600, 400, 400), (600, 900, 600), (600, 5, 60), (10, 5, 10)])
    func turn(interval: Int, after: Int, expected: Int) {
        let next = Self.pace(interval: interval).run(
            after: Self.start, resumeAt: Self.start + .seconds(after), isPaused: false)
        #expect(next == Self.start + .seconds(expected))
    }
}
