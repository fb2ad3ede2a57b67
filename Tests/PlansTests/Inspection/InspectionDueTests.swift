import Model
import Testing

@testable import Plans

struct InspectionDueTests {
    @Test(
        "A run is due at its time, up to a tenth of the interval earlier, and if its time is implausible",
        arguments: [
            (-5.0, true), (0, true), (0.9, true), (1.2, true), (2, false), (9.9, false), (10, false), (10.1, true),
            (4000, true),
        ])
    func due(secondsAhead: Double, expected: Bool) {
        let now = Timestamp(secondsSinceEpoch: 1_700_000_000)
        #expect(InspectionStep.isDue(now + .seconds(secondsAhead), at: now, .seconds(10)) == expected)
    }

    @Test(
        "An unknown comparison is repeated at once if a member serves since it began",
        arguments: [
            (Verdict.unknown, 100, true), (.unknown, 96, true), (.unknown, 94, false), (.unknown, nil, false),
            (.consistent, 100, false),
        ] as [(Verdict, Int64?, Bool)])
    func outdated(verdict: Verdict, lastReturn: Int64?, expected: Bool) {
        var status = EtcdInspectionStatus()
        status.verdict = verdict
        status.lastRunTime = Timestamp(secondsSinceEpoch: 99)
        status.lastDuration = .seconds(4)
        let time = lastReturn.map { Timestamp(secondsSinceEpoch: $0) }
        #expect(InspectionStep.isOutdated(status, by: time) == expected)
    }

    @Test(
        "A checkup is repeated at once if the members' versions have changed since it began",
        arguments: [
            (InspectionType.checkup, 100, true), (.checkup, 96, true), (.checkup, 94, false), (.checkup, nil, false),
            (.checkup, 500, false), (.consistency, 100, false),
        ] as [(InspectionType, Int64?, Bool)])
    func versions(type: InspectionType, change: Int64?, expected: Bool) {
        let now = Timestamp(secondsSinceEpoch: 110)
        var inspection = EtcdInspection()
        (inspection.spec.type, inspection.spec.interval) = (type, .seconds(3600))
        inspection.status.verdict = .degraded
        inspection.status.lastRunTime = Timestamp(secondsSinceEpoch: 99)
        inspection.status.lastDuration = .seconds(4)
        inspection.status.nextRunTime = Timestamp(secondsSinceEpoch: 3695)
        let news = MemberNews(doubt: nil, versionChange: change.map { Timestamp(secondsSinceEpoch: $0) })
        #expect((InspectionStep.wait(inspection, [], news, now: now).next == nil) == expected)
    }

    /// What a checkup has read before, and whether it reads again now.
    struct Reading: Sendable {
        var kind: DataReading.Kind
        var age: Double?
        var failed: Double?
        var limits: [String: Int64] = [:]
        var isEnabled = true
        let isDue: Bool
    }

    @Test(
        "Data is read again after the time in the settings, an hour after a failure, and never if it is switched off",
        arguments: [
            Reading(kind: .keyspace, isDue: true), Reading(kind: .writes, isDue: true),
            Reading(kind: .keyspace, age: 7200, isDue: false), Reading(kind: .writes, age: 7200, isDue: true),
            Reading(kind: .writes, age: 3000, isDue: false), Reading(kind: .keyspace, age: 90_000, isDue: true),
            Reading(kind: .writes, age: 7200, failed: 600, isDue: false),
            Reading(kind: .writes, age: 7200, failed: 3700, isDue: true),
            Reading(kind: .writes, age: 900, limits: ["watchMinutes": 10], isDue: true),
            Reading(kind: .writes, age: 90_000, limits: ["watchMinutes": 0], isDue: false),
            Reading(kind: .writes, isEnabled: false, isDue: false),
            Reading(kind: .keyspace, isEnabled: false, isDue: false), Reading(kind: .differences, isDue: false),
        ])
    func reading(_ reading: Reading) {
        let now = Timestamp(secondsSinceEpoch: 1_700_000_000)
        var inspection = EtcdInspection()
        inspection.spec.type = .checkup
        inspection.metadata.creationTimestamp = now - .seconds(86_400)
        var settings = CheckSettings()
        (settings.enabled, settings.limits) = (reading.isEnabled, reading.limits)
        inspection.spec.checks[reading.kind == .keyspace ? "keyspace" : "requests"] = settings
        if let age = reading.age {
            inspection.status.keyspace = KeyspaceReport()
            inspection.status.keyspace?.time = now - .seconds(age)
            inspection.status.writes = WriteReport()
            inspection.status.writes?.time = now - .seconds(age)
        }
        let lastFailure = reading.failed.map { now - .seconds($0) }
        #expect(
            ReadingPlan.isReadingDue(reading.kind, for: inspection, lastFailure: lastFailure, at: now)
                == reading.isDue)
        // A new cluster has nothing to read yet.
        inspection.metadata.creationTimestamp = now - .seconds(60)
        (inspection.status.keyspace, inspection.status.writes) = (nil, nil)
        #expect(!ReadingPlan.isReadingDue(reading.kind, for: inspection, lastFailure: nil, at: now))
    }
}
