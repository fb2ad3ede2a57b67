internal import Etcd
import Threads

/// Collects writes in transactions, of which several run at the same time.
///
/// One task adds the writes in order. `send` passes on the full transactions and waits while too many are pending.
final class CopyWriter {
    /// The size in bytes above which transactions are written one by one, because each needs several times its size.
    private static let largestQueued: Int = 2 << 20

    private let limits: CopyBatch.Limits
    private let kept: Int64?
    private let batches: BoundedChannel<CopyBatch>
    private let apply: (CopyBatch) async throws -> Void
    private var batch: CopyBatch
    private var full: [CopyBatch] = []

    /// Creates a writer that passes its transactions to a channel, and oversized ones to `apply`.
    init(
        keepingUpTo kept: Int64?, _ limits: CopyBatch.Limits, _ batches: BoundedChannel<CopyBatch>,
        apply: @escaping (CopyBatch) async throws -> Void
    ) {
        self.apply = apply
        self.kept = kept
        self.limits = limits
        self.batches = batches
        batch = CopyBatch(keepingUpTo: kept)
    }

    /// Adds a key of the source under its name at the destination.
    func put(_ pair: KeyValueView, _ item: KeySelection.Item, _ lease: Int64) {
        makeRoom(for: pair.key.count + item.target.count + pair.value.count)
        batch.put(pair.key, droppingFirst: item.prefix.count, prefix: item.target, pair.value, lease: lease)
    }

    func delete(_ key: [UInt8]) {
        makeRoom(for: key.count)
        batch.delete(key)
    }

    /// Passes on all full transactions.
    func send() async throws {
        for batch in full {
            try await batch.byteCount > Self.largestQueued ? apply(batch) : batches.send(batch)
        }
        full = []
    }

    /// Passes on all remaining writes.
    func finish() async throws {
        if batch.operations > 0 { full.append(batch) }
        batch = CopyBatch(keepingUpTo: kept)
        try await send()
    }

    private func makeRoom(for byteCount: Int) {
        guard !batch.hasRoom(for: byteCount, limits) else { return }
        full.append(batch)
        batch = CopyBatch(keepingUpTo: kept)
    }
}

extension CopyReplication {
    /// The size limits of a transaction; with `keep`, a write names its key three times.
    var limits: CopyBatch.Limits {
        CopyBatch.Limits(
            operations: max(min(options.operationsPerTransaction, options.conflictPolicy == .keep ? 62 : .max), 1),
            bytes: options.bytesPerTransaction / (options.conflictPolicy == .keep ? 3 : 1))
    }

    /// Runs `body` with a writer and waits until all transactions are applied.
    ///
    /// They are applied only while this process owns the copy.
    func withWriter(
        _ turn: Turn, _ carrier: LeaseCarrier, _ meter: CopyMeter, counts: Bool = true,
        _ body: (CopyWriter) async throws -> Void
    ) async throws {
        let kept = turn.checkpoint.policy == .keep ? turn.checkpoint.base : nil
        let batches = BoundedChannel<CopyBatch>(capacity: 2)
        let write: @Sendable (CopyBatch) async throws -> Void = { batch in
            try await apply(batch, turn, carrier)
            meter.note(keys: counts ? batch.operations : 0, bytes: batch.byteCount)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer {
                batches.fail(CancellationError())
                group.cancelAll()
            }
            for _ in 0..<max(options.transactionsInFlight, 1) {
                group.addTask {
                    do {
                        while let batch = try await batches.next() { try await write(batch) }
                    } catch {
                        // The channel reports the error to the task that adds writes, which cancels the others.
                        batches.fail(error)
                        throw error
                    }
                }
            }
            try await withTaskCancellationHandler {
                let writer = CopyWriter(keepingUpTo: kept, limits, batches, apply: write)
                try await body(writer)
                try await writer.finish()
            } onCancel: {
                batches.fail(CancellationError())
            }
            batches.finish()
            // The first error cancels the other tasks. `waitForAll()` would wait for them first.
            while try await group.next() != nil {}
        }
    }

    private func apply(_ batch: CopyBatch, _ turn: Turn, _ carrier: LeaseCarrier) async throws {
        for _ in 0..<5 {
            switch try await destination.commit(batch, turn.guarded) {
            case .applied: return
            case .leaseMissing: try await carrier.restore(batch.leases)
            }
        }
        throw CopyInterruption.leasesLost
    }
}
