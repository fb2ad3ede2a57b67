import Etcd

/// Replays a few revisions with requests that may arrive in any order.
///
/// One request contains the transactions of all these revisions: the newest one, in its else branch the one before, and
/// so on. `ReplayGuard` rejects those that are too early, so the request applies the first revision that is missing. It
/// is sent once for each revision. No request is rejected, and the member writes them to its log together.
struct ReplayChain {
    /// The most revisions in a chain; with more, etcd needs longer to decode a request than the chain saves.
    static let longest: Int = 6
    /// The largest request in bytes, because a member keeps every copy in its log and in memory.
    private static let largest: Int = 12 << 10

    let revisions: ClosedRange<Int64>
    let request: [UInt8]
    /// The revisions that were applied.
    private var applied: Set<Int64> = []
    private var answers: Int = 0

    /// Whether a transaction can be part of a chain, whose levels share etcd's limit of operations.
    static func admits(_ transaction: Transaction, limit: Int = RevisionTransaction.width) -> Bool {
        max(transaction.success.count, transaction.conditions.count) <= limit / longest
            && !transaction.success.contains { if case .transaction = $0 { true } else { false } }
    }

    /// Chains the first of the transactions that follow a revision; nil if fewer than two can be chained.
    init?(_ ready: [ReplayWindow.Item], after acknowledged: Int64) {
        var request: [UInt8] = []
        var last: Int64 = acknowledged
        for item in ready.prefix(Self.longest) {
            guard item.isChainable, item.barrier <= acknowledged, request.count + item.bytes.count <= Self.largest
            else { break }
            request = request.isEmpty ? item.bytes : TransactionPipeline.transaction(item.bytes, else: request)
            last = item.revision
        }
        guard last > acknowledged + 1 else { return nil }
        (revisions, self.request) = ((acknowledged + 1)...last, request)
    }

    /// Whether every revision was applied.
    var isComplete: Bool { applied.count == revisions.count }

    /// Records the answer to one of the requests.
    mutating func note(_ outcome: TransactionPipeline.Outcome) -> ReplayWindow.Trouble? {
        answers += 1
        let write: (revision: Int64, landed: Int64)? =
            switch outcome {
            case .applied(let landed): (revisions.upperBound, landed)
            case .appliedInstead(let depth, let landed): (revisions.upperBound - Int64(depth), landed)
            case .refused, .unknown: nil
            }
        if let write {
            guard write.revision == write.landed else {
                return .elsewhere(revision: write.revision, landed: write.landed)
            }
            applied.insert(write.revision)
        }
        return answers == revisions.count && !isComplete ? .unknown : nil
    }
}
