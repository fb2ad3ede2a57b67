import Inspectors
import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct AutopilotSimulationTests {
    @Test func aClusterThatFillsSteadilyNeverReachesItsQuota() async {
        await Simulation<SteadyGrowthScenario>.check(lives: 6, long: 300)
    }

    @Test func aFlatLoadCausesNoChangeInAMonth() async {
        await Simulation<FlatLoadScenario>.check(lives: 1, long: 10)
    }
}

/// Clients fill a database to several times its first quota, while the controller is killed and a user's change fails.
enum SteadyGrowthScenario: Scenario {
    static let expected = [
        "event AutopilotChanged", "the controller is killed", "the data has outgrown its first quota",
    ]

    static func live(_ life: Life) {
        let quota = ByteCount.mebibytes(life.either(64, 512, 2048))
        let simulator = Simulator(life, hosts: life.either(1, 4)) { cluster in
            var autopilot = ClusterAutopilot()
            (autopilot.mode, autopilot.maxQuota) = (.apply, ByteCount(quota.bytes * 6))
            (cluster.spec.size, cluster.spec.storage.quota) = (life.either(1, 3, 3, 5), quota)
            cluster.spec.autopilot = autopilot
        }
        let (controller, start) = (simulator.controller, life.now)
        // The first quota lasts for so many minutes.
        let rate = Double(quota.bytes) / Double(life.either(25, 40, Soak.isLong ? 600 : 25) * 60)
        func used(at time: Timestamp) -> Double { Double(1 << 20) + rate * (time - start).seconds }
        controller.autopilot.addTrends = { evidence in
            let count = min(Int((life.now - start).seconds / 60), 12)
            let first = start + .seconds(60 * (Int((life.now - start).seconds / 60) - count))
            let values: [Double?] = (0...count).map { used(at: min(first + .seconds(60 * ($0 + 1)), life.now)) }
            evidence.minutes = ClusterTrends(start: first, step: .seconds(60), [.used: values, .size: values])
        }
        simulator.run(atMost: 30) { simulator.gap == nil }
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.index % 2 * 5, lostAnswers: life.either(0, 10), lostWrites: life.either(0, 10))
        if life.index % 3 == 2 { simulator.main.edit { $0.spec.args[World.badFlag] = "1" } }
        let spec = simulator.main.record?.spec
        var isKilled = false
        while !life.hasFailed, used(at: life.now) < Double(quota.bytes * (Soak.isLong ? 5 : 2)) {
            // Whatever the next step changes, these quotas hold until then.
            let quotas = simulator.world.homes.compactMap { $0.process?.launch.settings.quota?.bytes }
            simulator.step()
            if !isKilled, simulator.main.record?.status.autopilot?.isUrgent == true, life.chance(30) {
                controller.kill()
                isKilled = true
            }
            let size = Int64(used(at: life.now))
            life.require(size < quotas.min() ?? .max, .roomKept, "\(ByteCount(size).rounded) with quotas of \(quotas)")
            life.require(quotas.allSatisfy { $0 <= quota.bytes * 6 }, .boundsKept, "quotas of \(quotas)")
            guard let raft = simulator.main.raft, raft.hasQuorum else { continue }
            raft.commit { $0.inUse = size }
            for home in raft.connected { home.data?.fileSize = size }
        }
        life.require(simulator.main.record?.spec == spec, .boundsKept, "the spec was changed")
        let decisions = simulator.main.record?.status.autopilot?.decisions.count ?? 0
        life.require(decisions <= 4, .noNeedlessChange, "\(decisions) rolling restarts")
        life.count("the data has outgrown its first quota")
    }
}

/// A load with the waves of days and weeks, noise, and no trend, on members whose limits suit it.
enum FlatLoadScenario: Scenario {
    static let expected = ["the month has ended"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1) { cluster in
            var autopilot = ClusterAutopilot()
            (autopilot.mode, autopilot.coolDown, autopilot.maxQuota) = (.apply, .seconds(60), .gibibytes(8))
            (autopilot.minMemory, autopilot.maxMemory) = (.mebibytes(64), .gibibytes(64))
            (autopilot.minCPU, autopilot.maxCPU) = (CPUCount(millicores: 100), CPUCount(millicores: 64000))
            cluster.spec.resources = ClusterResources(cpu: CPUCount(millicores: 2000), memory: .gibibytes(3))
            cluster.spec.autopilot = autopilot
        }
        simulator.run(atMost: 30) { simulator.gap == nil }
        guard var cluster = simulator.main.record else { return }
        let peaks: [(TrendMetric, Double)] = [
            (.used, Double(life.draw(1100...1500) << 20)), (.heap, Double(life.draw(700...1000) << 20)),
            (.peakCPU, Double(life.draw(80...150)) / 100),
        ]
        let (start, firstDay) = (life.now, life.draw(0...6))
        var hours: [TrendMetric: [Double?]] = [:]
        for hour in 0..<720 where !life.hasFailed {
            life.advance(by: .seconds(3600))
            let wave = ((hour / 24 + firstDay) % 7 < 5 ? 1 : 0.6) * (1 - Double(abs(hour % 24 - 12)) / 40)
            for (metric, peak) in peaks {
                hours[metric, default: []].append(peak * wave * Double(life.draw(95...100)) / 100)
            }
            guard Soak.isLong || hour % 13 == 0, let used = hours[.used]?.last ?? nil else { continue }
            for index in cluster.status.members.indices {
                cluster.status.members[index].dbSizeInUse = ByteCount(Int64(used))
                cluster.status.members[index].dbSize = ByteCount(Int64(peaks[0].1))
            }
            // Old revisions are removed every five minutes.
            let minutes: [Double?] = (0..<33).map { used * (0.8 + 0.05 * Double($0 % 5)) }
            simulator.controller.autopilot.addTrends = { [hours] evidence in
                evidence.hours = ClusterTrends(start: start, step: .seconds(3600), hours)
                evidence.minutes = ClusterTrends(
                    start: life.now - .seconds(33 * 60), step: .seconds(60), [.used: minutes])
            }
            // Whole passes, every minute of a month, would take too long.
            var driver = ClusterDriver(over: cluster, at: life.now)
            life.require((try? AutopilotStage.run(&driver, simulator.controller)) == nil, .noNeedlessChange, "it acts")
            cluster = driver.result
            let state = cluster.status.autopilot
            life.require(
                state?.adviceTime == life.now.wholeSeconds && state?.decisions == [] && state?.obstacle == "",
                .noNeedlessChange,
                "in hour \(hour): \(state?.decisions.first?.message ?? state?.message ?? "")")
        }
        life.count("the month has ended")
    }
}
