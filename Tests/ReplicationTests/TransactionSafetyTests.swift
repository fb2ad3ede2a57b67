import Etcd
import TestSupport
import Testing

@testable import Replication

/// Two kinds of transactions make etcd lose keys or make its members differ, so no writer may send them.
///
/// One deletes a range and writes a key inside it, the other writes and reads at an old revision.
struct TransactionSafetyTests {
    /// The operations of all levels.
    private static func flat(_ transaction: Transaction) -> [Transaction.Operation] {
        (transaction.success + transaction.failure).flatMap { operation in
            if case .transaction(let inner) = operation { flat(inner) } else { [operation] }
        }
    }

    private static func isSafe(_ transaction: Transaction) -> Bool {
        let operations = flat(transaction)
        let written = operations.compactMap { operation in if case .put(let put) = operation { put.key } else { nil } }
        return operations.allSatisfy { operation in
            switch operation {
            case .range: false
            case .deleteRange(let request): request.range == .key(request.range.start) || written.isEmpty
            case .put, .transaction: true
            }
        }
    }

    private static func key(_ random: inout some RandomNumberGenerator) -> [UInt8] {
        (0..<Int.random(in: 1...3, using: &random)).map { _ in [0, 97, 98, 255].randomElement(using: &random) ?? 0 }
    }

    @Test("A replayed revision deletes single keys")
    func replay() {
        var random = TestSeed.generator()
        for _ in 0..<2000 {
            let events = (0..<Int.random(in: 1...40, using: &random)).map { _ in
                WatchEvent(
                    kind: Bool.random(using: &random) ? .delete : .put,
                    keyValue: KeyValue(key: Self.key(&random), modRevision: 9))
            }
            let transaction = RevisionTransaction.make(RevisionChanges(revision: 9, events: events), if: [], limit: 16)
            #expect(Self.isSafe(transaction), "\(events)")
        }
    }

    @Test("The v2 tail writes no key inside a range that the same transaction deletes")
    func legacy() {
        var random = TestSeed.generator()
        for _ in 0..<2000 {
            var batch = EtcdV2Batch()
            for _ in 0..<20 {
                let key = Self.key(&random)
                let change: EtcdV2Batch.Change =
                    switch Int.random(in: 0..<4, using: &random) {
                    case 0: .deleteRange(Bool.random(using: &random) ? .from(key) : .prefix(key))
                    case 1: .delete(key: key)
                    default: .put(key: key, value: [1], ending: nil)
                    }
                guard batch.add(change) else { break }
            }
            for case .deleteRange(let range) in batch.changes {
                for case .put(let key, _, _) in batch.changes {
                    #expect(!range.contains(key), "\(batch.changes)")
                }
            }
        }
    }

    @Test("A source whose client deletes an open range and writes a key inside it needs a refill, and loses no value")
    func dangerousSource() async throws {
        try await withExactPair { pair in
            let source = pair.from.clients[0]
            let error = await #expect(throws: ReplicationError.self) {
                try await pair.whileReplicating { _ in
                    for key in ["/y", "/z1", "/z2"] { try await source.put(key, "first") }
                    let answer = try await source.commit(
                        Transaction(then: [
                            .deleteRange(DeleteRangeRequest(.from(text("/z")))), .put(PutRequest("/z1", "second")),
                        ]))
                    #expect(answer.succeeded)
                    try await source.put("/z3", "last")
                    try await Task.sleep(for: .seconds(60))
                }
            }
            #expect(error?.code == .unrepeatable)
            // A failover applies the recorded changes nevertheless.
            let spool = try RevisionSpool(directory: pair.spoolDirectory)
            #expect(try await RecordedReplay(to: pair.to, spool: spool).run() == spool.last)
            let keys = try await pair.to.preferred.range(RangeRequest(.from(text("/y")))).keyValues
            #expect(keys.prefix(2).map(\.valueText) == ["first", "second"])
        }
    }

    @Test("The removal of moved keys deletes single keys")
    func removal() {
        let keys = (0..<64).map { (key: [UInt8($0)], revision: Int64(9)) }
        #expect(Self.isSafe(PacedRemoval.transaction(removing: keys[...])))
    }

    @Test("A copy deletes single keys and reads nothing", arguments: [nil, 5] as [Int64?])
    func copy(kept: Int64?) throws {
        var batch = CopyBatch(keepingUpTo: kept)
        batch.put([1], [2], lease: 3)
        batch.delete([255])
        /// The numbers of the fields of every operation: 1 reads, 2 writes, 3 deletes, 4 is a transaction.
        func check(_ bytes: UnsafeRawBufferPointer, _ operations: Int) throws -> Int {
            var (reader, count) = (ProtobufReader(bytes), 0)
            while let field = try reader.next() {
                guard field.number == operations else {
                    try reader.skip(field)
                    continue
                }
                var operation = ProtobufReader(try reader.bytes(field))
                while let kind = try operation.next() {
                    #expect(kind.number != 1, "it reads")
                    let body = try operation.bytes(kind)
                    if kind.number == 4 {
                        count += try check(body, 3) + check(body, 2)
                        continue
                    }
                    count += 1
                    guard kind.number == 3 else { continue }
                    var deletion = ProtobufReader(body)
                    while let part = try deletion.next() {
                        #expect(part.number != 2, "it deletes a range")
                        try deletion.skip(part)
                    }
                }
            }
            return count
        }
        #expect(try batch.fields.bytes.withUnsafeBytes { try check($0, 2) } == 2)
    }
}
