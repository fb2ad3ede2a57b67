import Etcd
import Model
public import Store

/// Records that move into this log have a head, but no identity, so that no controller can join yet.
///
/// A log that has ended has an identity with its last revision, and no head.
extension EtcdCommitLog: MovableLog {
    /// Prepares the log for records from elsewhere.
    public func receive(_ number: Int64) async throws(CommitLogError) -> Int64? {
        let mark = Array(String(number).utf8)
        let empty: [UInt8] = LogHead(revision: 0).value
        if let end = try await retirement() {
            guard end.number == number else {
                throw .unusable(
                    reason:
                        "below \(keys.prefix), it has a copy of records that were moved to the file of another "
                        + "controller. Choose another --store-prefix")
            }
            // The records are in the store that moves them here again.
            try await change(
                if: [.isAbsent(keys.head), .exists(keys.identity)],
                then: [
                    .deleteRange(DeleteRangeRequest(keys.log)), .deleteRange(DeleteRangeRequest(.key(keys.identity))),
                ])
        }
        try await change(
            if: [.isAbsent(keys.identity), .isAbsent(keys.head)],
            then: [.put(PutRequest(keys.head, empty)), .put(PutRequest(keys.moving, mark))])
        if try await identity()?.number == number { return nil }
        guard try await get(keys.moving)?.value == mark else {
            throw .unusable(
                reason:
                    "it has other records below \(keys.prefix). Choose another --store-prefix, or start a controller "
                    + "with an empty --data-dir to use them")
        }
        if let head = try await get(keys.head), head.value != empty {
            // Records that were deleted since the interruption must not stay here, so all records move again.
            try await change(
                if: [.isUnchanged(keys.head, since: head.modRevision)],
                then: [.deleteRange(DeleteRangeRequest(keys.records)), .put(PutRequest(keys.head, empty))])
        }
        return try await head()
    }

    /// Lets controllers join.
    public func complete(_ identity: LogIdentity) async throws(CommitLogError) {
        try await change(
            if: [Compare(.key(keys.moving), .equal, .value(Array(String(identity.number).utf8)))],
            then: [
                .put(PutRequest(keys.identity, Self.value(of: identity))),
                .deleteRange(DeleteRangeRequest(.key(keys.moving))),
            ])
    }

    public func retire(_ number: Int64, at revision: Int64) async throws(CommitLogError) {
        let value: Value = ["number": .integer(number), "retiredAt": .integer(revision)]
        try await change(
            if: [Compare(.key(keys.head), .equal, .value(LogHead(revision: revision).value))],
            then: [
                .put(PutRequest(keys.identity, value.jsonBytes)), .deleteRange(DeleteRangeRequest(.key(keys.head))),
            ])
        guard try await retirement() != nil else {
            throw .unusable(reason: "a controller has changed records; stop all controllers first")
        }
    }

    public func retirement() async throws(CommitLogError) -> (number: Int64, revision: Int64)? {
        guard let bytes = try await get(keys.identity)?.value, let value = try? Value(json: bytes),
            let number = value["number"]?.integer, let revision = value["retiredAt"]?.integer
        else { return nil }
        return (number, revision)
    }

    /// Applies a change whose conditions become false with it, so that it can be repeated.
    private func change(
        if conditions: [Compare], then operations: [Transaction.Operation]
    ) async throws(CommitLogError) {
        let transaction = Transaction(if: conditions, then: operations)
        _ = try await asking { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: Self.callLimit)
        }
    }
}
