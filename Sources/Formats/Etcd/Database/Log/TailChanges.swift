/// The changes that etcd would make of the requests in the tail of a log, computed without an etcd.
///
/// It follows conditions, leases and alarms, but not the rights of users: a write that etcd has denied counts as made.
/// Under the alarm NOSPACE, older releases still make the puts of a nested transaction, and this type does not.
package struct TailChanges: Sendable {
    package private(set) var changes: [RevisionChange] = []

    /// The present state of the keys that the requests concern.
    private var keys: [[UInt8]: KeyValue] = [:]
    private var leases: Set<Int64> = []
    /// The member and the kind of each alarm.
    private var alarms: Set<[UInt64]> = []
    private var revision: Int64 = 0

    /// Reads the database once, unless the tail is empty; this blocks the thread.
    package init(of tail: LogTail, after file: DatabaseFile) throws(DatabaseError) {
        let requests: [LoggedRequest] = tail.requests.map(LoggedRequest.init).filter { $0 != .other }
        guard !requests.isEmpty else { return }
        revision = try BucketList(of: file).latestRevision()
        leases = Set(try file.leases().keys)
        for (message, _) in try SystemContent(of: file).entries(of: "alarm") {
            let numbers: [UInt64] = message.withUnsafeBytes { LogRecord.numbers(2, in: $0) }
            alarms.insert(numbers)
        }
        keys = try Self.keys(concernedBy: requests, in: file)
        for request in requests { apply(request) }
    }

    private static func keys(concernedBy requests: [LoggedRequest], in file: DatabaseFile) throws(DatabaseError)
        -> [[UInt8]: KeyValue]
    {
        var ranges: Set<KeyRange> = []
        // Only the values that a request reads are kept, because one deletion can concern all keys.
        var read: Set<KeyRange> = []
        var revoked: Set<Int64> = []
        for request in requests {
            if case .revoke(let lease) = request { revoked.insert(lease) }
            guard case .transaction(let transaction) = request else { continue }
            for level in transaction.levels {
                ranges.formUnion(level.conditions.map(\.range))
                for condition in level.conditions { if case .value = condition.target { read.insert(condition.range) } }
                for case .deleteRange(let deletion) in level.success + level.failure { ranges.insert(deletion.range) }
            }
            ranges.formUnion(transaction.puts.map { .key($0.key) })
            read.formUnion(transaction.puts.filter { $0.value == .unchanged }.map { .key($0.key) })
        }
        let wide: [KeyRange] = ranges.filter { $0.end != .single }
        var keys: [[UInt8]: KeyValue] = [:]
        try file.forEachRecord { record in
            let key: [UInt8] = [UInt8](record.content.key)
            let isConcerned: Bool =
                ranges.contains(.key(key)) || revoked.contains(record.content.lease)
                || wide.contains { $0.contains(key) }
            guard isConcerned, !record.isTombstone, !key.isEmpty else { return keys[key] = nil }
            var pair: KeyValue = KeyValue(record.content)
            if !read.contains(where: { $0.contains(key) }) { pair.value = [] }
            keys[key] = pair
        }
        return keys
    }

    private mutating func apply(_ request: LoggedRequest) {
        // The kinds are those of `AlarmType`.
        let isFull: Bool = alarms.contains { $0[1] == 1 }
        let isCorrupt: Bool = alarms.contains { $0[1] == 2 }
        switch request {
        case .alarm(true, let member, let kind): alarms.insert([member, kind])
        case .alarm(false, let member, let kind): alarms.remove([member, kind])
        case .grant(let lease) where !isFull && !isCorrupt: leases.insert(lease)
        case .revoke(let lease) where !isCorrupt:
            guard leases.remove(lease) != nil else { return }
            let attached: [[UInt8]] = keys.values.filter { $0.lease == lease }.map(\.key)
            write(attached.sorted { $0.precedes($1) }.map { .deleteRange(DeleteRangeRequest(.key($0))) })
        case .transaction(let transaction) where !isCorrupt && (!isFull || transaction.puts.isEmpty):
            let operations: [Transaction.Operation] = branch(of: transaction)
            if operations.allSatisfy(isPossible) { write(operations) }
        default: break
        }
    }

    /// etcd judges the conditions of all levels before it writes.
    private func branch(of transaction: Transaction) -> [Transaction.Operation] {
        (transaction.conditions.allSatisfy(holds) ? transaction.success : transaction.failure).flatMap { operation in
            if case .transaction(let inner) = operation { branch(of: inner) } else { [operation] }
        }
    }

    private func holds(_ condition: Compare) -> Bool {
        let found: [KeyValue] = pairs(in: condition.range)
        if found.isEmpty, case .value = condition.target { return false }
        return (found.isEmpty ? [KeyValue(key: [])] : found).allSatisfy { pair in
            func order(_ own: Int64, _ other: Int64) -> Compare.Relation {
                own == other ? .equal : own < other ? .less : .greater
            }
            let relation: Compare.Relation =
                switch condition.target {
                case .version(let number): order(pair.version, number)
                case .createRevision(let number): order(pair.createRevision, number)
                case .modRevision(let number): order(pair.modRevision, number)
                case .lease(let number): order(pair.lease, number)
                case .value(let value): pair.value == value ? .equal : pair.value.precedes(value) ? .less : .greater
                }
            return condition.relation == .notEqual ? relation != .equal : relation == condition.relation
        }
    }

    private func isPossible(_ operation: Transaction.Operation) -> Bool {
        guard case .put(let put) = operation else { return true }
        if case .id(let lease) = put.lease, !leases.contains(lease) { return false }
        return keys[put.key] != nil || put.value != .unchanged && put.lease != .unchanged
    }

    private func pairs(in range: KeyRange) -> [KeyValue] {
        guard range.end != .single else { return keys[range.start].map { [$0] } ?? [] }
        return keys.values.filter { range.contains($0.key) }.sorted { $0.key.precedes($1.key) }
    }

    private mutating func write(_ operations: [Transaction.Operation]) {
        let next: Int64 = revision + 1
        var events: [WatchEvent] = []
        for operation in operations {
            if case .deleteRange(let deletion) = operation {
                for pair in pairs(in: deletion.range) {
                    keys[pair.key] = nil
                    events.append(WatchEvent(kind: .delete, keyValue: KeyValue(key: pair.key, modRevision: next)))
                }
            }
            guard case .put(let put) = operation else { continue }
            var pair: KeyValue = keys[put.key] ?? KeyValue(key: put.key, createRevision: next)
            if case .bytes(let value) = put.value { pair.value = value }
            if case .id(let lease) = put.lease { pair.lease = lease } else if put.lease == .none { pair.lease = 0 }
            pair.modRevision = next
            pair.version += 1
            keys[put.key] = pair
            events.append(WatchEvent(kind: .put, keyValue: pair))
        }
        guard !events.isEmpty else { return }
        revision = next
        changes.append(RevisionChange(revision: next, events: events))
    }
}
