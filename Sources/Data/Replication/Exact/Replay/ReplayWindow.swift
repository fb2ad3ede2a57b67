import Etcd

/// Tracks ready and pending transactions in the order of their revisions, as in the protocol go-back-N.
///
/// After a rejected transaction nothing new is sent until all answers have arrived. A transaction is therefore never
/// pending twice, except in a `ReplayChain`, which is pending alone.
struct ReplayWindow {
    /// The transaction of one revision.
    struct Item {
        let revision: Int64
        let seenAt: Int64
        /// The encoded transaction.
        let bytes: [UInt8]
        /// The revision that must be acknowledged before this transaction is sent.
        let barrier: Int64
        /// The changes of a revision that is sent alone, whose request is created when it is next.
        let alone: RevisionChanges?
        /// Whether the transaction can be part of a `ReplayChain`.
        let isChainable: Bool
        fileprivate var number = 0
        fileprivate var acknowledgedWhenSent: Int64 = 0
        fileprivate var outcome: TransactionPipeline.Outcome?

        init(
            revision: Int64, seenAt: Int64, bytes: [UInt8], barrier: Int64, alone: RevisionChanges? = nil,
            isChainable: Bool = false
        ) {
            self.isChainable = isChainable && alone == nil
            self.revision = revision
            self.seenAt = seenAt
            self.bytes = bytes
            self.barrier = barrier
            self.alone = alone
        }
    }

    /// A problem that an answer shows.
    enum Trouble: Equatable {
        /// A transaction got another revision than expected.
        case elsewhere(revision: Int64, landed: Int64)
        /// A transaction was rejected although all earlier ones were acknowledged before it was sent.
        case refused(revision: Int64)
        /// The result of some transactions is unknown.
        case unknown
    }

    /// The maximum number of pending transactions.
    let width: Int
    /// All revisions up to this one are applied.
    private(set) var acknowledged: Int64
    private(set) var repeats = 0
    private(set) var ready: [Item] = []
    private(set) var underWay: [Item] = []
    private var isDraining = false
    private var isDoubtful = false
    private var pace: ReplayPace
    /// The chain of the pending transactions, if they were sent as one.
    private var chain: ReplayChain?

    init(width: Int, acknowledged: Int64) {
        self.width = width
        self.acknowledged = acknowledged
        pace = ReplayPace(width: width)
    }

    /// How many more transactions should be prepared.
    var room: Int { max(width - ready.count, 0) }

    /// How many more bytes of transactions should be prepared.
    var byteRoom: Int { [ready, underWay].joined().reduce(16 << 20) { $0 - $1.bytes.count } }

    /// Whether the pending requests must arrive in the order in which they were sent.
    var needsOrder: Bool { chain == nil && underWay.count > 1 }

    /// When the oldest change that is not applied was received.
    var oldest: Int64? { underWay.first?.seenAt ?? ready.first?.seenAt }

    private(set) var lastSent: Int64 = 0

    mutating func prepare(_ item: Item) { ready.append(item) }

    /// The next revision, if it is sent alone and no transaction is pending.
    var nextAlone: RevisionChanges? { underWay.isEmpty ? ready.first?.alone : nil }

    /// Notes that `nextAlone` was applied.
    mutating func acknowledgeAlone() { acknowledged = ready.removeFirst().revision }

    /// Takes the transactions to send now, in order.
    ///
    /// `firstNumber` is the number of the first one.
    mutating func take(firstNumber: Int) -> [[UInt8]] {
        guard !isDraining, !isDoubtful, chain == nil else { return [] }
        if pace.prefersChains {
            guard underWay.isEmpty else { return [] }
            if let requests = takeChain() { return requests }
        }
        let width = min(width, pace.width)
        let free = width - underWay.count
        // If many transactions wait, small groups would cost the server more than they save.
        if ready.count > free, free < width / 4 { return [] }
        var bytes: [[UInt8]] = []
        while bytes.count < free, bytes.count < ready.count {
            var item = ready[bytes.count]
            guard item.barrier <= acknowledged, item.alone == nil else { break }
            item.number = firstNumber + bytes.count
            item.acknowledgedWhenSent = acknowledged
            bytes.append(item.bytes)
            underWay.append(item)
            lastSent = max(lastSent, item.revision)
        }
        ready.removeFirst(bytes.count)
        return bytes
    }

    /// The requests of the next chain; nil if more transactions would usually arrive in order than fit into one.
    private mutating func takeChain() -> [[UInt8]]? {
        guard let next = ReplayChain(ready, after: acknowledged) else { return nil }
        let count: Int = next.revisions.count
        guard count <= width, count >= min(ready.count, pace.usualRun) else { return nil }
        (chain, underWay) = (next, Array(ready.prefix(count)))
        ready.removeFirst(count)
        lastSent = max(lastSent, next.revisions.upperBound)
        return Array(repeating: next.request, count: count)
    }

    private mutating func noteInChain(_ outcome: TransactionPipeline.Outcome) -> Trouble? {
        if let trouble = chain?.note(outcome) { return trouble }
        guard let done = chain, done.isComplete else { return nil }
        pace.applied(done.revisions.count)
        (acknowledged, underWay, chain) = (done.revisions.upperBound, [], nil)
        return nil
    }

    /// Records an answer.
    mutating func note(_ number: Int, _ outcome: TransactionPipeline.Outcome) -> Trouble? {
        guard chain == nil else { return noteInChain(outcome) }
        guard let index = underWay.firstIndex(where: { $0.number == number }) else { return nil }
        underWay[index].outcome = outcome
        let item = underWay[index]
        switch outcome {
        case .applied(let revision):
            guard revision == item.revision else { return .elsewhere(revision: item.revision, landed: revision) }
        case .refused:
            guard item.acknowledgedWhenSent < item.revision - 1 else { return .refused(revision: item.revision) }
            isDraining = true
        case .unknown, .appliedInstead: isDoubtful = true
        }
        var count = 0
        while count < underWay.count, case .applied(let revision) = underWay[count].outcome {
            acknowledged = revision
            count += 1
        }
        underWay.removeFirst(count)
        pace.applied(count)
        guard underWay.allSatisfy({ $0.outcome != nil }) else { return nil }
        return settle()
    }

    /// Handles the end of all pending transactions: rejected ones become ready again.
    private mutating func settle() -> Trouble? {
        if isDoubtful { return .unknown }
        guard isDraining else { return nil }
        isDraining = false
        for item in underWay {
            // After a rejected transaction no later one can have been applied, if the conditions are correct.
            if case .applied(let revision) = item.outcome {
                return .elsewhere(revision: item.revision, landed: revision)
            }
        }
        repeats += underWay.count
        pace.rejected(limit: width)
        ready =
            underWay.map { item in
                var item = item
                item.outcome = nil
                return item
            } + ready
        underWay = []
        return nil
    }
}
