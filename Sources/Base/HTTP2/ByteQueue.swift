import Glibc

/// Bytes that are added at the end and taken from the start, in one piece of memory.
///
/// A queue that was never used, or was released, has no memory.
public struct ByteQueue: ~Copyable {
    @usableFromInline var memory: UnsafeMutableRawPointer?
    @usableFromInline var capacity: Int = 0
    @usableFromInline var start: Int = 0
    @usableFromInline var end: Int = 0

    public init() {}

    deinit { free(memory) }

    /// The number of bytes.
    @inlinable public var count: Int { end &- start }

    /// Whether there are no bytes.
    @inlinable public var isEmpty: Bool { end == start }

    /// The bytes, which are valid until the next change.
    @inlinable public var bytes: UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: memory?.advanced(by: start), count: end &- start)
    }

    /// Adds bytes that are not the queue's own.
    @inlinable public mutating func append(_ bytes: UnsafeRawBufferPointer) {
        guard let source = bytes.baseAddress, let target = room(bytes.count).baseAddress else { return }
        target.copyMemory(from: source, byteCount: bytes.count)
        end &+= bytes.count
    }

    /// Returns the free memory after the bytes, which has at least the given size; `commit` adds what was written.
    @inlinable public mutating func room(_ atLeast: Int) -> UnsafeMutableRawBufferPointer {
        if capacity &- end < atLeast { makeRoom(atLeast) }
        return UnsafeMutableRawBufferPointer(start: memory?.advanced(by: end), count: capacity &- end)
    }

    /// Adds the first bytes of the memory that `room` returned.
    @inlinable public mutating func commit(_ count: Int) {
        precondition(count >= 0 && count <= capacity &- end)
        end &+= count
    }

    /// Removes bytes from the start.
    @inlinable public mutating func removeFirst(_ count: Int) {
        precondition(count >= 0 && count <= end &- start)
        start &+= count
        if start == end { removeAll() }
    }

    /// Removes all bytes, and keeps the memory.
    @inlinable public mutating func removeAll() {
        start = 0
        end = 0
    }

    /// Moves as many bytes as fit to other memory, and returns their number.
    @inlinable public mutating func move(into target: UnsafeMutableRawBufferPointer) -> Int {
        let count = min(count, target.count)
        guard let source = bytes.baseAddress, let target = target.baseAddress else { return 0 }
        target.copyMemory(from: source, byteCount: count)
        removeFirst(count)
        return count
    }

    /// Frees the memory if the queue is empty.
    public mutating func release() {
        guard isEmpty, memory != nil else { return }
        free(memory)
        (memory, capacity, start, end) = (nil, 0, 0, 0)
    }

    @usableFromInline mutating func makeRoom(_ needed: Int) {
        let count = count
        // Moving is worth it only if it frees as much as it copies; otherwise a full queue would move at every call.
        if let memory, start >= count, capacity - count >= needed {
            memory.copyMemory(from: memory + start, byteCount: count)
        } else {
            capacity = max(count + needed, count * 2, 64)
            guard let larger = malloc(capacity) else { fatalError("out of memory") }
            if let memory { larger.copyMemory(from: memory + start, byteCount: count) }
            free(memory)
            memory = larger
        }
        (start, end) = (0, count)
    }
}
