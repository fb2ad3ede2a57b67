import Archive

/// Rows in the order of their keys, one for each key; those that exceed its memory are in a scratch file.
struct PastTable: Sendable {
    /// Some whole rows.
    private enum Block: Sendable {
        case held([UInt8])
        case stored(ScratchFile, Range<Int>)

        func bytes() throws(ArchiveError) -> [UInt8] {
            switch self {
            case .held(let bytes): bytes
            case .stored(let file, let range): try file.read(range)
            }
        }
    }

    /// Makes a table from rows that arrive in order.
    struct Writer {
        /// The free space of the disk is checked for this many bytes at a time.
        private static let portion: Int = 16 << 20

        private let memory: Int
        private let scratch: PastReader.Scratch
        private let blockSize: Int
        private var table: PastTable = PastTable()
        private var block: [UInt8] = []
        private var file: ScratchFile?
        private var room: Int = 0

        /// Creates a writer whose table keeps at most `memory` bytes in memory.
        init(memory: Int, blockSize: Int, scratch: PastReader.Scratch) {
            (self.memory, self.blockSize, self.scratch) = (memory, blockSize, scratch)
        }

        mutating func add(_ row: PastRow) throws {
            if block.count + row.byteCount > blockSize { try endBlock() }
            if block.isEmpty { block.reserveCapacity(max(blockSize, row.byteCount)) }
            row.append(to: &block)
            table.count += 1
            table.contentBytes += row.key.count + row.value.count
        }

        mutating func finish() throws -> PastTable {
            try endBlock()
            return table
        }

        private mutating func endBlock() throws {
            guard !block.isEmpty else { return }
            table.byteCount += block.count
            if table.heldBytes + block.capacity <= memory {
                table.heldBytes += block.capacity
                table.blocks.append(.held(block))
                block = []
                return
            }
            if room < block.count {
                room = max(Self.portion, block.count)
                try scratch.requireRoom(room)
            }
            let file: ScratchFile = try self.file ?? ScratchFile(in: scratch.directory)
            let start: Int = file.byteCount
            try block.withUnsafeBytes { try file.append($0) }
            table.blocks.append(.stored(file, start..<start + block.count))
            (self.file, room) = (file, room - block.count)
            block.removeAll(keepingCapacity: true)
        }
    }

    /// Reads the rows of a table in order.
    struct Cursor {
        private var rest: ArraySlice<Block>
        private var block: [UInt8] = []
        private var offset: Int = 0

        /// Starts at the first row whose key is not before `start`.
        init(_ table: PastTable, from start: [UInt8] = []) throws(ArchiveError) {
            var (low, high): (Int, Int) = (0, start.isEmpty ? 0 : table.blocks.count)
            while high - low > 1 {
                let middle: Int = (low + high) / 2
                let bytes: [UInt8] = try table.blocks[middle].bytes()
                let isEarlier: Bool = bytes.withUnsafeBytes { PastRow(in: $0, at: 0).key.isBefore(start) }
                if isEarlier { low = middle } else { high = middle }
            }
            rest = table.blocks[low...]
            block = try rest.popFirst()?.bytes() ?? []
            try skip { $0.isBefore(start) }
        }

        var isAtEnd: Bool { offset == block.count }

        /// Calls `body` with the present row; nil at the end.
        func withRow<Answer>(_ body: (PastRow) throws -> Answer) rethrows -> Answer? {
            isAtEnd ? nil : try block.withUnsafeBytes { try body(PastRow(in: $0, at: offset)) }
        }

        mutating func advance() throws(ArchiveError) {
            offset += withRow { $0.byteCount } ?? 0
            if isAtEnd { (block, offset) = (try rest.popFirst()?.bytes() ?? [], 0) }
        }

        /// Advances while the keys fit a condition, and returns their number.
        @discardableResult
        mutating func skip(while fits: (UnsafeRawBufferPointer) -> Bool) throws(ArchiveError) -> Int {
            var count: Int = 0
            while withRow({ fits($0.key) }) ?? false {
                try advance()
                count += 1
            }
            return count
        }
    }

    /// The number of rows.
    private(set) var count: Int = 0
    /// The size of all rows in bytes.
    private(set) var byteCount: Int = 0
    /// The size of the keys and values in bytes.
    private(set) var contentBytes: Int = 0
    /// The memory of the table in bytes.
    private(set) var heldBytes: Int = 0
    private var blocks: [Block] = []
}
