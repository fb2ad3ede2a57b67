import Model
import Testing

@testable import Inspectors

/// Each check finds its provoked case and stays silent for the healthy twin of it.
struct CheckTests {
    /// What happens in every round, and what the checkup must report after it.
    struct Case: Sendable, CustomStringConvertible {
        let description: String
        let expected: [String]
        let change: @Sendable (inout SimulatedCluster) -> Void

        init(_ description: String, _ expected: String..., change: @escaping @Sendable (inout SimulatedCluster) -> Void)
        {
            (self.description, self.expected, self.change) = (description, expected, change)
        }
    }

    @Test("A case is found, and its healthy twin is not", arguments: cases)
    func judge(_ test: Case) {
        var cluster = SimulatedCluster()
        cluster.pass()
        cluster.inspect()
        for _ in 0..<16 {
            cluster.pass()
            test.change(&cluster)
            cluster.inspect()
        }
        #expect(cluster.codes == test.expected)
        for finding in cluster.findings {
            #expect(!finding.message.isEmpty && !finding.remedy.isEmpty && !finding.check.isEmpty)
        }
    }

    @Test("The finding of a member with most connections names its busiest client")
    func busiestClient() {
        var cluster = SimulatedCluster()
        cluster.pass()
        cluster.members[0].values[SkewCheck.files] = 200
        var (evidence, member) = (cluster.evidence, MemberConnections())
        member.member = evidence.observation.members[0].name
        member.clients = [ClientConnections(address: "10.0.0.7", connections: 170)]
        evidence.observation.connections = [member]
        let message = SkewCheck().judge(evidence, CheckLimits(of: SkewCheck())).findings.first?.message
        #expect(message?.hasSuffix("; 170 connections to \(member.member) from 10.0.0.7") == true)
    }

    private static let gibibyte: Int64 = 1 << 30

    private static let cases: [Case] = [
        Case("ordinary load") { _ in },
        Case("one member serves keys of the v2 store", "V2KeysNotBackedUp") {
            $0.members[2].v2Store = .keys(below: "/a")
        },
        Case("the v2 store has users", "V2KeysNotBackedUp") { $0.members[0].v2Store = .protected },
        Case("the API v2 keeps its keys in the database") { cluster in
            cluster.members[0].v2Store = .keys(below: "/a")
            cluster.members[0].arguments.append("--experimental-enable-v2v3=/v2")
        },
        Case("the data grows by 100 MiB in five minutes", "QuotaFillsUp") { cluster in
            for index in 0..<3 {
                cluster.members[index].status.dbSizeInUse += 100 << 20
                cluster.members[index].status.dbSize += 100 << 20
            }
        },
        Case("the database of a cluster without a record uses 85 % of its quota", "QuotaNearlyUsed") { cluster in
            cluster.members[1].status.dbSize = gibibyte * 17 / 10
            cluster.members[1].status.dbSizeInUse = gibibyte * 17 / 10
        },
        Case("it uses 75 %") { cluster in
            cluster.members[1].status.dbSize = gibibyte * 3 / 2
            cluster.members[1].status.dbSizeInUse = gibibyte * 3 / 2
        },
        Case("a large import has ended") { cluster in
            let isOver = cluster.time - SimulatedCluster.start > .seconds(1000)
            for index in 0..<3 where !isOver { cluster.members[index].status.dbSizeInUse += 500 << 20 }
        },
        Case("the data grows by 100 KiB in five minutes") { cluster in
            for index in 0..<3 { cluster.members[index].status.dbSizeInUse += 100 << 10 }
        },
        Case("a file near the quota is hollow", "DatabaseHollow") { cluster in
            cluster.members[1].status.dbSize = gibibyte * 8 / 5
            cluster.members[1].status.dbSizeInUse = gibibyte / 5
        },
        Case("a small file is hollow") { cluster in
            cluster.members[1].status.dbSize = 124 << 20
            cluster.members[1].status.dbSizeInUse = 11 << 20
        },
        Case("the leader changes six times", "LeaderChanges") { cluster in
            for index in 0..<3 { cluster.add(6, to: RaftCheck.leaderChanges, at: index) }
        },
        Case("the leader changes 20 times an hour, which is the interval", "LeaderChanges") { cluster in
            cluster.time = cluster.time + .seconds(3300)
            for index in 0..<3 { cluster.add(20, to: RaftCheck.leaderChanges, at: index) }
        },
        Case("the leader changes five times an hour, which is the interval") { cluster in
            cluster.time = cluster.time + .seconds(3300)
            for index in 0..<3 { cluster.add(5, to: RaftCheck.leaderChanges, at: index) }
        },
        Case("a rolling restart: the counters begin at 0") { cluster in
            for index in 0..<3 {
                cluster.members[index].values[.processStart, default: 0] += 60
                cluster.members[index].values[RaftCheck.leaderChanges] = 2
            }
        },
        Case("a client reads no events", "WatchersSlow") { cluster in
            cluster.members[1].values[WatchCheck.slow] = 1
            cluster.members[1].values[WatchCheck.pending] = 128
        },
        Case("a member cannot serve its watchers", "WatchersSlow") { $0.members[0].values[WatchCheck.slow] = 5000 },
        Case("events pile up", "WatchersSlow") { $0.members[0].values[WatchCheck.pending] = 50_000 },
        Case("some watchers are always catching up") { $0.members[0].values[WatchCheck.slow] = 40 },
        Case("many events are on their way") { $0.members[0].values[WatchCheck.pending] = 2000 },
        Case("the gauges of watchers fall below zero") { cluster in
            for series in WatchCheck().series { cluster.members[0].values[series] = -300 }
        },
        Case("the raft term rises by five", "LeaderChanges") { cluster in
            for index in 0..<3 { cluster.members[index].status.raftTerm += 5 }
        },
        Case("writes wait for the members", "ProposalsPending") { cluster in
            cluster.members[0].values[MetricSeries("etcd_server_proposals_pending")] = 100
        },
        Case("no write gets an answer", "ProposalsPending") { cluster in
            cluster.members[0].values[MetricSeries("etcd_server_proposals_pending")] = 20
            cluster.members[0].values[RaftCheck.agreed] = 5
        },
        Case("2000 writes a second, each of which takes 50 ms") { cluster in
            cluster.members[0].values[MetricSeries("etcd_server_proposals_pending")] = 100
            cluster.add(590_000, to: RaftCheck.agreed, at: 0)
        },
        Case("writes fail", "ProposalsFailed") { cluster in
            cluster.add(9, to: MetricSeries("etcd_server_proposals_failed_total"), at: 0)
        },
        Case("one write fails") { cluster in
            cluster.add(1, to: MetricSeries("etcd_server_proposals_failed_total"), at: 0)
        },
        Case("the disk of the log is slow", "LogDiskSlow") { cluster in
            cluster.measure(LatencyCheck.fsync, 0.256, times: 400, at: 0)
            cluster.measure(LatencyCheck.commit, 1, times: 100, at: 0)
        },
        Case("a member with a slow disk falls silent", "LogDiskSlow") { cluster in
            cluster.measure(LatencyCheck.fsync, 0.256, times: 400, at: 0)
            cluster.members[0].isSilent = cluster.time - SimulatedCluster.start > .seconds(2000)
        },
        Case("a slow disk is fast again") { cluster in
            guard cluster.time - SimulatedCluster.start <= .seconds(2000) else { return }
            cluster.measure(LatencyCheck.fsync, 0.256, times: 400, at: 0)
        },
        Case("the database is slow", "DatabaseSlow") { cluster in
            cluster.measure(LatencyCheck.commit, 1, times: 100, at: 0)
        },
        Case("the disk is so slow that it stores few writes", "LogDiskSlow") { cluster in
            cluster.rest(at: 1)
            cluster.measure(LatencyCheck.fsync, 4, times: 40, at: 1)
        },
        Case("one slow write in an idle cluster") { cluster in
            cluster.rest(at: 1)
            cluster.measure(LatencyCheck.fsync, 4, times: 1, at: 1)
        },
        Case("the network is slow", "NetworkSlow") { cluster in
            for index in 0..<3 { cluster.measure(LatencyCheck.roundTrip, 0.1, times: 80, at: index) }
        },
        Case("the members are far apart, and the heartbeat interval suits that") { cluster in
            for index in 0..<3 {
                cluster.measure(LatencyCheck.roundTrip, 0.1, times: 80, at: index)
                cluster.members[index].arguments = ["etcd", "--heartbeat-interval", "500"]
            }
        },
        Case("requests fail", "RequestsFail") { cluster in
            cluster.add(2000, to: RequestCheck().series[1], at: 2)
        },
        Case("one member runs another version", "VersionsDiffer") { cluster in
            cluster.members[1].status.version = "3.5.32"
        },
        Case("the version can damage data", "VersionDefective") { cluster in
            for index in 0..<3 { cluster.members[index].status.version = "3.5.1" }
        },
        Case("an older patch release without grave defects") { cluster in
            for index in 0..<3 { cluster.members[index].status.version = "3.5.30" }
        },
        Case("the line gets no fixes", "VersionUnsupported") { cluster in
            for index in 0..<3 { cluster.members[index].status.version = "3.4.45" }
        },
        Case("a flag endangers data", "FlagsDangerous") { cluster in
            cluster.members[0].arguments = ["etcd", "--unsafe-no-fsync"]
        },
        Case("a dangerous flag is off") { cluster in
            cluster.members[0].arguments = ["etcd", "--unsafe-no-fsync=false", "--heartbeat-interval=100"]
        },
        Case("one quota is smaller", "QuotasDiffer") { cluster in
            cluster.members[2].values[QuotaCheck.quota] = 1_000_000_000
        },
        Case("a member never started", "MemberNeverStarted") { cluster in
            cluster.list.removeAll { $0.name.isEmpty }
            cluster.list.append(
                ListedMember(id: 99, name: "", peerURLs: ["http://10.0.0.9:2380"], clientURLs: [], isLearner: false))
        },
        Case("a learner joined") { cluster in
            guard cluster.list.count == 3 else { return }
            cluster.list.append(
                ListedMember(
                    id: 4, name: "m4", peerURLs: ["http://10.0.0.4:2380"], clientURLs: ["http://10.0.0.4:2379"],
                    isLearner: true))
        },
        Case("four members vote", "VotersEven") { cluster in
            guard cluster.list.count == 3 else { return }
            cluster.list.append(
                ListedMember(
                    id: 4, name: "m4", peerURLs: ["http://10.0.0.4:2380"], clientURLs: ["http://10.0.0.4:2379"],
                    isLearner: false))
        },
        Case("most clients use one member", "LoadUneven") { cluster in
            cluster.members[0].values[SkewCheck.files] = 200
        },
        Case("all members have clients") { cluster in
            for index in 0..<3 { cluster.members[index].values[SkewCheck.files] = 200 }
        },
        Case("140 clients and a limit of 200 on each member", "CapacityShort") { cluster in
            for index in 0..<3 {
                cluster.members[index].values[SkewCheck.files] = 170
                cluster.members[index].values[MetricSeries("process_max_fds")] = 350
            }
        },
        Case("80 clients and a limit of 200 on each member") { cluster in
            for index in 0..<3 {
                cluster.members[index].values[SkewCheck.files] = 110
                cluster.members[index].values[MetricSeries("process_max_fds")] = 350
            }
        },
        Case("60 clients and a limit of 100 on each member: etcd's own files are no clients") { cluster in
            for index in 0..<3 {
                cluster.members[index].values[SkewCheck.files] = 90
                cluster.members[index].values[MetricSeries("process_max_fds")] = 250
            }
        },
        Case("one member is down, and the others have its clients") { cluster in
            cluster.members[2].isSilent = true
            for index in 0..<2 {
                cluster.members[index].values[SkewCheck.files] = 170
                cluster.members[index].values[MetricSeries("process_max_fds")] = 350
            }
        },
        Case("one member is down") { cluster in cluster.members[2].isSilent = true },
    ]
}
