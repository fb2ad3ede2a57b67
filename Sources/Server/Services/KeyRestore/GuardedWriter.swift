import Etcd
import KeyRestore
import Model

/// Sends the writes of a plan in their order, each only if its key is still as the plan saw it.
///
/// A transaction that etcd rejects is split, so a conflict or a limit concerns only single keys.
struct GuardedWriter {
    /// Half of etcd's default for `--max-txn-ops`.
    private static let mostWrites: Int = 64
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

    /// The writes that happened, each with its revision.
    var written: [(write: KeyWritePlan.Write, revision: Int64)] {
        zip(writes, results).filter { $1.outcome == .written }.map { (write: $0, revision: $1.revision) }
    }

    /// Writes until the end, or until an error that concerns more than one key.
    mutating func run() async {
        // A volume waits for the result of its claim.
        let split: Int = writes.firstIndex { $0.claim != nil } ?? writes.count
        guard await send(Array(0..<split)) else { return }
        let done: Set<[UInt8]> = Set(written.map(\.write.entry.key.bytes))
        for index in split..<writes.count {
            if let claim = writes[index].claim, !done.contains(claim) { results[index].outcome = .conflict }
        }
        let ready: [Int] = (split..<writes.count).filter { results[$0].outcome != .conflict }
        _ = await send(ready)
    }

    /// Sends the writes at some positions; false if an error has ended the writing.
    private mutating func send(_ positions: [Int]) async -> Bool {
        let sizes: [Int] = positions.map { writes[$0].size }
        var pending: [ArraySlice<Int>] = Self.batches(of: sizes).reversed().map { positions[$0] }
        while let batch = pending.popLast() {
            let transaction = Transaction(
                if: batch.map { writes[$0].condition }, then: batch.map { writes[$0].operation })
            do throws(EtcdError) {
                let answer = try await members.perform(rounds: 4) { (client) throws(EtcdError) in
                    try await client.commit(transaction, isIdempotent: false, timeout: .seconds(15))
                }
                if answer.succeeded || batch.count == 1 {
                    for index in batch {
                        results[index] = answer.succeeded ? (.written, answer.header.revision) : (.conflict, 0)
                    }
                    continue
                }
            } catch {
                guard [.tooManyOperations, .requestTooLarge, .resourceExhausted, .leaseNotFound].contains(error.code)
                else {
                    if !error.hadNoEffect { for index in batch { results[index].outcome = .unknown } }
                    failure = error
                    return false
                }
                if batch.count == 1 {
                    failure = error
                    continue
                }
            }
            pending += [batch.dropFirst(batch.count / 2), batch.prefix(batch.count / 2)]
        }
        return true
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
