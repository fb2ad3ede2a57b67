import Model
import Testing

@testable import Plans

/// What a pass over an inspection asks for.
struct InspectionStepTests {
    private typealias Pass = TimedPass<InspectionStep>

    private static func effects(
        jobs: [DataReading.Kind: JobState<Never, DataReading>] = [:], hasObservation: Bool = false,
        _ change: (inout EtcdInspection) -> Void = { _ in }
    ) -> [String] {
        var inspection = EtcdInspection()
        inspection.spec.type = .checkup
        change(&inspection)
        let news = MemberNews(doubt: nil)
        let run = InspectionRun(.noMembers, of: nil, began: Pass.now, news: news)
        return Pass(inspection, InspectionStep.Facts(jobs: jobs)) { effect, facts in
            switch effect {
            case .takeObservation:
                facts.news = news
                facts.run = hasObservation ? run : nil
            case .observe: facts.run = run
            default: break
            }
        }.effects
    }

    @Test("The members are asked only if the board has no new observation")
    func observation() {
        #expect(Self.effects() == ["takeObservation", "observe", "profileLeaks"])
        #expect(Self.effects(hasObservation: true) == ["takeObservation", "profileLeaks"])
    }

    @Test("Only readings that have ended are collected, and none while the inspection is suspended")
    func readings() {
        let jobs: [DataReading.Kind: JobState<Never, DataReading>] = [.keyspace: .cancelled, .writes: .running(nil)]
        #expect(Self.effects(jobs: jobs, hasObservation: true) == ["collect", "takeObservation", "profileLeaks"])
        #expect(Self.effects(jobs: jobs) { $0.spec.suspend = true }.isEmpty)
    }
}
