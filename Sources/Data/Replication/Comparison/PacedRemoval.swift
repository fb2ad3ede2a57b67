public import Archive
public import Etcd
import Model
import Threads

/// Deletes keys from a source after a comparison proved that the destination has them, in small batches with pauses.
///
/// Only keys that did not change since the comparison are deleted: a changed key has a newer revision, and each
/// deletion checks the revision. No progress is stored, because the remaining keys show it. An interrupted removal is
/// started again with the same proof.
public struct PacedRemoval: Sendable {
    /// The speed of a removal.
    public struct Options: Sendable {
        /// How many keys one transaction deletes, at most 64 with the defaults of etcd.
        public var keysPerBatch = 50
        /// The pause after each transaction.
        public var pause: Duration = .milliseconds(100)
        /// The time limit of one request.
        public var timeout: Duration = .seconds(15)
        /// What may be asked of the source.
        public var care: MemberCare = MemberCare()

        /// Creates the defaults: at most 500 keys per second.
        public init() {}
    }

    public struct Progress: Sendable, Hashable {
        /// How many keys were deleted.
        public var removed = 0
        /// How many keys are kept because they were changed or created after the comparison.
        public var changed = 0
        /// How many selected keys existed at the start of this run.
        public var total = 0
    }

    private let source: ReadOnlySource
    private let proof: ComparisonProof
    private let options: Options

    public init(from source: EtcdEndpoints, proof: ComparisonProof, options: Options = Options()) {
        self.source = ReadOnlySource(endpoints: source, timeout: options.timeout, care: options.care)
        self.proof = proof
        self.options = options
    }

    /// Deletes all keys that the proof covers.
    ///
    /// - Parameter report: receives the progress after every batch.
    /// - Returns: the progress of this run.
    /// - Throws: `ReplicationError` with `diverged` if this is not the compared cluster.
    public func run(report: @escaping @Sendable (Progress) -> Void = { _ in }) async throws -> Progress {
        var progress = Progress()
        var isFirst = true
        while true {
            let head = try await source.head()
            guard head.clusterID == proof.sourceID else {
                throw CopyReplication.otherSource(head.clusterID, expected: proof.sourceID)
            }
            guard head.revision >= proof.sourceRevision else {
                throw ReplicationError(
                    .diverged, ReadOnlySource.subject,
                    "its revision went back to \(head.revision) after revision \(proof.sourceRevision) was compared",
                    remedy: "compare the source and the destination again")
            }
            do {
                progress.changed = 0
                try await pass(at: head.revision, isFirst, &progress, report)
                return progress
            } catch let error as ReplicationError where error.code == .compacted {
                isFirst = false  // The remaining keys are read again at a newer revision.
            }
        }
    }

    private func pass(
        at revision: Int64, _ isFirst: Bool, _ progress: inout Progress, _ report: (Progress) -> Void
    ) async throws {
        let map: KeyspaceMap = try await KeyspaceMap(of: source, proof.selection)
        for part in proof.selection.parts {
            try await KeyspacePages.withPages(
                of: source.endpoints, ReadOnlySource.subject, part.source, at: revision,
                map.source(CopyReplication.defaultReading)
            ) { pages in
                var isFirstPage = true
                while let page = try await pages.next() {
                    if isFirst, isFirstPage { progress.total += Int(map.count(part, firstPage: page.count)) }
                    isFirstPage = false
                    var keys: [(key: [UInt8], revision: Int64)] = []
                    page.forEachKeyValue { pair in
                        if pair.modRevision <= proof.sourceRevision {
                            keys.append(([UInt8](pair.key), pair.modRevision))
                        } else {
                            progress.changed += 1
                        }
                    }
                    var rest = keys[...]
                    while !rest.isEmpty {
                        let batch = rest.fittingOneRequest(atMost: min(max(options.keysPerBatch, 1), 64)) {
                            2 * $0.key.count
                        }
                        rest = rest.dropFirst(batch.count)
                        let removed = try await remove(batch)
                        progress.removed += removed
                        progress.changed += batch.count - removed
                        report(progress)
                        try await Task.sleep(for: options.pause)
                    }
                }
            }
        }
    }

    /// Deletes each key if it is unchanged since the given revision.
    static func transaction(removing keys: ArraySlice<(key: [UInt8], revision: Int64)>) -> Transaction {
        Transaction(
            then: keys.map { key, revision in
                .transaction(
                    Transaction(
                        if: [.isUnchanged(key, since: revision)], then: [.deleteRange(DeleteRangeRequest(.key(key)))]))
            })
    }

    private func remove(_ keys: ArraySlice<(key: [UInt8], revision: Int64)>) async throws(ReplicationError) -> Int {
        let transaction = Self.transaction(removing: keys)
        let response = try await source.perform { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: source.timeout)
        }
        return response.results.reduce(0) { count, result in
            if case .transaction(let inner) = result, inner.succeeded { count + 1 } else { count }
        }
    }
}
