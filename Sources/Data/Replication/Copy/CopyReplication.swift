public import Archive
public import Etcd
import Model

/// Copies keys from one cluster to another and then follows every change, until it is cancelled.
///
/// First every key is written as it was at one revision of the source (bulk). Then the later changes of the source are
/// applied as they arrive (tail). The destination can be any cluster, and its revisions are independent of the
/// source's.
///
/// The progress is stored in one key at the destination, which is updated in the same transactions as the data
/// (`CopyCheckpoint`). After an interruption at any time, the next process continues at the same point. Some
/// interruptions need a comparison of both clusters, which writes only the differences: an incomplete bulk phase, a
/// compaction of required history at the source, or leases that expired because they were not renewed.
///
/// No other client may write the selected keys at the destination during the copy. The source is only read. The copy
/// needs permission to read all of its keys, even if only some are selected: only a watch of all keys shows that no
/// revision was missed.
public struct CopyReplication: Sendable {
    public struct Options: Sendable {
        /// What happens to keys that already exist at the destination.
        public var conflictPolicy = ConflictPolicy.refuse
        /// How the source is read, and the destination during a comparison.
        public var reading = CopyReplication.defaultReading
        /// How many transactions run at the same time in the bulk phase.
        public var transactionsInFlight = 8
        /// The maximum number of operations in a transaction, at most 126 with the defaults of etcd.
        public var operationsPerTransaction = 126
        /// The size in bytes at which a transaction is sent.
        public var bytesPerTransaction = 1 << 20
        /// The time limit of one request.
        public var timeout: Duration = .seconds(15)
        /// The longest pause between retries when a cluster does not answer.
        public var maximumPause: Duration = .seconds(5)
        /// What may be asked of the source.
        public var care: MemberCare = MemberCare()

        public init() {}
    }

    /// Reads pages of 1 MiB, four at the same time for each side.
    ///
    /// This is fast and needs little memory.
    static var defaultReading: KeyspaceReader.Options {
        var reading = KeyspaceReader.Options()
        reading.pagesInFlight = 4
        reading.pageBytes = 1 << 20
        return reading
    }

    let source: ReadOnlySource
    let destination: CopyDestination
    let selection: KeySelection
    let options: Options

    /// Creates a copy.
    ///
    /// It sends no request yet.
    ///
    /// - Parameters:
    ///   - source: the cluster to read.
    ///   - destination: the cluster to write.
    ///   - name: the name of the migration, which is part of the checkpoint's key.
    ///   - selection: the keys to copy and their names at the destination.
    ///   - options: the other settings.
    public init(
        source: EtcdEndpoints, destination: EtcdEndpoints, name: String, selection: KeySelection = .everything,
        options: Options = Options()
    ) {
        self.source = ReadOnlySource(endpoints: source, timeout: options.timeout, care: options.care)
        self.destination = CopyDestination(
            endpoints: destination, state: CopyState(name), timeout: options.timeout)
        self.selection = selection
        self.options = options
    }

    /// Copies and follows the source until the task is cancelled.
    ///
    /// If a cluster does not answer, the copy waits and reports the reason in `CopyProgress.waiting`.
    ///
    /// - Parameter report: receives every change of the progress. It must return quickly, and calls do not overlap.
    /// - Throws: `CancellationError`; `ReplicationError` with `conflict` if the destination already has keys in the
    ///   target ranges, `diverged` if another process took over or the copy was started with another source or
    ///   selection, `refused` if a cluster rejects a necessary request.
    public func run(report: @escaping @Sendable (CopyProgress) -> Void) async throws {
        let meter = CopyMeter(report)
        let backoff = Backoff(first: .milliseconds(100), cap: options.maximumPause)
        var failures = 0
        var mustCompare = false
        while true {
            let start = ContinuousClock.now
            do {
                try await work(meter, mustCompare: &mustCompare)
            } catch is CopyInterruption {
                mustCompare = true
            } catch let error as ReplicationError where error.isRetryable {
                try Task.checkCancellation()
                meter.wait(error)
                failures = ContinuousClock.now - start > .seconds(10) ? 1 : failures + 1
                try await Task.sleep(for: backoff.delay(afterFailures: failures))
            } catch {
                try Task.checkCancellation()
                throw error
            }
        }
    }

    /// Takes over the copy and continues it.
    private func work(_ meter: CopyMeter, mustCompare: inout Bool) async throws {
        let head = try await source.head()
        meter.source(head.revision)
        let carrier = LeaseCarrier(from: source, to: destination, bringsAll: selection.isEverything)
        let begun = try await begin(head, carrier, mustCompare: mustCompare)
        // The checkpoint now records whether a comparison is necessary.
        mustCompare = false
        let history = SourceHistory(source.endpoints, seen: begun.checkpoint.revision, witnesses: [])
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await carrier.keep() }
            group.addTask { try await sample(meter, of: head.clusterID, history) }
            group.addTask {
                var turn = begun
                if turn.checkpoint.phase == .copying { try await copy(&turn, carrier, meter) }
                try await follow(&turn, carrier, meter, history)
            }
            // The first error cancels the other tasks. `waitForAll()` would wait for them first.
            while try await group.next() != nil {}
        }
    }

    /// Requests the latest revision of the source every half second, to measure the lag.
    private func sample(_ meter: CopyMeter, of clusterID: ClusterID, _ history: SourceHistory) async throws {
        while true {
            try await Task.sleep(for: .milliseconds(500))
            do {
                let head = try await history.check()
                guard head.clusterID == clusterID else { throw Self.otherSource(head.clusterID, expected: clusterID) }
                meter.seen(head.revision)
            } catch let error as EtcdError {
                let error = ReplicationError(error, ReadOnlySource.subject)
                guard error.isRetryable else { throw error }
                meter.wait(error)
            }
        }
    }

    /// The error for a source that is not the cluster with which the copy started.
    static func otherSource(_ found: ClusterID, expected: ClusterID) -> ReplicationError {
        ReplicationError(
            .diverged, ReadOnlySource.subject,
            "it is cluster \(found), but the copy started from \(expected)",
            remedy: "use the endpoints of the original source, or create another migration")
    }
}
