import Etcd
import Replication
import Synchronization
import TestSupport

/// Random writes of every kind that etcd offers for keys and leases.
struct ExactWorkload: Sendable {
    let cluster: EtcdEndpoints
    /// Whether leases expire by themselves.
    ///
    /// Such leases also expire after the last write, unless the source is frozen. Tests set this to false if the
    /// destination has no replication or no leader for longer than the leases live: the leases would expire there too.
    var hasShortLeases = true
    /// The number of keys in a range that is deleted at once; more than ``massDeletion``.
    var mass = Soak.rounds(300, long: 1500)

    /// The number of revisions that a compaction keeps; nil means no compactions.
    ///
    /// A compaction of unrecorded changes ends a replication, which is correct.
    var kept: Int64? = 300

    /// From how many keys the replications of these tests treat a deletion as that of a range.
    static let massDeletion = Soak.isLong ? ExactReplication.Options().massDeletion : 200

    /// Writes with several writers until `actions` are done.
    func run(_ actions: Int, writers: Int = 3, seed: UInt64) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for writer in 0..<writers {
                group.addTask {
                    var random = SeededRandom(seed: seed &+ UInt64(writer))
                    var leases: [Int64] = []
                    for _ in 0..<(actions / writers) {
                        // Writes that are lost with a killed member do not matter: the test compares with the final
                        // state of the source.
                        do {
                            try await act(&random, &leases, writer)
                        } catch let error as EtcdError where error.code != .cancelled {
                            try await Task.sleep(for: .milliseconds(20))
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Writes until the task is cancelled, in bursts with a pause between them.
    func runOn(seed: UInt64, pause: Duration = .zero) async throws {
        while true {
            try Task.checkCancellation()
            try await run(30, seed: seed &+ TestSeed.draw(0...1000))
            if !Soak.isLong { try await Task.sleep(for: pause) }
        }
    }

    private func act(_ random: inout SeededRandom, _ leases: inout [Int64], _ writer: Int) async throws {
        let client = cluster.clients[Int.random(in: 0..<cluster.clients.count, using: &random)]
        let key = Array("/pods/pod-\(Int.random(in: 0..<300, using: &random))".utf8)
        let value = [UInt8](repeating: 120, count: Int.random(in: 0..<600, using: &random))
        switch Int.random(in: 0..<100, using: &random) {
        case 0..<45: try await client.put(key, value)
        case 45..<55: try await client.deleteRange(DeleteRangeRequest(.key(key)))
        case 55..<70: try await transaction(client, value, &random)
        case 70..<75:
            let name = Array("/once/\(Int.random(in: 0..<5, using: &random))".utf8)
            try await client.commit(
                Transaction(then: [
                    .transaction(Transaction(then: [.put(PutRequest(name, value))])),
                    .transaction(Transaction(then: [.deleteRange(DeleteRangeRequest(.key(name)))])),
                ]))
        case 75..<80: try await client.put(Array("/flicker/\(writer)".utf8), value)
        case 80..<85: try await client.deleteRange(DeleteRangeRequest(.key("/flicker/\(writer)")))
        case 85..<93: try await lease(client, key, value, &random, &leases)
        case 93..<96:
            if let id = leases.popLast() { try await client.leaseRevoke(id) }
        case 96: try await massDeletion(client, writer)
        case 97: try await client.put(Array("/large".utf8), [UInt8](repeating: 1, count: 900_000))
        case 98:
            let head = try await ClusterHeadOfTest.read(client)
            if let kept, head > kept + 100 { try await client.compact(at: head - kept) }
        default: try await client.deleteRange(DeleteRangeRequest(.prefix("/pods/pod-1")))
        }
    }

    private func transaction(_ client: EtcdClient, _ value: [UInt8], _ random: inout SeededRandom) async throws {
        let count = Int.random(in: 1...128, using: &random)
        var operations: [Transaction.Operation] = []
        for number in (0..<300).shuffled(using: &random).prefix(count) {
            let key = Array("/pods/pod-\(number)".utf8)
            operations.append(
                Int.random(in: 0..<4, using: &random) == 0
                    ? .deleteRange(DeleteRangeRequest(.key(key))) : .put(PutRequest(key, value)))
        }
        try await client.commit(Transaction(then: operations))
    }

    private func lease(
        _ client: EtcdClient, _ key: [UInt8], _ value: [UInt8], _ random: inout SeededRandom, _ leases: inout [Int64]
    ) async throws {
        let isShort = hasShortLeases && Bool.random(using: &random)
        let grant = try await client.leaseGrant(timeToLive: .seconds(isShort ? 5 : 300))
        // Some leases have no keys.
        for number in 0..<Int.random(in: 0...3, using: &random) {
            try await client.put(key + [UInt8(number)], value, lease: .id(grant.id))
        }
        if !isShort { leases.append(grant.id) }
    }

    private func massDeletion(_ client: EtcdClient, _ writer: Int) async throws {
        let prefix = "/mass-\(writer)/"
        for start in stride(from: 0, to: mass, by: 128) {
            let puts = (start..<min(start + 128, mass)).map {
                Transaction.Operation.put(PutRequest("\(prefix)\($0)", "x"))
            }
            try await client.commit(Transaction(then: puts))
        }
        try await client.deleteRange(DeleteRangeRequest(.prefix(prefix)))
    }
}

private enum ClusterHeadOfTest {
    static func read(_ client: EtcdClient) async throws -> Int64 {
        try await client.range(RangeRequest(.key([0]), content: .countOnly)).header.revision
    }
}
