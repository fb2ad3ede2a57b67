import Etcd
import Testing

@testable import Replication

struct RevisionTransactionTests {
    private static func put(_ key: String) -> WatchEvent {
        WatchEvent(kind: .put, keyValue: KeyValue(key: Array(key.utf8), value: [1], modRevision: 9))
    }

    private static func delete(_ key: String) -> WatchEvent {
        WatchEvent(kind: .delete, keyValue: KeyValue(key: Array(key.utf8), modRevision: 9))
    }

    /// The changes of a transaction, in the order in which etcd applies them.
    private static func changes(_ operations: [Transaction.Operation]) -> [String] {
        operations.flatMap { operation -> [String] in
            switch operation {
            case .put(let put): ["+" + String(decoding: put.key, as: UTF8.self)]
            case .deleteRange(let request): ["-" + String(decoding: request.range.start, as: UTF8.self)]
            case .transaction(let inner): changes(inner.success)
            case .range: []
            }
        }
    }

    /// Whether etcd 3.4 to 3.6 would accept the transaction.
    ///
    /// The levels share a limit of operations, and nested and plain operations are not mixed.
    private static func isAcceptable(_ operations: [Transaction.Operation], limit: Int) -> Bool {
        let inner = operations.compactMap { operation in
            if case .transaction(let inner) = operation { inner } else { nil }
        }
        return operations.count <= limit && (inner.isEmpty || inner.count == operations.count)
            && inner.allSatisfy { isAcceptable($0.success, limit: limit - operations.count) }
    }

    @Test(
        "Changes are divided into levels, in order, up to the most that a limit permits",
        arguments: [
            (1, 8, true), (8, 8, true), (9, 8, true), (16, 8, true), (18, 8, true), (19, 8, false), (65, 16, true),
            (324, 16, true), (325, 16, false), (4097, 128, true),
        ])
    func levels(count: Int, limit: Int, fits: Bool) {
        let events = (0..<count).map { $0 % 3 == 0 ? Self.delete("k\($0)") : Self.put("k\($0)") }
        let transaction = RevisionTransaction.make(
            RevisionChanges(revision: 9, events: events), if: [.exists([1])], limit: limit)
        #expect(transaction.conditions.count == 1)
        #expect(Self.isAcceptable(transaction.success, limit: limit) == fits)
        #expect(
            Self.changes(transaction.success) == (0..<count).map { $0 % 3 == 0 ? "-k\($0)" : "+k\($0)" })
    }

    @Test("Changes that fit into one level are not nested")
    func flat() {
        let events = (0..<128).map { Self.put("k\($0)") }
        let transaction = RevisionTransaction.make(RevisionChanges(revision: 9, events: events), if: [])
        #expect(transaction.success.count == 128)
        #expect(transaction.success.allSatisfy { if case .put = $0 { true } else { false } })
    }

    @Test("A key that is put and deleted in one revision is changed in two nested transactions")
    func repeated() {
        let events = [Self.put("a"), Self.put("b"), Self.delete("a"), Self.put("c"), Self.delete("b")]
        let transaction = RevisionTransaction.make(RevisionChanges(revision: 9, events: events), if: [])
        let nested = transaction.success.map { Self.changes([$0]) }
        #expect(nested == [["+a", "+b"], ["-a", "+c", "-b"]])
    }

    @Test("Only deletions in the order of their keys can become one range")
    func range() {
        let ordered = RevisionChanges(revision: 9, events: ["a", "b", "ba"].map(Self.delete))
        #expect(RevisionTransaction.deletedRange(ordered) == .range([97], before: [98, 97, 0]))
        for events in [
            ["b", "a"].map(Self.delete), [Self.delete("a"), Self.put("b")], [Self.delete("a")],
            ["a", "a"].map(Self.delete),
        ] {
            #expect(RevisionTransaction.deletedRange(RevisionChanges(revision: 9, events: events)) == nil)
        }
    }
}
