import Etcd
import KeyRestore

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
    /// Whether an error ended the writing.
    private(set) var isStopped: Bool = false
    private let writes: [KeyWritePlan.Write]
    private let members: EtcdEndpoints

    init(_ writes: [KeyWritePlan.Write], to members: EtcdEndpoints) {
        (self.writes, self.members) = (writes, members)
        results = writes.map { _ in (.notWritten, 0) }
    }

    /// Writes until the end, or until an error that concerns more than one key.
    mutating func run() async {
        var pending = Array(Self.batches(of: writes.map(\.size)).reversed())
        while let batch = pending.popLast() {
            let transaction = Transaction(if: writes[batch].map(\.condition), then: writes[batch].map(\.operation))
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
                    (failure, isStopped) = (error, true)
                    return
                }
                if batch.count == 1 {
                    failure = error
                    continue
                }
            }
            let middle = batch.lowerBound + batch.count / 2
            pending += [middle..<batch.upperBound, batch.lowerBound..<middle]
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
