import Etcd
import Synchronization
import Threads

/// The changes that a watch has delivered and that its reader has not taken yet.
///
/// They wait in memory, and then in scratch files, so that the watch stays current. One task adds, and one takes.
final class ChangeBacklog: Sendable {
    /// Batches in a scratch file.
    private struct Stored: Sendable {
        let file: ScratchFile
        /// The positions of the blocks, each of which is read at once.
        var blocks: [Range<Int>] = []
        var byteCount: Int = 0
    }

    private enum Next {
        case stored(Stored)
        case recent([ChangeBatch])
        case end(Result<Void, any Error>)
    }

    private struct State {
        /// The older batches.
        var stored: [Stored] = []
        var recent: [ChangeBatch] = []
        var recentBytes: Int = 0
        /// Whether `recent` is being written, and must not be taken.
        var isWriting: Bool = false
        var end: Result<Void, any Error>?
    }

    /// How many bytes wait in memory.
    private static let memory: Int = 2 << 20
    /// About how many bytes a batch needs in memory beside its events.
    private static let overheadInMemory: Int = 320
    /// About how many bytes a batch has in a file beside its events.
    private static let overhead: Int = 48
    /// The size at which the next file begins; a file disappears when all of it is taken.
    private static let fileSize: Int = 64 << 20
    /// How many bytes of the disk stay free for the controller and its members.
    private static let reserve: Int = 1 << 30

    private let scratch: String
    private let limit: Int
    private let state: Mutex<State> = Mutex(State())
    private let changed: Wakeup = Wakeup()

    /// Creates a backlog that keeps up to `limit` bytes in a directory.
    init(in scratch: String, limit: Int) {
        (self.scratch, self.limit) = (scratch, limit)
    }

    /// Adds a batch, and returns whether there is room for more.
    func add(_ batch: ChangeBatch) async -> Bool {
        defer { changed.wake() }
        let full: (batches: [ChangeBatch], stored: [Stored])? = state.withLock { state in
            state.recent.append(batch)
            state.recentBytes += batch.byteCount + Self.overheadInMemory
            state.isWriting = state.recentBytes >= Self.memory
            return state.isWriting ? (state.recent, state.stored) : nil
        }
        guard let (batches, earlier) = full else { return true }
        // Changes that do not fit are read from the member later.
        let stored: Stored? = try? await BlockingTask.run { try self.write(batches, after: earlier) }
        state.withLock { state in
            state.isWriting = false
            guard let stored else { return }
            state.stored.append(stored)
            (state.recent, state.recentBytes) = ([], 0)
        }
        return stored != nil
    }

    /// Ends the backlog after the waiting batches.
    func end(_ result: Result<Void, any Error>) {
        state.withLock { $0.end = result }
        changed.wake()
    }

    /// Waits for the oldest batches; nil after the last ones.
    ///
    /// - Throws: the error that ended the backlog; `ArchiveError` if a file cannot be read; `CancellationError`.
    func next() async throws -> [ChangeBatch]? {
        while true {
            try Task.checkCancellation()
            switch state.withLock({ Self.take(&$0) }) {
            case .stored(let stored): return try await BlockingTask.run { try Self.read(stored) }
            case .recent(let batches): return batches
            case .end(let result):
                try result.get()
                return nil
            case nil: await changed.wait()
            }
        }
    }

    private static func take(_ state: inout State) -> Next? {
        guard state.stored.isEmpty else { return .stored(state.stored.removeFirst()) }
        guard !state.isWriting else { return nil }
        guard !state.recent.isEmpty else { return state.end.map { .end($0) } }
        defer { (state.recent, state.recentBytes) = ([], 0) }
        return .recent(state.recent)
    }

    /// Writes batches to a file; nil if there is no room.
    private func write(_ batches: [ChangeBatch], after earlier: [Stored]) throws(ArchiveError) -> Stored? {
        let byteCount: Int = batches.reduce(0) { $0 + $1.byteCount + Self.overhead }
        guard earlier.reduce(byteCount, { $0 + $1.byteCount }) <= limit else { return nil }
        let file: ScratchFile
        if let last = earlier.last?.file, last.byteCount < Self.fileSize {
            file = last
        } else {
            file = try ScratchFile(in: scratch)
        }
        guard file.freeSpace - byteCount > Self.reserve else { return nil }
        var stored: Stored = Stored(file: file)
        func endBlock(_ writer: inout ProtobufWriter) throws(ArchiveError) {
            let (start, bytes): (Int, [UInt8]) = (file.byteCount, exchange(&writer, with: ProtobufWriter()).bytes)
            try bytes.span.withUnsafeBytes { (all) throws(ArchiveError) in try file.append(all) }
            stored.blocks.append(start..<file.byteCount)
            stored.byteCount += bytes.count
        }
        var writer: ProtobufWriter = ProtobufWriter()
        for batch in batches {
            try batch.encode(to: &writer) { (writer) throws(ArchiveError) in
                if writer.count >= Self.memory { try endBlock(&writer) }
            }
        }
        try endBlock(&writer)
        return stored
    }

    private static func read(_ stored: Stored) throws -> [ChangeBatch] {
        let file: FileReader = try FileReader(path: stored.file.path, subject: "the waiting changes")
        var batches: [ChangeBatch] = []
        for block in stored.blocks {
            try file.bytes(at: block.lowerBound, block.count).withUnsafeBytes {
                try ChangeBatch.decode($0, into: &batches)
            }
        }
        return batches
    }
}
