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

    @Test("A checkup that cannot use the record of its cluster runs again after a minute")
    func inaccessible() {
        var inspection = EtcdInspection()
        inspection.spec.type = .checkup
        inspection.spec.interval = .seconds(300)
        var facts = InspectionStep.Facts(jobs: [:])
        facts.run = InspectionRun(.inaccessible("no Secret"), of: nil, began: Pass.now, news: MemberNews(doubt: nil))
        let status = InspectionStep.step(inspection, facts, now: Pass.now).record.status
        #expect(status.verdict == .unknown && status.nextRunTime == Pass.now + .seconds(60))
    }

    @Test(
        "Members that start cause no warning, and a start that hangs causes one",
        arguments: [
            (ClusterPhase.creating, true, [61]), (.creating, false, [300]), (.restoring, false, []),
            (.failed, false, [0]),
        ] as [(ClusterPhase, Bool, [Int])])
    func start(phase: ClusterPhase, hasProcess: Bool, expected: [Int]) {
        var cluster = EtcdCluster()
        (cluster.status.phase, cluster.status.members) = (phase, [MemberStatus()])
        cluster.status.members[0].startTime = hasProcess ? Pass.now : nil
        for found in [InspectionFacts.noMembers, .silent(HealthObservation(takenAt: Pass.now, members: []))] {
            var inspection = EtcdInspection()
            inspection.spec.type = .checkup
            let warned: [Int] = [0, 30, 61, 299, 300, 400].filter { (second: Int) in
                let now: Timestamp = Pass.now + .seconds(second)
                var facts = InspectionStep.Facts(jobs: [:])
                facts.run = InspectionRun(found, of: cluster, began: now, news: MemberNews(doubt: nil))
                let step = InspectionStep.step(inspection, facts, now: now)
                inspection = step.record
                return step.events.contains(where: \.isWarning)
            }
            #expect(warned == expected)
        }
    }

    @Test("Only readings that have ended are collected, and none while the inspection is suspended")
    func readings() {
        let jobs: [DataReading.Kind: JobState<Never, DataReading>] = [.keyspace: .cancelled, .writes: .running(nil)]
        #expect(Self.effects(jobs: jobs, hasObservation: true) == ["collect", "takeObservation", "profileLeaks"])
        #expect(Self.effects(jobs: jobs) { $0.spec.suspend = true }.isEmpty)
    }
}
