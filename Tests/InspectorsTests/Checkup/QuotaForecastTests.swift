import Model
import Testing

@testable import Inspectors

/// How fast data grows, and when it reaches the quota.
struct QuotaForecastTests {
    @Test(
        "The growth of the last hour counts, unless it has ended or is removed every hour",
        arguments: [
            // Mebibytes every ten minutes after a flat time, and their growth in an hour.
            ([200, 200, 200, 200, 200, 200, 200, 200], 1200), ([100, 100, 100, 100, 100, 100, 100], 600),
            ([500, 500, 0, 0], 0), ([], 0),
            ([50, 50, 50, 50, 50, -250, 50, 50, 50, 50, 50, -250, 50, 50, 50, 50], 0),
        ] as [([Int64], Int64)])
    func growth(steps: [Int64], expected: Int64) throws {
        var space = [CheckupMemory.Space(time: SimulatedCluster.start, bytes: 400 << 20)]
        for step in Array(repeating: 0, count: 8) + steps {
            guard let last = space.last else { return }
            space.append(CheckupMemory.Space(time: last.time + .seconds(600), bytes: last.bytes + step << 20))
        }
        let growth = try #require(QuotaCheck.growth(space))
        #expect(Int64((growth / 1_048_576).rounded()) == expected)
        #expect(QuotaCheck.growth(Array(space.suffix(5))) == nil)
    }

    @Test(
        "Fast growth after a flat time is critical before the quota is reached",
        arguments: [(100, 16), (50, 22)] as [(Int64, Int)])
    func sudden(mebibytes: Int64, rounds: Int) {
        var cluster = SimulatedCluster()
        for index in 0..<3 { cluster.members[index].status.dbSizeInUse = 400 << 20 }
        for _ in 0..<72 {
            cluster.pass()
            cluster.inspect()
        }
        #expect(cluster.codes == [])
        for _ in 0..<rounds {
            cluster.pass()
            for index in 0..<3 { cluster.members[index].status.dbSizeInUse += mebibytes << 20 }
            cluster.inspect()
        }
        #expect(cluster.codes == ["QuotaFillsUp"])
        #expect(cluster.findings.first?.severity == .critical)
    }

    @Test(
        "Data that is removed every night gives no warning in the evening, and data that stays does",
        arguments: [(43, 24, nil), (43, 48, .warning), (170, 24, .critical)] as [(Double, Double, Severity?)])
    func nightly(mebibytesPerHour: Double, hours: Double, expected: Severity?) {
        var cluster = SimulatedCluster()
        var worst: Severity?
        for round in 0..<76 {
            // Half an hour for each round. The first ones are the end of a day before.
            cluster.pass()
            cluster.time = cluster.time + .seconds(1500)
            let age = (Double(round - 3) / 2).truncatingRemainder(dividingBy: hours)
            let mebibytes = round < 3 ? 1230 : min(200 + age * mebibytesPerHour, 2040)
            for index in 0..<3 { cluster.members[index].status.dbSizeInUse = Int64(mebibytes) << 20 }
            cluster.inspect()
            worst = [worst, cluster.findings.first { $0.code == .quotaFillsUp }?.severity].compactMap(\.self).max()
        }
        #expect(worst == expected)
    }

    @Test(
        "After a restart of the controller, a forecast stays until the growth is known again",
        arguments: [(30, ["QuotaFillsUp"]), (0, [])] as [(Int64, [String])])
    func restart(mebibytes: Int64, expected: [String]) {
        var cluster = SimulatedCluster()
        func pass(_ rounds: Int, mebibytes: Int64) {
            for _ in 0..<rounds {
                cluster.pass()
                for index in 0..<3 { cluster.members[index].status.dbSizeInUse += mebibytes << 20 }
                cluster.inspect()
            }
        }
        pass(18, mebibytes: 30)
        #expect(cluster.codes == ["QuotaFillsUp"])
        cluster.memory = CheckupMemory()
        pass(10, mebibytes: mebibytes)
        #expect(cluster.codes == ["QuotaFillsUp"])
        pass(10, mebibytes: mebibytes)
        #expect(cluster.codes == expected)
    }

    @Test(
        "A cluster that fills within the hour is reported in time, and no longer when its growth ends",
        arguments: [(300, 3), (60, nil)] as [(Int64, Int?)])
    func withinTheHour(mebibytes: Int64, expected: Int?) {
        var cluster = SimulatedCluster()
        func pass(mebibytes: Int64) -> Bool {
            cluster.pass()
            for index in 0..<3 { cluster.members[index].status.dbSizeInUse += mebibytes << 20 }
            cluster.findings = cluster.inspect().findings.continuing([], at: cluster.time)
            return cluster.codes == ["QuotaFillsUp"]
        }
        // With 300 MiB in each round of five minutes, the quota is reached after 34 minutes.
        #expect((0...3).map { pass(mebibytes: $0 == 0 ? 0 : mebibytes) }.firstIndex(of: true) == expected)
        #expect((0..<3).map { _ in pass(mebibytes: 0) }.last == false)
    }

    @Test("A critical forecast stays critical while the time that is left is near the limit")
    func nearLimit() {
        var cluster = SimulatedCluster()
        for index in 0..<3 { cluster.members[index].status.dbSizeInUse = 400 << 20 }
        func pass(mebibytes: Int64) -> Severity? {
            cluster.pass()
            for index in 0..<3 { cluster.members[index].status.dbSizeInUse += mebibytes << 20 }
            cluster.inspect()
            return cluster.findings.first { $0.code == .quotaFillsUp }?.severity
        }
        let fast = (0..<20).compactMap { _ in pass(mebibytes: 25) }
        #expect(fast.first == .warning && fast.last == .critical)
        // Four hours and a half are left at the end.
        let slower = (0..<6).map { _ in pass(mebibytes: 19) }
        #expect(slower.allSatisfy { $0 == .critical })
    }

    @Test(
        "A file that is nearly as large as the quota is critical, unless much of it is free",
        arguments: [(1900, 1900, .warning), (1960, 1960, .critical), (1960, 1200, .warning)]
            as [(Int64, Int64, Severity)])
    func nearlyUsed(size: Int64, used: Int64, severity: Severity) {
        var cluster = SimulatedCluster()
        (cluster.members[1].status.dbSize, cluster.members[1].status.dbSizeInUse) = (size << 20, used << 20)
        cluster.inspect(isRequested: true)
        #expect(cluster.findings.first { $0.code == .quotaNearlyUsed }?.severity == severity)
    }

    @Test("The severity of a file near the quota does not change with each compaction")
    func lowerEdge() {
        var cluster = SimulatedCluster()
        let severities = [1650, 1800, 1650, 1500, 1650].map { (used: Int64) -> Severity? in
            (cluster.members[1].status.dbSize, cluster.members[1].status.dbSizeInUse) = (1960 << 20, used << 20)
            cluster.inspect(isRequested: true)
            return cluster.findings.first { $0.code == .quotaNearlyUsed }?.severity
        }
        #expect(severities == [.warning, .critical, .critical, .warning, .warning])
    }
}
