import Etcd
import KeyRestore
import Model

/// Sends the writes of a plan in their order, each only if its key is still as the plan saw it.
///
/// A transaction that etcd rejects is split, so a conflict or a limit concerns only single keys. Transactions of one
/// stage run at the same time, so that they share the members' waits for their disks.
struct GuardedWriter {
    /// What became of some writes.
    private struct Answer: Sendable {
        var results: [(places: ArraySlice<Int>, outcome: KeyRestoreEntry.Outcome, revision: Int64)] = []
        var failure: EtcdError?
        /// Whether the failure concerns more than one key.
        var isFinal: Bool = false
    }

    /// etcd's default for `--max-txn-ops`.
    private static let mostWrites: Int = 128
    private static let mostTransactions: Int = 4
    private static let timeout: Duration = .seconds(15)
    /// A third of etcd's default for `--max-request-bytes`.
    static let mostBytes: Int = 512 << 10

    /// The outcome of each write, with its revision.
    private(set) var results: [(outcome: KeyRestoreEntry.Outcome, revision: Int64)]
    /// The last error; nil if there was none.
    private(set) var failure: EtcdError?
    private let writes: [KeyWritePlan.Write]
    private let members: EtcdEndpoints

    init(_ writes: [KeyWritePlan.Write], to members: EtcdEndpoints) {
        (self.writes, self.members) = (writes, members)
        results = writes.map { _ in (.notWritten, 0) }
    }

    /// The wanted ones of the writes that happened, each with its revision.
    func written(where isWanted: (KeyWritePlan.Write) -> Bool) -> [(write: KeyWritePlan.Write, revision: Int64)] {
        zip(writes, results).filter { $1.outcome == .written && isWanted($0) }.map {
            (write: $0, revision: $1.revision)
        }
    }

    /// Writes until the end, or until an error that concerns more than one key.
    mutating func run() async {
        // A volume waits for the result of its claim.
        let split: Int = writes.firstIndex { $0.claim != nil } ?? writes.count
        guard await send(Array(0..<split)), split < writes.count else { return }
        let done: Set<[UInt8]> = Set(written { _ in true }.map(\.write.entry.key.bytes))
        for index in split..<writes.count {
            if let claim = writes[index].claim, !done.contains(claim) { results[index].outcome = .conflict }
        }
        let ready: [Int] = (split..<writes.count).filter { results[$0].outcome != .conflict }
        _ = await send(ready)
    }

    /// Sends the writes at some positions; false if an error has ended the writing.
    private mutating func send(_ positions: [Int]) async -> Bool {
        let (writes, members): ([KeyWritePlan.Write], EtcdEndpoints) = (writes, members)
        let sizes: [Int] = positions.map { writes[$0].size }
        var waiting: ArraySlice<ArraySlice<Int>> = Self.batches(of: sizes).map { positions[$0] }[...]
        return await withTaskGroup(of: Answer.self) { group in
            var (running, stage, isEnded): (Int, UInt8?, Bool) = (0, nil, false)
            while true {
                while !isEnded, running < Self.mostTransactions, let batch = waiting.first {
                    let own: UInt8? = Self.stage(of: batch.map { writes[$0].stage })
                    guard running == 0 || own != nil && own == stage else { break }
                    group.addTask { await Self.commit(batch, of: writes, to: members) }
                    (running, stage, waiting) = (running + 1, own, waiting.dropFirst())
                }
                guard let answer = await group.next() else { return !isEnded }
                for (places, outcome, revision) in answer.results {
                    for index in places { results[index] = (outcome, revision) }
                }
                if !isEnded { failure = answer.failure ?? failure }
                (running, isEnded) = (running - 1, isEnded || answer.isFinal)
            }
        }
    }

    /// The stage that all writes share; nil if there is none.
    private static func stage(of stages: [UInt8?]) -> UInt8? { Set(stages).count == 1 ? stages[0] : nil }

    /// Sends one transaction, or its parts in their order.
    private static func commit(
        _ whole: ArraySlice<Int>, of writes: [KeyWritePlan.Write], to members: EtcdEndpoints
    ) async -> Answer {
        var (answer, pending): (Answer, [ArraySlice<Int>]) = (Answer(), [whole])
        while let batch = pending.popLast() {
            do throws(EtcdError) {
                let revision: Int64? = try await apply(batch.map { writes[$0] }, to: members)
                if revision != nil || batch.count == 1 {
                    answer.results.append((batch, revision == nil ? .conflict : .written, revision ?? 0))
                    continue
                }
            } catch {
                guard [.tooManyOperations, .requestTooLarge, .resourceExhausted, .leaseNotFound].contains(error.code)
                else {
                    if !error.hadNoEffect { answer.results.append((batch, .unknown, 0)) }
                    (answer.failure, answer.isFinal) = (error, true)
                    break
                }
                if batch.count == 1 {
                    answer.failure = error
                    continue
                }
            }
            pending += [batch.dropFirst(batch.count / 2), batch.prefix(batch.count / 2)]
        }
        return answer
    }

    /// Applies writes as one revision, and returns it; nil if a key has changed.
    private static func apply(
        _ writes: [KeyWritePlan.Write], to members: EtcdEndpoints
    ) async throws(EtcdError) -> Int64? {
        let transaction: Transaction = Transaction(if: writes.map(\.condition), then: writes.map(\.operation))
        do {
            let response: TransactionResponse = try await members.perform(rounds: 4) { (client) throws(EtcdError) in
                try await client.commit(transaction, isIdempotent: false, timeout: timeout)
            }
            return response.succeeded ? response.header.revision : nil
        } catch {
            guard error.code == .requestTooLarge, writes.count == 1 else { throw error }
            return try await applyAlone(writes[0], to: members)
        }
    }

    /// Applies a write that fills a request, and takes it back if a client has changed the key just before it.
    private static func applyAlone(
        _ write: KeyWritePlan.Write, to members: EtcdEndpoints
    ) async throws(EtcdError) -> Int64? {
        func send(_ operation: Transaction.Operation, if condition: Compare) async throws(EtcdError) -> Int64? {
            try await members.perform(rounds: 4) { (client) throws(EtcdError) in
                try await operation.writeAlone(to: client, if: condition, isIdempotent: false, timeout: timeout)
            }
        }
        let key: [UInt8] = write.entry.key.bytes
        guard let revision = try await send(write.operation, if: write.condition) else { return nil }
        do throws(EtcdError) {
            let replaced: KeyValue? = try await members.perform(rounds: 4) { (client) throws(EtcdError) in
                try await client.get(key, revision: revision - 1, timeout: timeout)
            }
            // A deletion that finds no key makes no revision, and the key is then gone as planned.
            if replaced?.modRevision == write.present?.modRevision { return revision }
            var reversal: KeyWritePlan.Write = write
            reversal.value = replaced?.value
            reversal.lease = replaced?.lease ?? 0
            _ = try await send(reversal.operation, if: .isUnchanged(key, since: write.value == nil ? 0 : revision))
            return nil
        } catch {
            // The write has happened, so the error must not count as one without an effect.
            throw EtcdError(.unknown, error.message, endpoint: error.endpoint)
        }
    }

    /// The positions of the writes of each transaction; a large write has one of its own.
    static func batches(of sizes: [Int]) -> [Range<Int>] {
        var (batches, start, bytes) = ([Range<Int>](), 0, 0)
        for (index, size) in sizes.enumerated() {
            if index > start, index - start == mostWrites || bytes + size > mostBytes {
                batches.append(start..<index)
                (start, bytes) = (index, 0)
            }
            bytes += size
        }
        return start < sizes.count ? batches + [start..<sizes.count] : batches
    }
}
