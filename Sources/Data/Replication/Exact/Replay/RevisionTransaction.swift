import Etcd

/// Creates the transaction that repeats one revision of the source at the destination.
///
/// etcd limits the number of operations at each level of a transaction. It applies nested transactions depth-first at
/// one revision, so nested levels can contain any number of operations. A key can change twice in a revision only as a
/// write in one nested transaction and a deletion in a later one. Each repeated key therefore starts another nested
/// transaction, and nested transactions are never mixed with plain operations (etcd 3.4 to 3.6, `checkIntervals`).
enum RevisionTransaction {
    /// etcd's default for `--max-txn-ops`.
    static let width = 128
    /// A limit with which only repeated keys cause nested transactions.
    static let noLimit: Int = 1 << 30
    /// The deepest nesting that is tried.
    private static let mostLevels: Int = 16

    /// Creates the transaction of a revision, with one operation for each change.
    static func make(_ changes: RevisionChanges, if conditions: [Compare], limit: Int = width) -> Transaction {
        make(changes.events.map(operation), if: conditions, limit: limit)
    }

    /// Puts operations into as few levels as the `--max-txn-ops` in `limit` permits; if none do, etcd rejects the result.
    static func make(_ operations: [Transaction.Operation], if conditions: [Compare], limit: Int) -> Transaction {
        guard operations.count > 1 else { return Transaction(if: conditions, then: operations) }
        // etcd subtracts the operations of each level from the limit of the next one (`checkTxnRequest`).
        for levels in 1...max(min(limit / 2, mostLevels), 1) {
            let widths: [Int] = (0..<levels).map { (limit + $0) / levels }
            var groups: [[Transaction.Operation]] = runs(operations, width: widths[0])
            for width in widths.dropFirst() where groups.count > 1 {
                groups = stride(from: 0, to: groups.count, by: width).map { start in
                    groups[start..<min(start + width, groups.count)].map { .transaction(Transaction(then: $0)) }
                }
            }
            if groups.count == 1 { return Transaction(if: conditions, then: groups[0]) }
        }
        let nested: [Transaction.Operation] = runs(operations, width: limit).map { .transaction(Transaction(then: $0)) }
        return Transaction(if: conditions, then: nested)
    }

    /// The range from the first to the last key, if the revision only deletes keys in order, as one `DeleteRange` does.
    static func deletedRange(_ changes: RevisionChanges) -> KeyRange? {
        guard let first = changes.events.first, let last = changes.events.last, changes.events.count > 1 else {
            return nil
        }
        let events: EventList = changes.events
        guard events.writes.isEmpty, events.indices.dropFirst().allSatisfy({ events.isKey(at: $0 - 1, before: $0) })
        else { return nil }
        return .range(first.keyValue.key, before: last.keyValue.key + [0])
    }

    /// Splits the operations where a key repeats and where a level is full; no range contains a written key.
    private static func runs(_ operations: [Transaction.Operation], width: Int) -> [[Transaction.Operation]] {
        var runs: [[Transaction.Operation]] = []
        var run: [Transaction.Operation] = []
        var written: Set<[UInt8]> = []
        for operation in operations {
            var repeats: Bool = false
            if case .put(let put) = operation { written.insert(put.key) }
            if case .deleteRange(let request) = operation { repeats = written.contains(request.range.start) }
            if repeats || run.count == width {
                runs.append(run)
                run = []
            }
            if repeats { written = [] }
            run.append(operation)
        }
        return runs + [run]
    }

    static func operation(_ event: WatchEvent) -> Transaction.Operation {
        let pair = event.keyValue
        return switch event.kind {
        case .put: .put(PutRequest(pair.key, pair.value, lease: pair.lease == 0 ? .none : .id(pair.lease)))
        case .delete: .deleteRange(DeleteRangeRequest(.key(pair.key)))
        }
    }
}
