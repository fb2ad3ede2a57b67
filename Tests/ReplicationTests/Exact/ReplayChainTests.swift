import Etcd
import TestSupport
import Testing
import Threads
import Transport

@testable import Replication

@Suite(.timeLimit(.minutes(5)))
struct ReplayChainTests {
    private static func item(_ revision: Int64, size: Int = 1, barrier: Int64 = 0) -> ReplayWindow.Item {
        ReplayWindow.Item(
            revision: revision, seenAt: 0, bytes: Array(repeating: 0, count: size), barrier: barrier, isChainable: true)
    }

    @Test("A chain ends at its greatest length, before a barrier and before a large transaction")
    func length() {
        #expect(ReplayChain((2...20).map { Self.item($0) }, after: 1)?.revisions == 2...7)
        #expect(ReplayChain([Self.item(2), Self.item(3), Self.item(4, barrier: 2)], after: 1)?.revisions == 2...3)
        #expect(ReplayChain([Self.item(2), Self.item(3, size: 20_000)], after: 1) == nil)
    }

    @Test("A write of another client shows in the answers")
    func foreignWrite() throws {
        var shifted = try #require(ReplayChain([Self.item(2), Self.item(3)], after: 1))
        var replaced = shifted
        #expect(shifted.note(.appliedInstead(depth: 1, 3)) == .elsewhere(revision: 2, landed: 3))
        #expect(replaced.note(.appliedInstead(depth: 1, 2)) == nil)
        #expect(replaced.note(.refused(3)) == .unknown)
    }

    @Test(
        "A member that gets every group of requests in reverse order gets chains, and ends equal to the source",
        arguments: [RealEtcd.Version.v3_4, .v3_5_30].filter(RealEtcd.isAvailable), [3, 40])
    func reversed(version: RealEtcd.Version, keys: Int) async throws {
        var random = SeededRandom(seed: TestSeed.of("chains on \(keys) keys"))
        let (history, end) = ReplayGuardTests.history(Soak.rounds(300, long: 20_000), keys: keys, &random)
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd(version: version) { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let nested = try await BlockingTask.run { try await Self.replay(history, to: client) }
            #expect(nested > 20)
            let found = try await client.range(RangeRequest(.all))
            #expect(found.header.revision == end.revision)
            #expect(Set(found.keyValues) == Set(end.keys.values))
        }
    }

    /// Returns how many revisions were applied by an else branch.
    private static func replay(_ history: [RevisionChanges], to client: EtcdClient) async throws -> Int {
        var (window, guarding) = (ReplayWindow(width: 8, acknowledged: 1), ReplayGuard())
        for changes in history {
            let guarded = guarding.add(changes)
            let transaction = RevisionTransaction.make(changes, if: guarded.conditions)
            window.prepare(
                ReplayWindow.Item(
                    revision: changes.revision, seenAt: 0, bytes: transaction.encodedBytes, barrier: guarded.barrier,
                    isChainable: ReplayChain.admits(transaction)))
        }
        let pipeline = try await client.transactionPipeline(bell: try GRPCPipeline.Bell())
        var nested = 0
        while !window.ready.isEmpty {
            let requests = window.take(firstNumber: 0)
            try #require(!requests.isEmpty)
            for (number, request) in requests.enumerated().reversed() {
                try pipeline.send([request], isOrdered: false)
                var answer: TransactionPipeline.Outcome?
                while answer == nil, !Task.isCancelled {
                    answer = try pipeline.outcomes(within: .seconds(1)).first?.outcome
                }
                if case .appliedInstead = answer { nested += 1 }
                let trouble = window.note(number, try #require(answer))
                try #require(trouble == nil)
            }
        }
        return nested
    }
}
