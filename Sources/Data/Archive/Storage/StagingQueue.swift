import Synchronization

/// The way to a staging file on another file system, which may be slow or hang: the writer never waits for it.
///
/// Bytes wait in memory, and in a scratch file while that is full. One task at a time may write.
final class StagingQueue: Sendable {
    private enum Item {
        case reservation(Int)
        case bytes([UInt8])
        /// A part of the scratch file.
        case spilled(Range<Int>)
    }

    private let spill: ScratchFile
    private let memoryLimit: Int
    private let inMemory: Atomic<Int> = Atomic(0)
    private let items: AsyncStream<Item>
    private let entrance: AsyncStream<Item>.Continuation

    /// Creates a queue; its memory covers the wait for one portion of `PacedWriting`.
    init(scratch: String, memoryLimit: Int = 16 << 20) throws(ArchiveError) {
        spill = try ScratchFile(in: scratch)
        self.memoryLimit = memoryLimit
        (items, entrance) = AsyncStream<Item>.makeStream()
    }

    /// The size of the scratch file.
    var spilledBytes: Int { spill.byteCount }

    /// Announces about how many bytes follow; an exact number is reserved in the staging file.
    func expect(_ byteCount: Int, isExact: Bool) {
        spill.expect(byteCount)
        if isExact { entrance.yield(.reservation(byteCount)) }
    }

    func append(_ bytes: UnsafeRawBufferPointer) throws(ArchiveError) {
        if inMemory.load(ordering: .relaxed) + bytes.count <= memoryLimit {
            inMemory.add(bytes.count, ordering: .relaxed)
            entrance.yield(.bytes(Array(bytes)))
        } else {
            let start: Int = spill.byteCount
            try spill.append(bytes)
            entrance.yield(.spilled(start..<start + bytes.count))
        }
    }

    func finish() { entrance.finish() }

    /// Writes all bytes up to `finish`; blocks its thread.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    func drain(into file: StagingFile) async throws {
        let reader: FileReader = try FileReader(path: spill.path, subject: file.path)
        for await item in items {
            try Task.checkCancellation()
            switch item {
            case .reservation(let byteCount): try file.reserve(byteCount)
            case .bytes(let bytes):
                try file.append(bytes)
                inMemory.subtract(bytes.count, ordering: .relaxed)
            case .spilled(let range):
                let bytes: [UInt8] = try reader.bytes(at: range.lowerBound, range.count)
                guard bytes.count == range.count else {
                    throw ArchiveError(.incomplete, file.path, "its scratch file has lost bytes")
                }
                try file.append(bytes)
            }
        }
        try Task.checkCancellation()
    }
}
