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
    private let base: UnsafeMutableRawPointer

    /// Creates space for a message, which the frame reader then fills.
    init(byteCount: Int) {
        self.byteCount = byteCount
        base = .allocate(byteCount: max(byteCount, 1), alignment: 8)
    }

    /// Creates a message from bytes, for servers in tests.
    public convenience init(_ bytes: [UInt8]) {
        self.init(byteCount: bytes.count)
        bytes.withUnsafeBytes { fill(from: $0, at: 0) }
    }

    deinit { base.deallocate() }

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
