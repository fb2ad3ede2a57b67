import Synchronization
import Threads

/// Reads segments in a given order, several ahead, because each read of a remote storage waits for the network.
///
/// Only stored bytes wait, whose size the listing shows, so the memory depends neither on the length of the log nor on the
/// rate of writes. The caller's thread unpacks them, and must be one that may block.
package final class SegmentReader {
    /// The bytes of a segment, and the key whose ending shows their form.
    typealias Fetched = (bytes: [UInt8], key: ObjectKey)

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
            let fetched: Fetched = try await withTaskCancellationHandler(
                operation: { try await task.value }, onCancel: { task.cancel() })
            let answer: Answer = try make(name, object.key, try log.plain(fetched))
            // A reader of all changes is the last one that needs them.
            if selection != nil, fetched.key == object.key { log.kept?.keep(fetched.bytes, of: object.key) }
            return answer
        } catch var error as ArchiveError {
            error.segment = name
            throw error
        }
    }

    private func fill() {
        // A search may end at any segment, so the lead grows with the number of those that were needed.
        while let name = waiting.first, running.count < min(Self.mostAhead, 1 + taken / 2) {
            if let object = index.object(of: name) {
                guard running.isEmpty || running.reduce(object.byteCount, { $0 + $1.object.byteCount }) <= Self.budget
                else { return }
                let task: Task<Fetched, any Error> = Task { [log, key = object.key] in
                    if let bytes = log.kept?.bytes(of: key) { return (bytes, key) }
                    return try await BlockingTask.run { try await SegmentReader.fetch(name, at: key, from: log) }
                }
                running.append((name, object, task))
            }
            waiting.removeFirst()
        }
    }

    /// Gets the bytes of a segment, also if it was merged or sealed since it was listed at `key`.
    static func fetch(_ name: LogSegmentName, at key: ObjectKey, from log: ChangeLog) async throws -> Fetched {
        do {
            return (try await log.storedBytes(at: key), key)
        } catch let error as ArchiveError where error.code == .notFound {
            guard let bytes = try await log.moved.bytes(of: name, formerlyAt: key, in: log) else { throw error }
            return (bytes, try log.place().appending(name.description))
        }
    }
}

/// The stored bytes of the first segments that one restore has read and verified.
package final class KeptSegments: Sendable {
    private let state: Mutex<(segments: [ObjectKey: [UInt8]], room: Int)> = Mutex(([:], 16 << 20))

    func bytes(of key: ObjectKey) -> [UInt8]? { state.withLock { $0.segments[key] } }

    func keep(_ bytes: [UInt8], of key: ObjectKey) {
        state.withLock { state in
            guard bytes.capacity <= state.room, state.segments[key] == nil else { return }
            state.segments[key] = bytes
            state.room -= bytes.capacity
        }
    }
}
