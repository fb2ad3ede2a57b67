import Synchronization
import Threads

/// Reads segments in a given order, several ahead, because each read of a remote storage waits for the network.
///
/// Only stored bytes wait, whose size the listing shows, so the memory depends neither on the length of the log nor on the
/// rate of writes. The caller's thread unpacks them, and must be one that may block.
package final class SegmentReader {
    private enum Fetched: Sendable {
        case stored([UInt8])
        /// The plain bytes of a segment that was merged or sealed since the listing.
        case moved([UInt8])
    }

    private static let mostAhead: Int = 16
    /// The stored bytes that are read at once; a larger segment is read alone.
    private static let budget: Int = 4 << 20

    private let log: ChangeLog
    private let index: SegmentIndex
    private let selection: LogSegment.Selection?
    private var waiting: ArraySlice<LogSegmentName>
    private var running: [(name: LogSegmentName, object: StoredObject, task: Task<Fetched, any Error>)] = []
    private var taken: Int = 0

    /// Prepares the reads; `selection` is that of `ChangeLog.read`.
    package init(
        _ names: some Sequence<LogSegmentName>, in index: SegmentIndex, of log: ChangeLog,
        selecting selection: LogSegment.Selection? = nil
    ) {
        (self.log, self.index, self.selection, waiting) = (log, index, selection, ArraySlice(names))
    }

    deinit {
        for read in running { read.task.cancel() }
    }

    /// The next segment, verified; nil after the last one.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    package func next() async throws -> LogSegment? {
        try await take { name, key, bytes in
            try log.verify(
                bytes, as: name, selecting: selection ?? .all, isProven: selection != nil && ChangeLog.hasChecksum(key))
        }
    }

    /// The plain bytes of the next segment, which their receiver verifies.
    func nextBytes() async throws -> (name: LogSegmentName, bytes: [UInt8])? {
        try await take { name, _, bytes in (name, bytes) }
    }

    private func take<Answer>(_ make: (LogSegmentName, ObjectKey, [UInt8]) throws -> Answer) async throws -> Answer? {
        try Task.checkCancellation()
        fill()
        guard !running.isEmpty else { return nil }
        let (name, object, task): (LogSegmentName, StoredObject, Task<Fetched, any Error>) = running.removeFirst()
        taken += 1
        do {
            switch try await withTaskCancellationHandler(
                operation: { try await task.value }, onCancel: { task.cancel() })
            {
            case .moved(let plain): return try make(name, object.key, plain)
            case .stored(let bytes):
                return try make(
                    name, object.key,
                    try LogSegment.plain(bytes, of: object.key, keys: log.keys, limit: ChangeLog.segmentLimit))
            }
        } catch var error as ArchiveError {
            error.isOfLog = true
            throw error
        }
    }

    private func fill() {
        // A search may end at any segment, so the lead grows with the number of those that were needed.
        while let name = waiting.first, running.count < min(Self.mostAhead, 1 + taken / 2) {
            if let object = index.object(of: name) {
                guard running.isEmpty || running.reduce(object.byteCount, { $0 + $1.object.byteCount }) <= Self.budget
                else { return }
                running.append((name, object, Self.begin(name, at: object.key, from: log)))
            }
            waiting.removeFirst()
        }
    }

    private static func begin(_ name: LogSegmentName, at key: ObjectKey, from log: ChangeLog) -> Task<
        Fetched, any Error
    > {
        Task { try await SegmentReader.fetch(name, at: key, from: log) }
    }

    private static func fetch(_ name: LogSegmentName, at key: ObjectKey, from log: ChangeLog) async throws -> Fetched {
        if let bytes = log.kept?.bytes(of: name) { return .stored(bytes) }
        return try await BlockingTask.run {
            do {
                let bytes: [UInt8] = try await log.storedBytes(at: key)
                log.kept?.keep(bytes, of: name)
                return .stored(bytes)
            } catch let error as ArchiveError where error.code == .notFound {
                guard let bytes = try await log.moved.bytes(of: name, formerlyAt: key, in: log) else { throw error }
                return .moved(bytes)
            }
        }
    }
}

/// The stored bytes of the first segments that one restore has read.
final class KeptSegments: Sendable {
    private let state: Mutex<(segments: [LogSegmentName: [UInt8]], room: Int)> = Mutex(([:], 16 << 20))

    func bytes(of name: LogSegmentName) -> [UInt8]? { state.withLock { $0.segments[name] } }

    func keep(_ bytes: [UInt8], of name: LogSegmentName) {
        state.withLock { state in
            guard bytes.capacity <= state.room else { return }
            state.segments[name] = bytes
            state.room -= bytes.capacity
        }
    }
}
