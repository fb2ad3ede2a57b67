import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

@Suite(.serialized) struct MovingStreamTests {
    static let versions = [RealEtcd.availableReleases.first, RealEtcd.availableReleases.last].compactMap(\.self)
    private static let election = "/v3electionpb.Election/"

    /// The client never opens a stream again, like python-etcd3, so only the gateway can keep them going.
    @Test(arguments: Array(versions.suffix(Soak.rounds(1, long: 2))))
    func streamsSurviveDrainKillAndSwitch(version: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: version, extraArguments: MemberFailureTests.patient) { etcd in
            try await TestGateway.with(etcd) { gateway in
                let (client, channel) = (try gateway.client(), try gateway.channel())
                let leader = try await eventually("the lease and the election exist") { () -> [UInt8]? in
                    _ = try? await client.leaseGrant(timeToLive: .seconds(3600), id: 7)
                    return try await campaign(channel, lease: 7).field(2)
                }
                let observer = channel.open(Self.election + "Observe", options: CallOptions(timeout: .seconds(900)))
                observer.send([0x0a, 1, 0x76])
                observer.finishSending()
                #expect(try await observer.next() != nil)
                let python = try await Program(Program.python("streams.py", ["127.0.0.1:\(gateway.port)"]))
                try await python.wait("the watches exist") { $0.contains("created 1") }
                let first = try await client.latestRevision() + 1
                let load = Load(channel, writers: 2)
                func advance() async throws {
                    let renewals = python.lines.count { $0.hasPrefix("lease") }
                    try await load.advance()
                    let revision = try await client.latestRevision()
                    try await python.wait("the streams advance") { lines in
                        lines.contains("event 0 \(revision)") && lines.contains("event 7 \(revision)")
                            && lines.count { $0.hasPrefix("lease") } > renewals
                    }
                }
                try await load.run {
                    try await advance()
                    if version != .v3_4 {
                        // Trap 20: only hidden progress requests keep the quiet watch above the compaction.
                        try await eventually("the history is compacted") {
                            let revision = try await client.latestRevision()
                            try await advance()
                            return try await client.compact(at: revision).revision > 0
                        }
                        try await advance()
                    }
                    try await drainAndKill(gateway, etcd, advance)
                    try await cutOver(gateway, from: etcd) { next in
                        try await advance()
                        load.stop()
                        try await eventually("the writers have stopped") { load.isIdle }
                        let last = try await client.latestRevision()
                        try await python.wait("all events have arrived") {
                            $0.contains("event 0 \(last)") && $0.contains("event 7 \(last)")
                        }
                        for id in [0, 7] {
                            let events = python.lines.filter { $0.hasPrefix("event \(id) ") }
                            #expect(events == (first...last).map { "event \(id) \($0)" })
                        }
                        try await channel.once(Self.election + "Proclaim") {
                            $0.bytes(1, leader)
                            $0.string(2, "moved")
                        }
                        let seen = try await observer.next()?.withBytes { Array($0) }.field(2)?.field(5)
                        #expect(seen == Array("moved".utf8))
                        try await channel.put("quiet", "1")
                        try await python.wait("the quiet watch works") { $0.contains("event 1 \(last + 2)") }
                        try await otherHistory(gateway, next, python)
                    }
                }
            }
        }
    }

    @discardableResult
    private func campaign(_ channel: GRPCChannel, lease: Int64) async throws -> [UInt8] {
        try await channel.once(Self.election + "Campaign") {
            $0.string(1, "v")
            $0.int64(2, lease)
        }
    }

    private func drainAndKill(_ gateway: TestGateway, _ etcd: RealEtcd, _ advance: () async throws -> Void) async throws
    {
        // Each member in turn, so that the streams return to the leader for the kill.
        let leader = try await gateway.wait("the leader is known") { !$0.leader.isEmpty }.leader
        for drained in [[leader], etcd.members.map(\.name).filter { $0 != leader }] {
            #expect(await gateway.obey(.drain, "drain") { $0.members = drained }.drain?.phase == .complete)
            try await advance()
        }
        await gateway.obey(.release, "drain")
        try await etcd.kill(try #require(etcd.members.firstIndex { $0.name == leader }))
        try await advance()
    }

    /// Holds the writes, restores a snapshot as another cluster, and switches to it.
    private func cutOver(
        _ gateway: TestGateway, from etcd: RealEtcd, flags: [String] = [], then body: (RealEtcd) async throws -> Void
    ) async throws {
        #expect(await gateway.obey(.hold, "hold").hold?.phase == .complete)
        let file = "\(etcd.scratchDirectory)/snapshot"
        let save = try await Program(
            Program.etcdctl(etcd.version, at: gateway.url, flags + ["snapshot", "save", file]))
        try #require(try await save.end() == 0, "\(save.errors)")
        try await withRealEtcd(version: etcd.version, snapshot: file) { next in
            #expect(await gateway.obey(.seal, "hold").hold?.phase == .sealed)
            await gateway.configure {
                $0.cluster = GatewayCluster(next, name: "next", epoch: 2, continuesHistory: true)
            }
            try await body(next)
        }
    }

    private func otherHistory(_ gateway: TestGateway, _ etcd: RealEtcd, _ python: Program) async throws {
        // Trap 22: a campaign that waits would keep a hold open.
        _ = try await gateway.client().leaseGrant(timeToLive: .seconds(3600), id: 8)
        let channel = try gateway.channel()
        async let waiter = failure { try await campaign(channel, lease: 8) }
        try await eventually("the campaign waits") { try await channel.get("v/8") != nil }
        #expect(await gateway.obey(.hold, "again").hold?.phase == .complete)
        #expect(try await waiter?.code == .unavailable)

        await gateway.configure { $0.cluster = GatewayCluster(etcd, name: "recovered", epoch: 3) }
        try await python.wait("the watches have ended") { $0.contains("compacted 7") }
        let others = python.lines.filter { !$0.hasPrefix("event") && $0 != "lease 3600" }
        #expect(others == ["created 0", "created 7", "created 1", "compacted 0", "compacted 1", "compacted 7"])
        let late = try await Program(Program.etcdctl(etcd.version, at: gateway.url, ["watch", "a", "--rev=1000000"]))
        #expect(try await late.end() != 0 && late.errors.contains("compacted"))
    }

    /// Traps 8 and 9, with etcdctl as clientv3.
    @Test(arguments: versions) func clientsLogInAgainUnnoticed(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version, extraArguments: ["--bcrypt-cost", "4"]) { etcd in
            let direct = try etcd.direct()
            try await direct.userAdd("root", password: "secret")
            try await direct.roleAdd("root")
            try await direct.userGrantRole("root", role: "root")
            try await direct.authEnable()
            try await TestGateway.with(etcd) { gateway in
                let (user, channel) = (["--user", "root:secret"], try gateway.channel())
                let client = try gateway.client(credentials: EtcdCredentials(user: "root", password: "secret"))
                let watch = try await Program(
                    Program.etcdctl(version, at: gateway.url, user + ["watch", "key", "--rev=1"]))
                var expected: [String] = []
                func write(_ value: String) async throws {
                    _ = try await client.put("key", value)
                    expected += ["PUT", "key", value]
                    try await watch.wait("the watch shows \(value)") { $0 == expected }
                }
                try await write("first")

                // A member forgets its tokens when it stops.
                #expect(
                    await gateway.obey(.drain, "d") { $0.members = [etcd.members[0].name] }.drain?.phase == .complete)
                try await etcd.restart(0)
                await gateway.obey(.release, "d")
                try await write("restarted")

                // The raft index in this token is one that the restored cluster does not reach in this test.
                for _ in 0..<30 { _ = try await client.put("other", "") }
                let token = try await channel.once("/etcdserverpb.Auth/Authenticate") {
                    $0.string(1, "root")
                    $0.string(2, "secret")
                }.field(2).map { String(decoding: $0, as: UTF8.self) }
                func read() async throws -> GRPCError? {
                    try await failure {
                        try await channel.once("/etcdserverpb.KV/Range", metadata: [("token", token ?? "")]) {
                            $0.string(1, "key")
                        }
                    }
                }
                #expect(try await read() == nil)
                try await cutOver(gateway, from: etcd, flags: user) { _ in
                    #expect(try await read()?.message == "etcdserver: invalid auth token")
                    try await write("switched")
                }
            }
        }
    }

    @Test func aTokenNamesItsUserAtEveryInstance() {
        func marks(_ instance: String, epoch: Int64) -> TokenMarks {
            var configuration = GatewayConfiguration()
            (configuration.instance, configuration.cluster.epoch) = (instance, epoch)
            let marks = TokenMarks()
            marks.configure(configuration)
            return marks
        }
        let issued = Array("abc.7".utf8)
        let token = marks("a-b-0", epoch: 1).mark(issued, user: Array("alice".utf8))
        let (sibling, later, stranger) = (marks("a-b-1", epoch: 1), marks("a-b-0", epoch: 2), marks("a-c-0", epoch: 1))
        #expect([sibling, later, stranger].map { $0.user(of: token) } == ["alice", "alice", ""])
        #expect([sibling, later, stranger].map { $0.forMember(token) == issued } == [true, false, false])
        #expect([sibling, later, stranger].map { $0.isForeign(token) } == [false, true, false])
        #expect(sibling.forMember(Array("Bearer ".utf8) + token) == Array("Bearer abc.7".utf8))
        for index in token.indices {
            var changed = token
            changed[index] ^= 1
            #expect(sibling.user(of: changed) == "" && sibling.forMember(changed) != issued)
        }
    }
}
