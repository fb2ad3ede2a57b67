import Glibc

/// A message from a server in its own memory, which is decoded without copies.
///
/// The bytes are in one allocation that ends with the object. They are available only inside a closure, because a
/// pointer could otherwise outlive the object.
///
/// `@unchecked Sendable` is correct because only the frame reader that created the object writes the bytes, before any
/// other code has the object.
public final class GRPCMessage: @unchecked Sendable {
    /// The size of the message in bytes.
    public let byteCount: Int
    /// Whether this is a part of a message, which the next element of its stream continues (`CallOptions.partSize`).
    public let isContinued: Bool
    private let base: UnsafeMutableRawPointer
    private let isMapped: Bool

    /// The size in bytes from which a copy gets its own pages.
    private static let leastMapped: Int = 256 << 10

    /// Creates space for a message, which the frame reader then fills.
    init(byteCount: Int, isContinued: Bool = false, prefersPages: Bool = false) {
        self.byteCount = byteCount
        self.isContinued = isContinued
        let flags: Int32 = MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE
        if prefersPages, let pages = mmap(nil, byteCount, PROT_READ | PROT_WRITE, flags, -1, 0), pages != MAP_FAILED {
            base = pages
            isMapped = true
        } else {
            base = .allocate(byteCount: max(byteCount, 1), alignment: 8)
            isMapped = false
        }
    }

    /// Copies a piece of a large message.
    ///
    /// Its memory returns to the system with the object. The allocator would keep that of many such pieces.
    public convenience init(copying bytes: UnsafeRawBufferPointer) {
        self.init(byteCount: bytes.count, prefersPages: bytes.count >= Self.leastMapped)
        fill(from: bytes, at: 0)
    }

    /// Creates a message from bytes, for servers in tests.
    public convenience init(_ bytes: [UInt8]) {
        self.init(byteCount: bytes.count)
        bytes.withUnsafeBytes { fill(from: $0, at: 0) }
    }

    deinit {
        if isMapped { munmap(base, byteCount) } else { base.deallocate() }
    }

    /// Copies `bytes` to an offset in the message.
    ///
    /// Only the creator of the object may call it.
    func fill(from bytes: UnsafeRawBufferPointer, at offset: Int) {
        precondition(offset + bytes.count <= byteCount, "a frame must not have more bytes than its prefix says")
        if let source = bytes.baseAddress {
            base.advanced(by: offset).copyMemory(from: source, byteCount: bytes.count)
        }
    }

    /// Calls `body` with the bytes.
    ///
    /// The pointer is invalid afterwards.
    public func withBytes<R>(_ body: (UnsafeRawBufferPointer) throws -> R) rethrows -> R {
        defer { withExtendedLifetime(self) {} }
        return try body(UnsafeRawBufferPointer(start: base, count: byteCount))
    }

    /// Calls `body` with the bytes as a span, which checks the bounds of every access.
    public func withSpan<R, Failure: Error>(_ body: (RawSpan) throws(Failure) -> R) throws(Failure) -> R {
        defer { withExtendedLifetime(self) {} }
        return try body(UnsafeRawBufferPointer(start: base, count: byteCount).bytes)
    }
}
