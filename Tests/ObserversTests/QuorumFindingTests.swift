import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

/// Findings on how the members work together, each provoked on real etcd and absent from its healthy twin.
@Suite(.serialized, .timeLimit(.minutes(10)))
struct QuorumFindingTests {
    @Test("A leader that changes again and again is found, and a single change is not")
    func leaderChanges() async throws {
        try await withRealEtcd(members: 3) { etcd in
            var checkup = RealCheckup(etcd)
            _ = await checkup.judge()
            try await Self.moveLeader(of: etcd)
            var judgement = await checkup.judge(after: .seconds(120))
            #expect(judgement.outcome(of: "raft") == [])
            for _ in 0..<4 {
                try await Self.moveLeader(of: etcd)
                judgement = await checkup.judge(after: .seconds(120))
            }
            #expect(judgement.outcome(of: "raft") == ["LeaderChanges"])
        }
    }

    /// Gives the leadership to the next member.
    private static func moveLeader(of etcd: RealEtcd) async throws {
        try await eventually("the leader has changed", timeout: .seconds(20)) {
            for index in 0..<3 {
                let client = try etcd.client(index)
                guard try await client.status().isLeader else { continue }
                let next = try await etcd.client((index + 1) % 3).status().header.memberID
                try await client.moveLeader(to: next)
                return true
            }
            return false
        }
    }

    @Test("Writes that wait for two silent members are found, and with one silent member no write waits")
    func pendingProposals() async throws {
        // Without the others, a leader steps down after this time, and then the checkup rests.
        try await withRealEtcd(members: 3, extraArguments: ["--election-timeout=5000"]) { etcd in
            defer { for index in 1...2 { etcd.resume(index) } }
            let client = try etcd.client()
            var checkup = RealCheckup(etcd)
            let follower = try await etcd.client(1).status().isLeader ? 2 : 1
            etcd.pause(follower)
            for number in 0..<12 { try await client.put("key-\(number)", "value") }
            let served = await checkup.judge(timeout: .seconds(3))
            #expect(served.outcome(of: "raft") == [])

            etcd.pause(3 - follower)
            // An engine sends only eight requests to one member at a time, and ends them when it is shut down.
            let engines = (0..<2).map { HTTPEngine(name: "writes-\($0)") }
            defer { for engine in engines { engine.shutdown() } }
            for engine in engines {
                let client = EtcdClient(engine: engine, endpoint: client.endpoint)
                for number in 0..<6 {
                    Task { _ = try? await client.put("key-\(number)", "value", timeout: .seconds(60)) }
                }
            }
            try await eventually("all writes wait") { try await etcd.metric("etcd_server_proposals_pending") >= 12 }
            let waiting = await checkup.judge(timeout: .seconds(3))
            #expect(waiting.outcome(of: "raft") == ["ProposalsPending"])
        }
    }

    @Test("A member that was added and never started is found, and members that started are not")
    func neverStarted() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let client = try etcd.client()
            var checkup = RealCheckup(etcd)
            let complete = await checkup.judge()
            #expect(complete.outcome(of: "membership") == [])

            let port = try FreePort.next()
            // etcd refuses a new member until all others have been connected for 5 s.
            let ghost = try await eventually(
                "the cluster accepts a new member", timeout: .seconds(20), poll: .milliseconds(200)
            ) {
                try await client.memberAdd(peerURLs: ["http://127.0.0.1:\(port)"], isLearner: false).member.id
            }
            let judgement = await checkup.judge()
            #expect(judgement.outcome(of: "membership") == ["MemberNeverStarted"])
            let finding = judgement.findings.first { $0.check == "membership" }
            #expect(finding?.members == [ghost.text])
        }
    }

    @Test("A member that has nearly all clients is found, and members with equally many are not")
    func skew() async throws {
        try await withRealEtcd(members: 3) { etcd in
            // By default, a member must have 150 connections and four times the average of the others.
            var checkup = RealCheckup(etcd, limits: ["skew": ["factor": 2, "connections": 60]])
            var watches: [Task<Void, Never>] = []
            defer { for watch in watches { watch.cancel() } }
            for index in 0..<3 {
                let client = try etcd.client(index)
                let before = try await etcd.metric("process_open_fds", of: index)
                for _ in 0..<60 { watches.append(Task { await Self.watch(client) }) }
                // A few connections of the last round may have been closed in the meantime.
                try await eventually("the watches at member \(index) are open", timeout: .seconds(30)) {
                    try await etcd.metric("process_open_fds", of: index) >= before + 50
                }
                let judgement = await checkup.judge()
                #expect(judgement.outcome(of: "skew") == (index == 0 ? ["LoadUneven"] : []))
            }
        }
    }

    @Test("Members that can take no more clients are found, and a higher limit of open files ends that")
    func capacity() async throws {
        try await withRealEtcd { etcd in
            var checkup = RealCheckup(etcd)
            let (client, pid) = (try etcd.client(), try #require(etcd.members[0].pid))
            let watches = (0..<60).map { _ in Task { await Self.watch(client) } }
            defer { for watch in watches { watch.cancel() } }
            try await eventually("the watches are open", timeout: .seconds(30)) {
                try await etcd.metric("process_open_fds") >= 75
            }
            // etcd keeps 150 files for itself.
            for (limit, expected) in [(1024, []), (180, ["CapacityShort"]), (1024, [])] as [(Int, [String])] {
                let change = try await ChildProcess.run(
                    "/usr/bin/prlimit", ["--pid", "\(pid)", "--nofile=\(limit):1024"])
                try #require(change.status == 0, "\(change.errors)")
                let judgement = await checkup.judge()
                #expect(judgement.outcome(of: "capacity") == expected, "\(limit)")
            }
        }
    }

    /// Watches a key that is never written, over a separate connection, until the task is cancelled.
    private static func watch(_ client: EtcdClient) async {
        _ = try? await client.withWatchStream { stream in try await stream.watch(.key("quiet")).next() }
    }
}
