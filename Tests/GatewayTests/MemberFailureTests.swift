import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Gateway

@Suite struct MemberFailureTests {
    /// With a long election timeout, a loaded machine causes no election that the test did not ask for.
    static let patient = ["--election-timeout", "4000", "--pre-vote"]

    @Test func plannedWorkCausesNoErrorAndAKillLosesNothing() async throws {
        try await withRealEtcd(members: 3, extraArguments: Self.patient) { etcd in
            try await TestGateway.with(etcd) { gateway in
                try await routing(gateway, etcd)
                try await plannedWork(gateway, etcd)
                try await frozenFollower(gateway, etcd)
                try await kill(gateway, etcd)
                try await lostQuorum(gateway, etcd)
            }
        }
    }

    private func leader(_ gateway: TestGateway, _ etcd: RealEtcd) async throws -> Int {
        let report = try await gateway.wait("the leader is known") { !$0.leader.isEmpty }
        return try #require(etcd.members.firstIndex { $0.name == report.leader })
    }

    private func routing(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        let client = try gateway.client()
        func members(isSerializable: Bool) async throws -> Set<MemberID> {
            var found: Set<MemberID> = []
            for _ in 0..<4 {
                var request = RangeRequest(.key("a"))
                request.isSerializable = isSerializable
                found.insert(try await client.range(request).header.memberID)
            }
            return found
        }
        try await eventually("the leader gets all reads") {
            try await members(isSerializable: false) == [client.status().leader]
        }
        await gateway.configure { $0.routing = .balanced }
        try await eventually("the followers get only linearizable reads") {
            let (leader, spread) = try await (client.status().leader, members(isSerializable: false))
            return try await members(isSerializable: true) == [leader] && spread.count == 2 && !spread.contains(leader)
        }
    }

    /// Trap 12: drain, move the leader, restart, release.
    private func plannedWork(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        let load = Load(try gateway.channel(), writers: 3)
        try await load.run {
            for round in 0..<Soak.rounds(2, long: 20) {
                try await load.advance()
                let old = try await leader(gateway, etcd)
                let (id, names, heir) = ("restart-\(round)", [etcd.members[old].name], (old + 1) % 3)
                let held = await gateway.obey(.drain, id) { ($0.members, $0.holdsWrites) = (names, true) }
                #expect(held.drain?.phase == .complete)
                try await eventually("the leader has moved", timeout: .seconds(60)) {
                    let status = try await etcd.direct(heir).status()
                    if !status.isLeader { try await etcd.direct(old).moveLeader(to: status.header.memberID) }
                    return status.isLeader
                }
                #expect(await gateway.obey(.drain, id) { $0.members = names }.drain?.phase == .complete)
                try await load.advance()
                try await etcd.restart(old)
                await gateway.obey(.release, id)
                try await gateway.wait("all are back") { $0.problems.isEmpty && $0.leader != names[0] }
                await gateway.configure { $0.routing = round % 2 == 0 ? .leader : .balanced }
            }
            try await load.advance()
        }
        #expect(load.problems == [])
    }

    private func frozenFollower(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        await gateway.configure { $0.routing = .balanced }
        let (frozen, channel) = ((try await leader(gateway, etcd) + 1) % 3, try gateway.channel())
        etcd.pause(frozen)
        for _ in 0..<4 { #expect(try await channel.get(Load.key(0)) != nil) }
        try await gateway.wait("the member is reported") { $0.problems[etcd.members[frozen].name] != nil }
        etcd.resume(frozen)
        await gateway.configure { $0.routing = .leader }
        try await gateway.wait("all are back") { $0.problems.isEmpty }
    }

    private func kill(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        let client = try gateway.client()
        try await client.delete(.prefix("load/"))
        let load = Load(try gateway.channel(), writers: 3)
        try await load.run {
            try await load.advance()
            try await etcd.kill(try await leader(gateway, etcd))
            try await load.advance()
        }
        // The member itself gives a read up if an election takes very long.
        #expect(load.failedReads.filter { !$0.contains("request timed out") } + load.staleReads == [])
        // Each version is one write: none that was acknowledged is missing, and none was applied twice.
        var unacknowledged = 0
        for (writer, numbers) in load.acknowledged.enumerated() {
            let version = Int(try #require(try await client.get(Load.key(writer))).version)
            #expect(version >= numbers.count)
            unacknowledged += version - numbers.count
        }
        #expect(unacknowledged <= load.failedWrites.count)
        #expect(!load.failedWrites.contains("there is no connection available"))
    }

    /// Trap 15: `no leader` passes only if no member has one, and serializable reads still work.
    private func lostQuorum(_ gateway: TestGateway, _ etcd: RealEtcd) async throws {
        let channel = try gateway.channel()
        let options = CallOptions(timeout: .seconds(180), metadata: [("hasleader", "true")], idleTimeout: .seconds(180))
        let watch = channel.open("/etcdserverpb.Watch/Watch", options: options)
        watch.send([0x0a, 3, 0x0a, 1, 0x77])
        _ = try await watch.next()
        try await etcd.kill(try await leader(gateway, etcd))
        let end = try await failure { while try await watch.next() != nil {} }
        #expect(end?.code == .unavailable && end?.message == "etcdserver: no leader")
        #expect(try await channel.get(Load.key(0), isSerializable: true) != nil)
        await gateway.configure { $0.hold.maxWait = .milliseconds(200) }
        let error = try await failure { try await channel.put("a", "1") }
        #expect(error?.message == "there is no connection available")
    }

    @Test func aRemovedMemberGetsNeitherItsRemovalNorAStatus() async throws {
        try await withRealEtcd(members: 3, extraArguments: Self.patient + ["--strict-reconfig-check=false"]) { etcd in
            try await TestGateway.with(etcd) { gateway in
                let leaving = try await leader(gateway, etcd)
                let direct = try etcd.direct(leaving)
                let id = try await direct.status().header.memberID
                let answer = try await gateway.client().memberRemove(id)
                #expect(answer.members.count == 2 && answer.header.memberID != id)
                // The controller asks like this, while the member still serves.
                try await eventually("the member has applied its removal") {
                    (try? await direct.memberList(linearizable: false).isOfRemovedMember) ?? true
                }
                await #expect(throws: EtcdError.self) { try await direct.status(timeout: .seconds(2)) }
                try await eventually("the member has ended", timeout: .seconds(60)) { !etcd.isRunning(leaving) }
                #expect(!etcd.logTails(lines: 400).contains("failed to find local ID"))
            }
        }
    }

    @Test func theOnlyMemberRestartsWithoutAnError() async throws {
        try await withRealEtcd { etcd in
            let name = etcd.members[0].name
            let byName = [GatewayMember(name: name, endpoint: "http://localhost:\(etcd.members[0].clientPort)")]
            try await TestGateway.with(etcd, configure: { $0.cluster.members = byName }) { gateway in
                let load = Load(try gateway.channel(), writers: 2)
                try await load.run {
                    try await load.advance()
                    #expect(await gateway.obey(.drain, "d") { $0.members = [name] }.drain?.phase == .complete)
                    try await etcd.restart(0)
                    await gateway.obey(.release, "d")
                    try await load.advance()
                }
                #expect(load.problems == [])
            }
        }
    }
}
