import Etcd

/// Creates the transaction that repeats one revision of the source at the destination.
///
/// etcd limits the number of operations at each level of a transaction. It applies nested transactions depth-first at
/// one revision, so nested levels can contain any number of operations. A key can change twice in a revision only as a
/// write in one nested transaction and a deletion in a later one. Each repeated key therefore starts another nested
/// transaction, and nested transactions are never mixed with plain operations (etcd 3.4 to 3.6, `checkIntervals`).
enum RevisionTransaction {
    /// The maximum number of operations at each level (`--max-txn-ops`).
    static let width = 128

    /// Creates the transaction of a revision.
    ///
    /// - Parameters:
    ///   - changes: the changes of the source.
    ///   - conditions: the conditions for applying the revision at the destination.
    ///   - deletesRange: whether one range deletion replaces the deletions. This is correct only if the range contains
    ///     exactly these keys.
    ///   - width: the maximum number of operations at each level; nil for one that etcd's default limit permits.
    /// - Returns: the transaction.
    static func make(
        _ changes: RevisionChanges, if conditions: [Compare], deletesRange: Bool = false, width: Int? = nil
    ) -> Transaction {
        if deletesRange, let range = deletedRange(changes) {
            return Transaction(if: conditions, then: [.deleteRange(DeleteRangeRequest(range))])
        }
        var leaves = runs(changes.events, width: width ?? Self.width)
        var levels = 1
        // etcd subtracts the operations of each level from the limit of the next one (`checkTxnRequest`).
        while width == nil, levels < 8, !fits(leaves.count, levels: levels) {
            levels += 1
            leaves = runs(changes.events, width: Self.width / levels)
        }
        let width = width ?? Self.width / levels
        if leaves.count == 1 { return Transaction(if: conditions, then: leaves[0]) }
        while leaves.count > width {
            leaves = stride(from: 0, to: leaves.count, by: width).map { start in
                leaves[start..<min(start + width, leaves.count)].map { .transaction(Transaction(then: $0)) }
            }
        }
        return Transaction(if: conditions, then: leaves.map { .transaction(Transaction(then: $0)) })
    }

    /// The range from the first to the last key, if the revision only deletes keys in order, as one `DeleteRange` does.
    static func deletedRange(_ changes: RevisionChanges) -> KeyRange? {
        guard let first = changes.events.first, let last = changes.events.last, changes.events.count > 1 else {
            return nil
        }
        var previous: [UInt8]?
        for event in changes.events {
            guard event.kind == .delete else { return nil }
            if let previous, !previous.lexicographicallyPrecedes(event.keyValue.key) { return nil }
            previous = event.keyValue.key
        }
        return .range(first.keyValue.key, before: last.keyValue.key + [0])
    }

    /// Whether so many transactions of the lowest level fit into so many levels.
    private static func fits(_ leaves: Int, levels: Int) -> Bool {
        leaves <= (1..<levels).reduce(1) { room, _ in room * (width / levels) }
    }

    /// Splits the events where a key repeats and where a level is full.
    private static func runs(_ events: [WatchEvent], width: Int) -> [[Transaction.Operation]] {
        guard events.count > 1 else { return [events.map(operation)] }
        var runs: [[Transaction.Operation]] = []
        var run: [Transaction.Operation] = []
        var keys: Set<[UInt8]> = []
        for event in events {
            let repeats = !keys.insert(event.keyValue.key).inserted
            if repeats || run.count == width {
                runs.append(run)
                run = []
            }
            if repeats { keys = [event.keyValue.key] }
            run.append(operation(event))
        }
        return runs + [run]
    }

    private static func operation(_ event: WatchEvent) -> Transaction.Operation {
        let pair = event.keyValue
        return switch event.kind {
        case .put: .put(PutRequest(pair.key, pair.value, lease: pair.lease == 0 ? .none : .id(pair.lease)))
        case .delete: .deleteRange(DeleteRangeRequest(.key(pair.key)))
        }
    }
}
