import Etcd
import Glibc

/// A buffer with the current part of a segment, in which frames are found.
struct SpoolWindow: ~Copyable {
    private static let byteCount = 256 << 10

    private let descriptor: Int32
    private let path: String
    private var buffer: UnsafeMutableRawBufferPointer
    /// The position of the buffer in the file.
    private var start = 0
    private var count = 0

    /// Creates a window for an open file.
    ///
    /// The caller closes the file.
    init(_ descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
        buffer = .allocate(byteCount: Self.byteCount, alignment: 8)
    }

    deinit { buffer.deallocate() }

    /// The frame at `offset`; nil if there is no complete frame before `limit`.
    mutating func frame(at offset: Int, limit: Int) throws(ReplicationError) -> SpoolFrame.Header? {
        var needed = SpoolFrame.headerByteCount
        while offset + needed <= limit {
            if offset < start || offset + needed > start + count { try load(offset, needed, limit) }
            do throws(SpoolFrame.Failure) {
                return try SpoolFrame.header(of: bytes(from: offset))
            } catch {
                guard case .short(let more) = error, more > needed else { return nil }
                needed = more
            }
        }
        return nil
    }

    /// The changes of a frame that `frame` found at `offset`.
    func changes(_ header: SpoolFrame.Header, at offset: Int) throws(ReplicationError) -> RevisionChanges {
        do {
            return try SpoolFrame.changes(header, in: bytes(from: offset))
        } catch {
            throw SpoolSegment.damaged(path, "revision \(header.revision) cannot be read (\(error))")
        }
    }

    private func bytes(from offset: Int) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: buffer[(offset - start)..<count])
    }

    private mutating func load(_ offset: Int, _ needed: Int, _ limit: Int) throws(ReplicationError) {
        if needed > buffer.count {
            buffer.deallocate()
            buffer = .allocate(byteCount: needed, alignment: 8)
        } else if needed <= Self.byteCount, buffer.count > Self.byteCount {
            // Releases the memory of a very large revision.
            buffer.deallocate()
            buffer = .allocate(byteCount: Self.byteCount, alignment: 8)
        }
        let part = UnsafeMutableRawBufferPointer(rebasing: buffer[..<min(buffer.count, limit - offset)])
        (start, count) = (offset, 0)
        count = try SpoolFile.read(descriptor, into: part, at: offset, path: path)
        guard count >= needed else { throw SpoolSegment.damaged(path, "it became shorter") }
    }
}
