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

    @Test("All consequences of a comparison follow from its one verdict, by the thresholds of the inspection")
    func comparison() {
        func effects(clusters: [ClusterID] = [7, 7], lag: Int64, after former: Verdict) -> [String] {
            let members = clusters.enumerated().map { index, cluster in
                var member = ConsistencyMember(name: "m\(index)", endpoint: "", isLearner: false)
                let sample = StatusSample(
                    clusterID: cluster, memberID: 1, version: "3.4.23", leader: 1, raftTerm: 2, raftIndex: 100,
                    raftAppliedIndex: 80, revision: 5, dbSize: 1, dbSizeInUse: 1, isLearner: false)
                member.samples = [.answered(sample)]
                return member
            }
            var inspection = EtcdInspection()
            (inspection.spec.type, inspection.spec.thresholds.lag) = (.consistency, lag)
            (inspection.status.verdict, inspection.status.lastRunTime) = (former, Pass.now - .seconds(60))
            var facts = InspectionStep.Facts(jobs: [:])
            let seen = ConsistencyObservation(takenAt: Pass.now, members: members)
            facts.run = InspectionRun(.comparison(seen, nil), of: nil, began: Pass.now, news: MemberNews(doubt: nil))
            return InspectionStep.step(inspection, facts, now: Pass.now).effects.dropLast().map { "\($0)" }
        }
        #expect(effects(lag: 30, after: .unknown).isEmpty)
        #expect(effects(lag: 10, after: .unknown) == ["wakeComparisons"])
        #expect(effects(lag: 10, after: .lagging).isEmpty)
        #expect(effects(clusters: [7, 8], lag: 30, after: .diverged) == ["forgetBackupEvidence"])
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
