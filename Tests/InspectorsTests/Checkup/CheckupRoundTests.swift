import Model
import Testing

@testable import Inspectors

/// When findings open and close, and when checks rest.
struct CheckupRoundTests {
    private static func skew(_ cluster: inout SimulatedCluster, _ files: Double) -> [String] {
        cluster.pass()
        cluster.members[0].values[SkewCheck.files] = files
        cluster.inspect()
        return cluster.codes
    }

    @Test("A finding opens after two rounds and closes after three without it")
    func rounds() {
        var cluster = SimulatedCluster()
        #expect(Self.skew(&cluster, 200) == [])
        #expect(Self.skew(&cluster, 30) == [])
        #expect(Self.skew(&cluster, 200) == [])
        #expect(Self.skew(&cluster, 200) == ["LoadUneven"])
        // Below the limit of 150, which is a clean round.
        #expect(Self.skew(&cluster, 30) == ["LoadUneven"])
        #expect(Self.skew(&cluster, 30) == ["LoadUneven"])
        #expect(Self.skew(&cluster, 30) == [])
    }

    @Test("The severity of a slow disk does not change while the share of very slow writes is near its limit")
    func severity() {
        var cluster = SimulatedCluster()
        cluster.pass()
        cluster.inspect()
        let severities = [90, 120, 90, 60, 90].map { (count: Double) -> Severity? in
            cluster.pass()
            cluster.measure(LatencyCheck.fsync, 0.256, times: 400, at: 0)
            cluster.measure(LatencyCheck.fsync, 1, times: count, at: 0)
            cluster.inspect(isRequested: true)
            return cluster.findings.first { $0.code == .logDiskSlow }?.severity
        }
        #expect(severities == [.warning, .critical, .critical, .warning, .warning])
    }

    @Test("A round that a user requested reports everything at once")
    func request() {
        var cluster = SimulatedCluster()
        cluster.pass()
        cluster.members[0].values[SkewCheck.files] = 200
        let judgement = cluster.inspect(isRequested: true)
        #expect(cluster.codes == ["LoadUneven"])
        #expect(judgement.verdict == .healthy)
        let judged = judgement.checks.count { $0.verdict != .unknown }
        #expect(judgement.message == "\(judged - 1) of \(judged) checks found no trouble; for information: skew")
    }

    @Test("Open findings survive a restart of the controller")
    func restart() {
        var cluster = SimulatedCluster()
        _ = Self.skew(&cluster, 200)
        _ = Self.skew(&cluster, 200)
        cluster.memory = CheckupMemory()
        #expect(Self.skew(&cluster, 200) == ["LoadUneven"])
        #expect(Self.skew(&cluster, 30) == ["LoadUneven"])
    }

    @Test("While members are changed, findings neither open nor close")
    func work() throws {
        var cluster = SimulatedCluster()
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = .local
        _ = Self.skew(&cluster, 200)
        _ = Self.skew(&cluster, 200)
        cluster.record?.status.conditions.set(
            Condition(.progressing, .true, reason: "Upgrading", message: "m1"), at: cluster.time, generation: 1)
        for _ in 0..<4 {
            for index in 0..<3 { cluster.add(9, to: RaftCheck.leaderChanges, at: index) }
            #expect(Self.skew(&cluster, 30) == ["LoadUneven"])
        }
        let raft = try #require(cluster.inspect().checks.first { $0.name == "raft" })
        #expect(raft.verdict == .unknown && raft.message.contains("the controller changes members"))
        cluster.record?.status.conditions = []
        for _ in 0..<4 { _ = Self.skew(&cluster, 30) }
        #expect(cluster.codes == [])
    }

    @Test(
        "New leaders that the controller chose between two rounds are expected, and others are not",
        arguments: [(true, []), (false, ["LeaderChanges"])] as [(Bool, [String])])
    func handOver(isRequested: Bool, expected: [String]) {
        var cluster = SimulatedCluster()
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = .local
        for round in 0..<5 {
            cluster.pass()
            if round == 1 || round == 2 {
                for index in 0..<3 { cluster.add(3, to: RaftCheck.leaderChanges, at: index) }
                for (status, age) in [(.true, 90), (.false, 60)] as [(ConditionStatus, Int64)] where isRequested {
                    cluster.record?.status.conditions.set(
                        Condition(.progressing, status, reason: "Operation", message: ""),
                        at: cluster.time - .seconds(age), generation: 1)
                }
            }
            cluster.inspect()
        }
        #expect(cluster.codes == expected)
    }

    @Test(
        "A second observation shows trouble that has just begun, beside the figures since the members started",
        arguments: [(0.5, ["LogDiskSlow"]), (0.002, [])] as [(Double, [String])])
    func secondObservation(seconds: Double, expected: [String]) {
        var cluster = SimulatedCluster()
        for index in 0..<3 { cluster.measure(LatencyCheck.fsync, 0.008, times: 10_000_000, at: index) }
        let first = cluster.evidence.observation
        cluster.time = cluster.time + .seconds(7)
        cluster.measure(LatencyCheck.fsync, seconds, times: 14, at: 2)
        let judgement = CheckupInspector().inspect(cluster.evidence, since: first)
        #expect(judgement.findings.map(\.code.rawValue) == expected)
        #expect(judgement.findings.allSatisfy { $0.members == ["m3"] })
        #expect(judgement.findings.allSatisfy { $0.message.hasSuffix("; seen in the last 7.0s") })
        #expect(judgement.evidence.map { $0.figures["fsync"] } == ["8.0ms", "8.0ms", "8.0ms"])
    }

    @Test(
        "One bad event between two observations is a reason to watch longer, and earlier ones are not",
        arguments: ["none", "log", "database", "election", "proposal", "request", "waiting"])
    func signs(event: String) {
        var cluster = SimulatedCluster()
        let failedProposals = MetricSeries("etcd_server_proposals_failed_total")
        cluster.pass()
        cluster.measure(LatencyCheck.fsync, 0.5, times: 3, at: 2)
        cluster.add(2, to: failedProposals, at: 2)
        let first = cluster.evidence.observation
        cluster.time = cluster.time + .seconds(1)
        cluster.measure(LatencyCheck.fsync, 0.1, times: 8, at: 2)
        switch event {
        case "log": cluster.measure(LatencyCheck.fsync, 0.2, times: 1, at: 2)
        case "database": cluster.measure(LatencyCheck.commit, 0.3, times: 1, at: 2)
        case "election": cluster.add(1, to: RaftCheck.leaderChanges, at: 2)
        case "proposal": cluster.add(1, to: failedProposals, at: 2)
        case "request": cluster.add(1, to: RequestCheck().series[1], at: 2)
        case "waiting": cluster.add(50, to: MetricSeries("etcd_server_proposals_pending"), at: 2)
        default: break
        }
        #expect(CheckupInspector().seesSigns(in: cluster.evidence, since: first) == (event != "none"))
    }

    @Test("Work that does not end lets the checks rest for an hour at most")
    func endlessWork() {
        var cluster = SimulatedCluster()
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = .local
        var action = ClusterAction()
        action.startTime = cluster.time
        cluster.record?.status.action = action
        (cluster.members[1].status.dbSize, cluster.members[1].status.dbSizeInUse) = (1600 << 20, 200 << 20)
        func isFound(after rounds: Int) -> Bool {
            for _ in 0..<rounds {
                cluster.pass()
                cluster.inspect()
            }
            return cluster.codes.contains("DatabaseHollow")
        }
        let (during, after) = (isFound(after: 11), isFound(after: 6))
        #expect(!during && after)
    }

    @Test("The members of a cluster that cannot hibernate are judged")
    func hibernation() {
        var cluster = SimulatedCluster()
        cluster.record = EtcdCluster()
        cluster.record?.spec.hibernated = true
        #expect(cluster.evidence.work != nil)
        cluster.record?.status.hibernation = ClusterHibernationStatus()
        cluster.record?.status.hibernation?.message = "no backup"
        #expect(cluster.evidence.work == nil)
    }

    @Test("An alarm or a missing leader gives no further messages")
    func oneCause() {
        var cluster = SimulatedCluster()
        cluster.members[0].values[SkewCheck.files] = 200
        for index in 0..<3 { cluster.members[index].status.leader = 0 }
        let judgement = cluster.inspect(isRequested: true)
        #expect(judgement.findings.isEmpty)
        #expect(judgement.checks.contains { $0.message.contains("no leader") })
    }

    @Test("Missing evidence is unknown, and no answer at all gives no verdict")
    func unknown() {
        var cluster = SimulatedCluster()
        for index in 0..<3 { cluster.members[index].values = [:] }
        let judgement = cluster.inspect()
        #expect(judgement.verdict == .unknown && judgement.message.contains("not judged: quota"), "\(judgement)")
        let verdicts = Dictionary(uniqueKeysWithValues: judgement.checks.map { ($0.name, $0.verdict) })
        #expect(verdicts["quota"] == .unknown && verdicts["requests"] == .unknown && verdicts["capacity"] == .unknown)
        #expect(verdicts["latency"] == .unknown && verdicts["raft"] == .unknown && verdicts["skew"] == .unknown)
        #expect(verdicts["version"] == .healthy)
        for index in 0..<3 { cluster.members[index].isSilent = true }
        #expect(cluster.inspect().verdict == .unknown)
    }

    @Test("A checkup of which no check applies is unknown, and says why")
    func inapplicable() {
        let cluster = SimulatedCluster()
        for check: any Check in [ConfigurationCheck(), HostCheck(), BackupCheck()] {
            var memory = CheckupMemory()
            let judgement = CheckupInspector(catalogue: [check]).inspect(cluster.evidence, &memory, isRequested: true)
            #expect(judgement.verdict == .unknown, "\(check.name)")
            #expect(judgement.message == "0 of 1 check found no trouble; not judged: \(check.name)")
        }
    }

    @Test("An idle cluster has no latency, not the smallest one")
    func idle() throws {
        var cluster = SimulatedCluster()
        cluster.pass()
        cluster.inspect()
        cluster.time = cluster.time + .seconds(300)
        let judgement = cluster.inspect()
        let latency = try #require(judgement.checks.first { $0.name == "latency" })
        #expect(latency.message == "no writes since the last round")
        #expect(judgement.evidence.allSatisfy { $0.figures["fsync"] == nil })
    }

    @Test("A check can be switched off, and its limits can be changed")
    func settings() {
        var cluster = SimulatedCluster()
        cluster.members[0].values[SkewCheck.files] = 100
        cluster.settings["skew"] = CheckSettings()
        cluster.settings["skew"]?.limits = ["connections": 50, "factor": 3]
        cluster.inspect(isRequested: true)
        #expect(cluster.codes == ["LoadUneven"])
        cluster.settings["skew"]?.enabled = false
        let judgement = cluster.inspect()
        #expect(judgement.findings.isEmpty && !judgement.checks.contains { $0.name == "skew" })
    }

    @Test("Unknown checks and limits, and values out of range, are rejected")
    func problems() {
        func problems(_ name: String, _ limits: [String: Int64]) -> [String] {
            var settings = CheckSettings()
            settings.limits = limits
            return CheckCatalogue.problems([name: settings], at: "spec.checks").map(\.description)
        }
        #expect(problems("skew", ["factor": 3]) == [])
        #expect(problems("skew", ["factor": 0]).first?.contains("between 2 and 1000") == true)
        #expect(problems("skew", ["percent": 3]).first?.contains("use one of factor, connections") == true)
        #expect(problems("sqew", [:]).first?.contains("use one of quota") == true)
    }

    @Test("Names are unique, and every check has a summary")
    func catalogue() {
        let checks = CheckCatalogue.all
        #expect(Set(checks.map(\.name)).count == checks.count)
        let counting = Set(checks.filter { $0.comparesCounters }.map(\.name))
        #expect(counting.isSuperset(of: ["raft", "latency", "requests", "skew"]))
        // The check "host" never judges a cluster without a record, so no user should wait for it.
        #expect(counting.isDisjoint(with: ["host", "quota", "capacity", "configuration"]))
        for check in checks {
            #expect(!check.summary.isEmpty && check.name.allSatisfy { $0.isLowercase || $0.isNumber })
            for limit in check.limits { #expect(limit.range.contains(limit.standard), "\(check.name).\(limit.name)") }
        }
    }

    @Test("A requested round shows the state after a repair; other rounds mark what they do not confirm")
    func afterRepair() {
        var cluster = SimulatedCluster()
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = .local
        (cluster.members[1].status.dbSize, cluster.members[1].status.dbSizeInUse) = (1600 << 20, 200 << 20)
        cluster.inspect(isRequested: true)
        #expect(
            cluster.codes == ["DatabaseHollow"] && !cluster.findings.contains(where: \.isUnconfirmed))
        cluster.pass()
        var action = ClusterAction()
        action.startTime = cluster.time
        cluster.record?.status.action = action
        cluster.members[1].status.dbSize = 200 << 20
        cluster.inspect()
        #expect(cluster.findings.map(\.isUnconfirmed) == [true])
        cluster.record?.status.action = nil
        cluster.time = cluster.time + .seconds(5)
        cluster.inspect(isRequested: true)
        #expect(cluster.codes == [])
    }
}
