import Archive

/// Reads segments in a given order, a few ahead, because each read of a remote storage waits for the network.
///
/// Large segments are read one at a time, so that the memory does not depend on the rate of writes.
final class SegmentQueue {
    private static let mostAhead: Int = 6
    /// The estimated size of the segments that are read at once, in bytes.
    private static let budget: Int = 3 << 20

    private let log: ChangeLog
    private let selection: LogSegment.Selection
    private var waiting: ArraySlice<(name: LogSegmentName, key: ObjectKey)>
    private var running: [(revisions: Int, task: Task<LogSegment, any Error>)] = []
    /// The size of a revision in the last segment; unknown at first.
    private var bytesPerRevision: Int = SegmentQueue.budget

    init(
        _ names: some Sequence<LogSegmentName>, of log: ChangeLog, objects: [LogSegmentName: ObjectKey],
        selecting selection: LogSegment.Selection
    ) {
        (self.log, self.selection) = (log, selection)
        waiting = names.compactMap { name in objects[name].map { (name, $0) } }[...]
    }

    deinit {
        for read in running { read.task.cancel() }
    }

    /// The next segment, verified; nil after the last one.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    func next() async throws -> LogSegment? {
        try Task.checkCancellation()
        fill()
        guard !running.isEmpty else { return nil }
        let task = running.removeFirst().task
        let segment = try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
        bytesPerRevision = segment.byteCount / max(segment.entries.count, 1) + 100
        return segment
    }

    private func fill() {
        while let (name, key) = waiting.first, running.count < Self.mostAhead {
            let revisions = Int(min(name.through - name.after, 1 << 24))
            let size = running.reduce(revisions) { $0 + $1.revisions } * bytesPerRevision
            guard running.isEmpty || size <= Self.budget else { return }
            waiting.removeFirst()
            running.append(
                (revisions, Task { [log, selection] in try await log.read(name, at: key, selecting: selection) }))
        }
    }
}

extension LogSegment.Selection {
    static func key(_ wanted: [UInt8], keepsValues: Bool = true) -> Self {
        Self(keepsValues: keepsValues) { $0.count == wanted.count && $0.begins(with: wanted) }
    }

    /// The events of the keys with a prefix from a position on, without values.
    static func keys(with prefix: [UInt8], from start: [UInt8]) -> Self {
        Self(keepsValues: false) { $0.begins(with: prefix) && !$0.isBefore(start) }
    }
}
