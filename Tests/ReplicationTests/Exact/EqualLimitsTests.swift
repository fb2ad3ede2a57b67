import Etcd
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Replication

/// The destination has no higher limits than the source, and may start late, as the old source on a way back does.
@Suite(.serialized, .timeLimit(.minutes(5)))
struct EqualLimitsTests {
    /// Two new clusters, which have the same history.
    private struct Pair: Sendable {
        let from: EtcdClient
        let to: EtcdClient
        let spool: RevisionSpool
        let report = ExactPair.Report()

        var replication: ExactReplication {
            var options = ExactReplication.Options()
            options.quiescence = .milliseconds(20)
            options.leaseInterval = .milliseconds(200)
            options.space = ExactReplication.Space(patience: nil)
            options.space?.interval = .milliseconds(100)
            return ExactReplication(
                source: EtcdEndpoints(from), destination: EtcdEndpoints(to), spool: spool, options: options)
        }

        /// Records the changes of `body`, and replays none.
        func record(_ body: () async throws -> Void) async throws {
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                let isSynced = Flag()
                group.addTask { try await replication.record { if $0.isSynced { isSynced.set() } } }
                try await eventually("the source is watched") { isSynced.isSet }
                try await body()
                let last = try await from.latestRevision()
                try await eventually("all is recorded", timeout: .seconds(60)) { spool.last == last }
            }
        }

        /// Replays all changes, and waits until the hashes and the leases are equal.
        func replayAndProve() async throws {
            let last = try await from.latestRevision()
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask { try await replication.run { report.take($0) } }
                group.addTask {
                    try await eventually("it follows", timeout: .seconds(120)) {
                        guard report.now.applied == last else { throw TestSupportError("\(report.now)") }
                        return true
                    }
                    try await eventually("both are equal", timeout: .seconds(30)) {
                        var options = ExactProof.Options()
                        options.sparesDestination = true
                        let evidence = try await ExactProof(
                            source: EtcdEndpoints(from), destination: EtcdEndpoints(to), options: options
                        ).prove(at: last)
                        guard evidence.isEqual else { throw TestSupportError("\(evidence.differences.prefix(5))") }
                        return true
                    }
                }
                try await group.next()
            }
        }

        func fill(_ keys: [String], lease: PutRequest.Lease = .none, value: String = "v", each: Int = 8) async throws {
            for start in stride(from: 0, to: keys.count, by: each) {
                let some = keys[start...].prefix(each)
                try await from.commit(Transaction(then: some.map { .put(PutRequest($0, value, lease: lease)) }))
            }
        }
    }

    private final class Flag: Sendable {
        private let state = Mutex(false)
        var isSet: Bool { state.withLock { $0 } }
        func set() { state.withLock { $0 = true } }
    }

    private static let versions = [RealEtcd.Version.v3_4, .v3_7].filter(RealEtcd.isAvailable)

    private func withPair(
        _ version: RealEtcd.Version = .v3_4, source: [String], destination: [String],
        _ body: (Pair) async throws -> Void
    ) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        func client(_ etcd: RealEtcd) throws -> EtcdClient {
            EtcdClient(
                engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
        }
        try await withRealEtcd(version: version, extraArguments: source) { from in
            try await withRealEtcd(version: version, extraArguments: destination) { to in
                let spool = try RevisionSpool(directory: "\(from.scratchDirectory)/spool")
                try await body(Pair(from: try client(from), to: try client(to), spool: spool))
            }
        }
    }

    private static func keys(_ prefix: String, _ count: Int, length: Int = 0) -> [String] {
        (0..<count).map { "\(prefix)\(10_000 + $0)/" + String(repeating: "k", count: length) }
    }

    @Test("Deletions that exceed the default limit key by key arrive", arguments: versions)
    func largeDeletions(version: RealEtcd.Version) async throws {
        try await withPair(version, source: [], destination: []) { pair in
            try await pair.record {
                let lease = try await pair.from.leaseGrant(timeToLive: .seconds(600)).id
                try await pair.fill(Self.keys("/s/", 1100, length: 2000), lease: .id(lease), each: 128)
                try await pair.fill(Self.keys("/s/", 1100), each: 128)
                try await pair.from.leaseRevoke(lease)
                try await pair.fill(["/a/", "/b/", "/c/"].flatMap { Self.keys($0, 120, length: 10_000) }, each: 128)
                try await pair.from.commit(
                    Transaction(then: [
                        .deleteRange(DeleteRangeRequest(.prefix("/c/"))), .put(PutRequest("/b/new", "v")),
                        .deleteRange(DeleteRangeRequest(.prefix("/a/"))),
                    ]))
                try await pair.from.put("later", "v")
            }
            try await pair.replayAndProve()
        }
    }

    @Test("Whatever a source with low limits accepts arrives at a destination with the same ones", arguments: versions)
    func lowLimits(version: RealEtcd.Version) async throws {
        let flags = ["--max-request-bytes", "20000", "--max-txn-ops", "8"]
        try await withPair(version, source: flags, destination: flags) { pair in
            try await pair.record {
                // A lease whose keys one transaction deletes continues, and gets another key.
                let lease = PutRequest.Lease.id(try await pair.from.leaseGrant(timeToLive: .seconds(600)).id)
                try await pair.fill(Self.keys("/l/1", 20) + Self.keys("/l/3", 20), lease: lease)
                try await pair.from.put("/l/2", "v")
                try await pair.from.commit(
                    Transaction(then: ["/l/1", "/l/3"].map { .deleteRange(DeleteRangeRequest(.prefix($0))) }))
                try await pair.from.put("/l/4", "v", lease: lease)
                // The key is in each condition, which would exceed the limit.
                let long = String(repeating: "k", count: 9000)
                try await pair.from.put(long, String(repeating: "v", count: 10_950))
                try await pair.fill(Self.keys("/v/", 8), value: String(repeating: "v", count: 15_000), each: 1)
                try await pair.from.commit(
                    Transaction(
                        then: Self.keys("/v/", 8).map {
                            .put(PutRequest(key: text($0), value: .unchanged, lease: lease))
                        }))
                try await pair.fill(Self.keys("/w/", 3, length: 15_000), each: 1)
                try await pair.from.commit(
                    Transaction(then: [
                        .deleteRange(DeleteRangeRequest(.prefix("/w/"))),
                        .put(PutRequest("/x", String(repeating: "v", count: 19_900))),
                    ]))
                let nested: [Transaction.Operation] = (0..<4).map { group in
                    .transaction(Transaction(then: Self.keys("/n/\(group)", 4).map { .put(PutRequest($0, "v")) }))
                }
                try await pair.from.commit(Transaction(then: nested))
            }
            try await pair.replayAndProve()
        }
    }

    @Test(
        "A revision that cannot fit ends each attempt with the flag to raise, and no attempt looks like progress",
        arguments: [(1, 3 << 20, "--max-request-bytes"), (19, 1, "--max-txn-ops")])
    func neverFits(keys: Int, size: Int, flag: String) async throws {
        let roomy = ["--max-request-bytes", "\(4 << 20)"]
        try await withPair(source: roomy, destination: ["--max-txn-ops", "8"]) { pair in
            try await pair.record {
                try await pair.fill(Self.keys("/k/", keys), value: String(repeating: "v", count: size), each: keys)
            }
            let hasFollowed = Flag()
            let error = await #expect(throws: ReplicationError.self) {
                try await pair.replication.run { if $0.applied > 0, $0.failure == nil { hasFollowed.set() } }
            }
            #expect(error?.code == .unrepeatable)
            #expect(error?.detail.contains(flag) == true, "\(String(describing: error))")
            #expect(!hasFollowed.isSet)
            #expect(try await pair.to.latestRevision() == 1)
        }
    }

    @Test("A backlog arrives although its leases have ended, its history is compacted, and it exceeds the quota")
    func backlog() async throws {
        try await withPair(source: [], destination: ["--quota-backend-bytes", "\(4 << 20)"]) { pair in
            try await pair.record {
                let value = String(repeating: "v", count: 100_000)
                for number in 0..<100 {
                    let lease = try await pair.from.leaseGrant(timeToLive: .seconds(600)).id
                    try await pair.from.put("/session/\(number)", value, lease: .id(lease))
                    if number < 98 { try await pair.from.leaseRevoke(lease) }
                }
            }
            try await pair.from.compact(at: pair.spool.last - 1)
            try await pair.replayAndProve()
            #expect(try await pair.to.leases().count == 2)
        }
    }

    @Test("Only a new revision ends a failure, or moves the start of the lag")
    func board() {
        var state = ReplayBoard.State()
        state.reach(5, waitingSince: 100)
        state.failure = "it does not answer"
        state.reach(5, waitingSince: nil)
        #expect(state.failure != nil && state.waitingSince == 100 && !state.hasAdvanced)
        state.reach(6, waitingSince: nil)
        #expect(state.failure == nil && state.waitingSince == nil && state.hasAdvanced)
    }

    @Test("A recording leaves a reserve on its disk")
    func reserve() throws {
        let directory = try TemporaryDirectory("spool")
        try SpoolDisk.requireRoom(for: 1, in: directory.path)
        let error = #expect(throws: ReplicationError.self) {
            try SpoolDisk.requireRoom(for: 1 << 60, in: directory.path)
        }
        #expect(error?.code == .spool)
        #expect([100 << 20, 1 << 40].map(SpoolDisk.reserve(ofDisk:)) == [5 << 20, 1 << 30])
    }
}
