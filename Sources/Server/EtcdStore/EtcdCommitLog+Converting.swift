import Etcd
import Model
public import Store

extension EtcdCommitLog {
    /// Converts the records of an earlier release, which keep their revisions.
    ///
    /// The head gets the new format first, so that older controllers can neither write nor begin to lead. Then their
    /// leader loses its lease. Any controller continues an interrupted conversion, and several may do it together.
    public func convert() async throws(CommitLogError) {
        while true {
            let stored: [UInt8] = try await get(keys.head)?.value ?? []
            guard let head = LogHead(stored) else { throw removal }
            guard head.format < RecordFormat.current || head.format == RecordFormat.current && head.isConverting else {
                _ = try head.currentRevision()
                return
            }
            let marked: [UInt8] = LogHead(revision: head.revision, isConverting: true).value
            let answer: TransactionResponse = try await commit(
                [.put(PutRequest(keys.head, marked)), .range(RangeRequest(.key(keys.leader)))], ifHeadIs: stored)
            guard answer.succeeded, case .range(let leader)? = answer.results.last else { continue }
            if let lease = leader.keyValues.first?.lease { await LeaderElection.release(lease, in: self, rounds: 2) }
            // A leader that has not noticed the end of its lease stops within this time.
            let stopped: ContinuousClock.Instant = .now + LeaderElection.timeToLive
            try await convertRecords(whileHeadIs: marked)
            do { try await Task.sleep(until: stopped, clock: .continuous) } catch { throw .unconverted }
            try await commit([.put(PutRequest(keys.head, LogHead(revision: head.revision).value))], ifHeadIs: marked)
        }
    }

    private func convertRecords(whileHeadIs head: [UInt8]) async throws(CommitLogError) {
        var next: [UInt8]? = keys.records.start
        while let start = next {
            let page: RangeResponse = try await records(from: start, at: 0)
            for pair in page.keyValues {
                guard let record = keys.record(pair), let document = RecordFormat.converted(json: record.document ?? [])
                else { continue }
                try await commit([.put(PutRequest(pair.key, LogKeys.value(of: record, document)))], ifHeadIs: head)
            }
            next = page.hasMore ? page.keyValues.last.map { $0.key + [0] } : nil
        }
    }

    @discardableResult
    private func commit(
        _ operations: [Transaction.Operation], ifHeadIs head: [UInt8]
    ) async throws(CommitLogError) -> TransactionResponse {
        let transaction: Transaction = Transaction(
            if: [Compare(.key(keys.head), .equal, .value(head))], then: operations)
        // A repetition writes the same values.
        return try await asking { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: Self.callLimit)
        }
    }
}
