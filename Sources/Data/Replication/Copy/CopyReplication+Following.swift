import Archive
internal import Etcd

extension CopyReplication {
    /// Applies the changes of the source as they arrive, until an error occurs.
    func follow(_ turn: inout Turn, _ carrier: LeaseCarrier, _ meter: CopyMeter, _ history: SourceHistory) async throws
    {
        meter.follow(after: turn.checkpoint.revision)
        var options = WatchStream.Options()
        options.bufferByteCount = 8 << 20
        options.maximumPause = .seconds(2)
        do {
            let start: Int64 = turn.checkpoint.revision
            try await ChangeFeed.with(source.endpoints, after: start, care: source.care, options: options) { watch in
                var plan = TailPlan(after: turn.checkpoint.revision, limits: limits)
                var lastWritten = ContinuousClock.now
                while true {
                    // If no change arrives, an old checkpoint is updated. Otherwise it would refer to history that is
                    // compacted later.
                    let isBehind = plan.revision > turn.checkpoint.revision
                    var next = isBehind ? try await watch.next(within: .seconds(2)) : try await watch.next()
                    // Changes that arrived during the last transaction go into the next one.
                    while var batch = next.take() {
                        meter.source(max(batch.revision, batch.header.revision))
                        try take(&batch, &plan, history)
                        next = plan.isFull ? nil : watch.nextIfHere()
                    }
                    // After a restart, the watch may continue in another history.
                    try await history.confirm()
                    for step in plan.takeSteps() {
                        let isDue = ContinuousClock.now - lastWritten > .seconds(2)
                        guard !step.writes.isEmpty || isDue else {
                            // No selected key changed, so the progress is reported without a checkpoint.
                            meter.applied(step.revision, changes: 0, bytes: 0)
                            continue
                        }
                        try await apply(step, &turn, carrier, meter)
                        lastWritten = .now
                    }
                }
            }
        } catch let error as EtcdError {
            guard error.code != .compacted else { throw CopyInterruption.compacted }
            // The stream reports "cancelled" only when this task is cancelled.
            try Task.checkCancellation()
            throw ReplicationError(error, ReadOnlySource.subject)
        } catch let error as SnapshotFailure {
            // A user that only reads gets no snapshot, but can compare a small source.
            guard error.kind != .refused else { throw CopyInterruption.gap }
            throw ReplicationError(error)
        }
    }

    private func take(_ batch: inout ChangeBatch, _ plan: inout TailPlan, _ history: SourceHistory) throws {
        var isWhole = true
        var newest: WatchEvent?
        var left = batch.eventCount
        batch.drain { event in
            left -= 1
            if left == 0 { newest = WatchEvent(event) }
            if isWhole { isWhole = plan.add(revision: event.keyValue.modRevision, write(for: event)) }
        }
        guard isWhole else { throw CopyInterruption.gap }
        history.note(newest, at: batch.revision)
        plan.finish(upTo: batch.revision)
    }

    /// The change to write at the destination; nil if the key is not selected.
    private func write(for event: WatchEventView) -> TailPlan.Write? {
        guard let key = selection.target(of: event.keyValue.key) else { return nil }
        return switch event.kind {
        case .delete: TailPlan.Write(key: key, value: nil)
        case .put: TailPlan.Write(key: key, value: [UInt8](event.keyValue.value), lease: event.keyValue.lease)
        }
    }

    /// Writes one transaction with its checkpoint.
    private func apply(
        _ step: TailPlan.Step, _ turn: inout Turn, _ carrier: LeaseCarrier, _ meter: CopyMeter
    ) async throws {
        let targets = try await carrier.bring(Set(step.writes.lazy.filter { $0.value != nil }.map(\.lease)))
        var batch = CopyBatch(keepingUpTo: turn.checkpoint.policy == .keep ? turn.checkpoint.base : nil)
        for write in step.writes {
            if let value = write.value {
                batch.put(write.key, value, lease: targets[write.lease] ?? 0)
            } else {
                batch.delete(write.key)
            }
        }
        var checkpoint = turn.checkpoint
        checkpoint.revision = step.revision
        checkpoint.isPartial = step.isPartial
        for _ in 0..<5 {
            switch try await destination.commit(batch, turn.guarded, checkpoint) {
            case .applied(let revision):
                turn.checkpoint = checkpoint
                turn.guarded = CopyDestination.Guard(revision: revision)
                meter.applied(step.revision, changes: step.changes, bytes: batch.byteCount)
                return
            case .leaseMissing: try await carrier.restore(batch.leases)
            }
        }
        throw CopyInterruption.leasesLost
    }
}
