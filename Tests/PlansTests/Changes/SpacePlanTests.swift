import Model
import Testing

@testable import Plans

/// What is done about full databases and by `spec.maintenance`, as a table of situations.
struct SpacePlanTests {
    private static let mebibyte: Int64 = 1 << 20

    /// A decision in short.
    private static func text(_ decision: ClusterPlan.Decision) -> String {
        switch decision {
        case .act(let action):
            "\(action.type.rawValue) \(action.revision.map { "\($0)" } ?? action.member) \(action.cause.rawValue)"
        case .wait(let reason, _): "wait \(reason)"
        case .stop(let reason, let message): "\(reason): \(message)"
        case .endMaintenance(let reason, _): "end \(reason)"
        case .done: "done"
        default: "\(decision)"
        }
    }

    private static func next(_ change: (inout ClusterSituation) -> Void) -> String {
        text(ClusterPlan(situation: ClusterPlanTests.situation(change)).next())
    }

    // MARK: Space

    /// Three members with a quota of 64 MiB, of which m-1 has raised the alarm.
    private static func full(
        _ sizes: [(size: Int64, used: Int64)], revision: Int64 = 1000,
        _ change: (inout ClusterSituation) -> Void = { _ in }
    ) -> String {
        next { situation in
            situation.spec.storage.quota = .mebibytes(64)
            for (number, size) in sizes.enumerated() {
                situation.status.members[number].settings?.quota = .mebibytes(64)
                ClusterPlanTests.observe(
                    "m-\(number)", in: &situation, revision: revision, size: size.size * mebibyte,
                    used: size.used * mebibyte, alarms: [RaisedAlarm(kind: .noSpace, memberID: 2)])
            }
            change(&situation)
        }
    }

    @Test("A full cluster is compacted, defragmented one member after the other with the leader last, and disarmed")
    func nospace() {
        #expect(Self.full([(64, 63), (64, 63), (64, 63)]) == "Compact 900 Space")
        // With half of the quota in use, a defragmentation alone would help only for a short time.
        #expect(Self.full([(64, 40), (64, 40), (64, 40)]) == "Compact 900 Space")
        #expect(Self.full([(64, 40), (64, 40), (64, 40)], revision: 1) == "Defragment m-1 Space")
        #expect(Self.full([(64, 6), (64, 6), (64, 6)]) == "Defragment m-1 Space")
        #expect(Self.full([(64, 6), (6, 6), (64, 6)]) == "Defragment m-2 Space")
        #expect(Self.full([(64, 6), (6, 6), (6, 6)]) == "Defragment m-0 Space")
        #expect(Self.full([(6, 6), (6, 6), (6, 6)]) == "Disarm m-1 Space")
        // The file is a little larger than its data after a defragmentation.
        #expect(Self.full([(60, 57), (60, 57), (60, 57)], revision: 1) == "Disarm m-1 Space")
    }

    @Test("Revisions are removed by their age first, then in parts, and never the newest one")
    func revisions() {
        func after(_ removed: Int64, _ age: Duration = .seconds(90), _ used: Int64 = 63) -> String {
            Self.full([(64, 63), (64, 63), (64, used)]) { situation in
                situation.status.maintenance = ClusterMaintenanceStatus()
                situation.status.maintenance?.compactedRevision = removed
                let now = situation.now
                situation.status.maintenance?.compactionTime = now - age
                situation.status.maintenance?.revisions = [
                    RevisionSample(300, at: now - .seconds(4000)),
                    RevisionSample(700, at: now - .seconds(1000)),
                ]
            }
        }
        #expect(after(0) == "Compact 300 Space")
        #expect(after(300) == "Compact 930 Space")
        #expect(after(990) == "Compact 999 Space")
        let full = after(999)
        #expect(full.contains("DatabaseFull"))
        #expect(full.contains("needs 63 MiB of a quota of 64 MiB; set spec.storage.quota to 128Mi"))
        // The members free the space one after the other.
        #expect(after(300, .seconds(1)) == "wait Space")
        #expect(after(300, .seconds(30), 6) == "wait Space")
        #expect(after(300, .seconds(90), 6) == "Compact 930 Space")
    }

    @Test("A compaction from before the cluster was created again from older data does not count")
    func otherHistory() {
        func next(at revision: Int64) -> String {
            Self.full([(64, 63), (64, 63), (64, 63)], revision: 1000) { situation in
                var state = ClusterMaintenanceStatus()
                (state.compactedRevision, state.compactionTime) = (1001, situation.now - .seconds(90))
                state.forgetOtherHistory(at: revision)
                situation.status.maintenance = state
            }
        }
        #expect(next(at: 1001).contains("DatabaseFull"))
        #expect(next(at: 1000) == "Compact 900 Space")
    }

    @Test("A higher quota is set before any revision is removed")
    func quota() {
        let next = Self.full([(64, 63), (64, 63), (64, 63)]) { $0.spec.storage.quota = .mebibytes(128) }
        #expect(next.hasPrefix("configure(\"m-1\""))
        // If the change was stopped, space is all that is left.
        let stopped = Self.full([(64, 63), (64, 63), (64, 63)]) { situation in
            situation.spec.storage.quota = .mebibytes(128)
            situation.status.rollout = ClusterRolloutStatus()
            let generation = situation.generation
            situation.status.rollout?.generation = generation
            situation.status.rollout?.stopReason = "SettingsRefused"
        }
        #expect(stopped == "Compact 900 Space")
    }

    @Test("Settings that etcd has rejected do not hold up the maintenance")
    func rejectedSettings() {
        let decision = Self.next { situation in
            situation.spec.args = ["heartbeat-interval": "900"]
            situation.status.rollout = ClusterRolloutStatus()
            let generation = situation.generation
            situation.status.rollout?.generation = generation
            situation.status.rollout?.stopReason = "SettingsRefused"
            situation.spec.maintenance = ClusterMaintenance()
            situation.spec.maintenance?.compaction = CompactionRule()
            situation.status.maintenance = ClusterMaintenanceStatus()
            let now = situation.now
            situation.status.maintenance?.revisions = [RevisionSample(60, at: now - .seconds(4000))]
        }
        #expect(decision == "Compact 60 Maintenance")
    }

    @Test("The databases of a cluster that runs elsewhere are changed only if its record asks for maintenance")
    func imported() {
        func next(_ maintenance: ClusterMaintenance?) -> String {
            Self.full([(64, 6), (64, 6), (64, 6)]) { situation in
                situation.spec.provider = .imported
                situation.spec.maintenance = maintenance
            }
        }
        #expect(next(nil) == "done")
        #expect(next(ClusterMaintenance()) == "Defragment m-1 Space")
    }

    @Test(
        "An unknown quota is the size at the alarm, so the alarm ends when space is freed",
        arguments: [(6, 64, "Disarm m-1 Space"), (64, 64, "Defragment m-1 Space"), (64, 6, "Defragment m-1 Space")]
            as [(Int64, Int64, String)])
    func unknownQuota(size: Int64, atAlarm: Int64, expected: String) {
        let next = Self.full([(size, 6), (size, 6), (size, 6)]) { situation in
            (situation.spec.provider, situation.spec.maintenance) = (.imported, ClusterMaintenance())
            situation.health?.quota = nil
            situation.status.maintenance = ClusterMaintenanceStatus()
            situation.status.maintenance?.sizeAtAlarm = .mebibytes(atAlarm)
        }
        #expect(next == expected)
    }

    // MARK: Maintenance

    /// 1970-01-12 13:46:40 UTC, a Monday.
    private static func maintained(
        _ window: String? = nil,
        _ change: (inout ClusterSituation, inout ClusterMaintenanceStatus) -> Void = { _, _ in }
    ) -> String {
        next { situation in
            var rule = ClusterMaintenance()
            rule.defragmentation = DefragmentationRule()
            rule.compaction = CompactionRule()
            if let window {
                var one = MaintenanceWindow()
                one.schedule = window
                rule.windows = [one]
            }
            situation.spec.maintenance = rule
            var state = ClusterMaintenanceStatus()
            state.revisions = [RevisionSample(60, at: situation.now - .seconds(4000))]
            change(&situation, &state)
            situation.status.maintenance = state
        }
    }

    private static func hollow(_ name: String, _ situation: inout ClusterSituation) {
        ClusterPlanTests.observe(name, in: &situation, size: 300 * mebibyte, used: 10 * mebibyte)
    }

    @Test("Old revisions are removed and hollow databases are defragmented, only in a window")
    func windows() {
        #expect(Self.maintained() == "Compact 60 Maintenance")
        #expect(Self.maintained("0 13 * * *") == "Compact 60 Maintenance")
        #expect(Self.maintained("0 12 * * *") == "done")
        #expect(Self.maintained("0 13 * * 2") == "done")
        let compacted = { (window: String) in
            Self.maintained(window) { situation, state in
                state.compactedRevision = 60
                Self.hollow("m-0", &situation)
                Self.hollow("m-2", &situation)
            }
        }
        #expect(compacted("0 13 * * *") == "Defragment m-2 Maintenance")
        #expect(compacted("0 12 * * *") == "done")
    }

    @Test("Near the quota, old revisions are removed outside the windows too")
    func emergency() {
        let next = Self.maintained("0 12 * * *") { situation, _ in
            ClusterPlanTests.observe("m-1", in: &situation, size: 1900 * Self.mebibyte)
        }
        #expect(next == "Compact 60 Maintenance")
    }

    @Test("A long history is removed in steps")
    func steps() {
        let next = Self.maintained { situation, state in
            state.revisions = [RevisionSample(5_000_000, at: situation.now - .seconds(4000))]
            for number in 0..<3 { ClusterPlanTests.observe("m-\(number)", in: &situation, revision: 6_000_000) }
        }
        #expect(next == "Compact 500000 Maintenance")
    }

    @Test("Maintenance stops at the first trouble, until the next window")
    func stops() {
        func running(_ change: (inout ClusterSituation, inout ClusterMaintenanceStatus) -> Void) -> String {
            Self.maintained("0 13 * * *") { situation, state in
                (state.startTime, state.raftTerm) = (situation.now - .seconds(60), 1)
                change(&situation, &state)
            }
        }
        #expect(running { _, _ in } == "Compact 60 Maintenance")
        #expect(running { _, state in state.compactedRevision = 60 } == "end ")
        #expect(running { _, state in state.raftTerm = 0 } == "end LeaderChanged")
        #expect(
            running { situation, _ in situation.health?.members[1].linearizableRead = .answered(.seconds(2)) }
                == "end MemberSlow")
        #expect(
            running { situation, _ in ClusterPlanTests.observe("m-2", in: &situation, serving: false) }
                == "end MembersMissing")
        let stopped = { (age: Duration) in
            running { situation, state in
                (state.completionTime, state.stopReason) = (situation.now - age, "MemberSlow")
            }
        }
        #expect(stopped(.seconds(600)) == "done")
        // The window opened 2800 s ago.
        #expect(stopped(.seconds(3000)) == "Compact 60 Maintenance")
    }
}
