import Etcd
import Glibc
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Replication

/// Tests the whole replication on real clusters: both ends must be equal after every fault.
@Suite(.serialized, .timeLimit(.minutes(Soak.isLong ? 60 : 5)))
struct ExactReplicationTests {
    static let settings: [ExactSetting] = {
        var settings = [ExactSetting(), ExactSetting(hasTLS: true), ExactSetting(hasAuthentication: true)]
        settings.append(ExactSetting(members: (3, 3)))
        if RealEtcd.isAvailable(.v3_5) {
            settings.append(ExactSetting(destination: .v3_5))
            settings.append(ExactSetting(source: .v3_5, destination: .v3_4, members: (1, 3)))
        }
        for release in [RealEtcd.Version.v3_5_16, .v3_5_30] where RealEtcd.isAvailable(release) {
            settings.append(ExactSetting(source: release, destination: release, hasAuthentication: true))
        }
        return settings
    }()

    @Test("After random writes the hashes and leases of the destination equal those of the source", arguments: settings)
    func workload(setting: ExactSetting) async throws {
        let seed = TestSeed.of("exact, \(setting.description)")
        // On a busy machine a short lease can expire at the destination before it is renewed, which is a divergence.
        // A revoked lease makes the same changes at the source as an expired one.
        let hasShortLeases = Soak.isLong && !setting.hasAuthentication
        for round in 0..<Soak.rounds(1, long: 20) {
            try await withExactPair(
                setting,
                writing: { client in
                    var early = ExactWorkload(cluster: EtcdEndpoints(client))
                    early.hasShortLeases = hasShortLeases
                    try await early.runOn(seed: seed, pause: .milliseconds(100))
                }
            ) { pair in
                try await pair.whileReplicating { report in
                    var workload = ExactWorkload(cluster: pair.from)
                    workload.hasShortLeases = hasShortLeases
                    try await workload.run(Soak.rounds(90, long: 1500), seed: seed &+ UInt64(round))
                    let evidence = try await pair.prove(report, freezes: !setting.hasAuthentication)
                    #expect(evidence.source.count == setting.members.source)
                    #expect(evidence.destination.count == setting.members.destination)
                    #expect(evidence.leasesCompared > 0)
                    #expect(!setting.hasAuthentication || evidence.usersCompared == 1 && evidence.rolesCompared >= 1)
                    // The leases that reached their end while the source was frozen expire now. The replication must
                    // copy that too.
                    try await eventually("nothing waits") { report.now.lag == .zero }
                }
            }
        }
    }

    @Test("A replication that is stopped at random moments continues at the same revision")
    func killed() async throws {
        let seed = TestSeed.of("ended replication")
        try await withExactPair { pair in
            let report = ExactPair.Report()
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    try await ExactWorkload(cluster: pair.from, hasShortLeases: false, kept: nil).runOn(
                        seed: seed, pause: .milliseconds(100))
                }
                for _ in 0..<Soak.rounds(4, long: 20) {
                    let replication = Task { try await pair.replicate(report) }
                    try await Task.sleep(for: .milliseconds(TestSeed.draw(50...900)))
                    replication.cancel()
                    let end = await replication.result
                    #expect(throws: CancellationError.self) { try end.get() }
                }
                group.cancelAll()
                while (try? await group.next()) != nil {}
            }
            try await pair.whileReplicating { _ = try await pair.prove($0) }
        }
    }

    @Test("Members of both ends are killed and stopped, and no change is lost or applied twice")
    func faults() async throws {
        let seed = TestSeed.of("killed members")
        try await withExactPair(ExactSetting(members: (3, 3))) { pair in
            try await pair.whileReplicating { report in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    // A leader that was paused ends leases that its successor has renewed (etcd issue 15247).
                    group.addTask {
                        try await ExactWorkload(cluster: pair.from, hasShortLeases: false).runOn(
                            seed: seed, pause: .milliseconds(300))
                    }
                    for _ in 0..<Soak.rounds(1, long: 20) {
                        for cluster in [(pair.source, pair.from), (pair.destination, pair.to)] {
                            try await Task.sleep(for: .milliseconds(TestSeed.draw(100...600)))
                            let victim = try await leader(of: cluster.1)
                            try await cluster.0.kill(victim)
                            try await Task.sleep(for: .milliseconds(TestSeed.draw(100...600)))
                            try await cluster.0.launch(victim)
                            try await cluster.0.waitUntilHealthy([victim])
                        }
                        let paused = TestSeed.draw(0..<3)
                        pair.destination.pause(paused)
                        try await Task.sleep(for: .seconds(3))
                        pair.destination.resume(paused)
                    }
                    group.cancelAll()
                    while (try? await group.next()) != nil {}
                }
                try await pair.source.waitUntilHealthy()
                try await pair.destination.waitUntilHealthy()
                _ = try await pair.prove(report)
            }
        }
    }

    @Test("A lease is renewed by the other members while one member hangs")
    func hangingMember() async throws {
        try await withExactPair(ExactSetting(members: (1, 3))) { whole in
            let leader = try await leader(of: whole.to)
            let hanging = (leader + 1) % 3
            // The member that the replication contacts first.
            let clients = whole.to.clients
            let to = EtcdEndpoints(clients[hanging], clients.indices.filter { $0 != hanging }.map { clients[$0] })
            let pair = ExactPair(whole, to: to)
            try await pair.whileReplicating { report in
                let source = pair.from.clients[0]
                let lease = try await source.leaseGrant(timeToLive: .seconds(4))
                let revision = try await source.put("/renewed", "x", lease: .id(lease.id)).header.revision
                try await eventually("the lease is there") { report.now.applied >= revision }
                pair.destination.pause(hanging)
                for _ in 0..<7 {
                    try await Task.sleep(for: .seconds(1))
                    // If this machine was paused and the lease has ended at the source, it ends at the destination too.
                    _ = try? await source.leaseKeepAliveOnce(lease.id)
                }
                pair.destination.resume(hanging)
                try await pair.destination.waitUntilHealthy()
                _ = try await pair.prove(report)
            }
        }
    }

    private func leader(of cluster: EtcdEndpoints) async throws -> Int {
        try await eventually("there is a leader", timeout: .seconds(20)) {
            for (index, client) in cluster.clients.enumerated() {
                // A member that does not answer is not the leader.
                if let status = try? await client.status(timeout: .seconds(1)), status.isLeader { return index }
            }
            return nil
        }
    }

    @Test("A write by another program to the destination ends the replication, busy or idle", arguments: [true, false])
    func stranger(isBusy: Bool) async throws {
        try await withExactPair { pair in
            let report = ExactPair.Report()
            let error = await #expect(throws: ReplicationError.self) {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    defer { group.cancelAll() }
                    group.addTask { try await pair.replicate(report) }
                    if isBusy {
                        let workload = ExactWorkload(cluster: pair.from, hasShortLeases: false, kept: nil)
                        group.addTask { try await workload.runOn(seed: 5) }
                    }
                    group.addTask {
                        try await eventually("it replicates") { report.now.applied > 0 }
                        try await pair.to.clients[0].put("stranger", "x")
                        try await Task.sleep(for: .seconds(120))
                    }
                    try await group.next()
                }
            }
            #expect(error?.code == .diverged, "\(String(describing: error))")
            // A restart fails with the same error.
            if isBusy {
                let again = await #expect(throws: ReplicationError.self) { try await pair.replicate(report) }
                #expect(again?.code == .diverged)
            }
        }
    }

    @Test(
        "A foreign write is found in the place of a revision that deletes what it wrote", arguments: [false, true],
        [false, true])
    func strangerWithoutTrace(isForeign: Bool, isCompacted: Bool) async throws {
        try await withExactPair { pair in
            let (source, destination) = (pair.from.clients[0], pair.to.clients[0])
            try await pair.whileReplicating { _ in }
            let once = Transaction(then: [
                .transaction(Transaction(then: [.put(PutRequest("once", "x"))])),
                .transaction(Transaction(then: [.deleteRange(DeleteRangeRequest(.key("once")))])),
            ])
            let revision = try await source.commit(once).header.revision
            if isForeign { try await destination.put("stranger", "x") } else { try await destination.commit(once) }
            for client in [source, destination] where isCompacted { try await client.compact(at: revision - 1) }
            if isForeign {
                let error = await #expect(throws: ReplicationError.self) { try await pair.whileReplicating { _ in } }
                #expect(error?.description.contains("revision \(revision) changed other keys") == true)
            } else {
                try await pair.whileReplicating { report in
                    let evidence = try await pair.prove(report)
                    #expect(evidence.isEqual)
                }
            }
        }
    }

    @Test("A source that has compacted unrecorded changes is reported with its own code")
    func compacted() async throws {
        try await withExactPair { pair in
            for _ in 0..<20 { try await pair.from.clients[0].put("a", "b") }
            let head = try await ClusterHead.read(pair.from).revision
            try await pair.from.clients[0].compact(at: head)
            let error = await #expect(throws: ReplicationError.self) { try await pair.replicate(ExactPair.Report()) }
            #expect(error?.code == .compacted)
        }
    }

    @Test("Another controller continues behind the destination, and changes that it has free their disk space")
    func takeover() async throws {
        try await withExactPair { pair in
            try await pair.whileReplicating { report in
                let revision = try await pair.from.clients[0].put("a", "1").header.revision
                try await eventually("it is applied") { report.now.applied >= revision }
            }
            @Sendable func write() async throws {
                try await withThrowingDiscardingTaskGroup { group in
                    for writer in 0..<16 {
                        group.addTask {
                            for index in 0..<100 { try await pair.from.clients[0].put("\(writer)", "\(index)") }
                        }
                    }
                }
            }
            try await write()
            var options = RevisionSpool.Options()
            options.segmentByteCount = 4096
            // The changes that the first controller recorded are on its own disk.
            let spool = try RevisionSpool(directory: pair.spoolDirectory + "-2", options: options)
            let report = ExactPair.Report()
            let replication = Task {
                try await ExactReplication(source: pair.from, destination: pair.to, spool: spool).run {
                    report.take($0)
                }
            }
            defer { replication.cancel() }
            #expect(try await pair.prove(report).isEqual)
            try await write()
            try await eventually("old changes are deleted") { spool.base > 1000 }
            #expect(try await pair.prove(report).isEqual)
            #expect(spool.base <= report.now.applied - 1000)
            replication.cancel()
            _ = await replication.result
        }
    }

    @Test("Controllers that take turns continue behind the destination, although the source compacts its history")
    func turns() async throws {
        try await withExactPair { pair in
            // Each controller has only the changes that it recorded itself.
            let other = ExactPair(
                source: pair.source, destination: pair.destination, from: pair.from, to: pair.to,
                spoolDirectory: pair.spoolDirectory + "-2", credentials: pair.credentials, engine: pair.engine)
            for turn in [pair, other, pair, other] {
                try await turn.whileReplicating { report in
                    let source = pair.from.clients[0]
                    for number in 0..<200 { try await source.put("key", "\(number)") }
                    let head = try await ClusterHead.read(pair.from).revision
                    try await eventually("it is applied") { report.now.applied >= head }
                    try await source.compact(at: head - 100)
                }
            }
            try await pair.whileReplicating { _ = try await pair.prove($0) }
        }
    }

    @Test("A destination that is ahead of a resting source is refused without a wait for the source")
    func ahead() async throws {
        try await withExactPair { pair in
            try await pair.from.clients[0].put("key", "x")
            try await pair.whileReplicating { _ = try await pair.prove($0) }
            try await pair.to.clients[0].put("stranger", "x")
            var options = ExactReplication.Options()
            options.patience = .seconds(86400)
            let spool = try RevisionSpool(directory: pair.spoolDirectory)
            let replication = ExactReplication(source: pair.from, destination: pair.to, spool: spool, options: options)
            let error = await #expect(throws: ReplicationError.self) { try await replication.run() }
            #expect(error?.code == .diverged)
        }
    }

    @Test("A destination that was not restored from the source is refused before any write")
    func wrongDestination() async throws {
        try await withExactPair { pair in
            try await withRealEtcd { other in
                let client = EtcdClient(engine: pair.engine, endpoint: try .init(url: other.endpoints[0]))
                for number in 0..<200 { try await client.put("x", "\(number)") }
                for number in 0..<300 { try await pair.from.clients[0].put("y", "\(number)") }
                let spool = try RevisionSpool(directory: pair.spoolDirectory)
                let replication = ExactReplication(source: pair.from, destination: EtcdEndpoints(client), spool: spool)
                let error = await #expect(throws: ReplicationError.self) { try await replication.run() }
                #expect(error?.code == .diverged)
                #expect(try await client.count(.all) == 1)
            }
        }
    }

    @Test("A change that arrives while its revision is verified does not count as a write by another program")
    func lateArrival() async throws {
        try await withExactPair { pair in
            let source = pair.from.clients[0]
            let revision = try await source.put("late", "x").header.revision
            try await source.deleteRange(DeleteRangeRequest(.key("late")))
            try await pair.whileReplicating { _ in }
            let board = ReplayBoard()
            let keeper = LeaseKeeper(source: pair.from, destination: pair.to, board: board, interval: .seconds(1))
            let spool = try RevisionSpool(directory: pair.spoolDirectory)
            let replay = try ExactReplay(
                source: pair.from, destination: pair.to, spool: spool, options: ExactReplication.Options(),
                leases: keeper, board: board)
            // The destination has the deletion already.
            try await replay.verifyEvent(at: revision)
        }
    }

    @Test("A single write at the source is copied at once, without waiting for more writes")
    func latency() async throws {
        try await withExactPair { pair in
            try await pair.whileReplicating { report in
                let clock = ContinuousClock()
                var waits: [Duration] = []
                for number in 0..<40 {
                    let revision = try await pair.from.clients[0].put("k", "\(number)").header.revision
                    let start = clock.now
                    try await eventually("it is applied", poll: .milliseconds(1)) { report.now.applied >= revision }
                    waits.append(clock.now - start)
                }
                print("from the answer of the source to the report of the replication: median \(waits.sorted()[20])")
                if Soak.isLong { #expect(waits.sorted()[20] < .seconds(2)) }
            }
        }
    }
}
