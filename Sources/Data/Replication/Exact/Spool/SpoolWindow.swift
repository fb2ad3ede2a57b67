import Etcd
import System

/// A buffer with the current part of a segment, in which frames are found.
struct SpoolWindow {
    private static let byteCount = 256 << 10

    private let descriptor: Int32
    private let path: String
    private var buffer: [UInt8] = []
    /// The position of the buffer in the file.
    private var start = 0
    private var count = 0

    /// Creates a window for an open file.
    ///
    /// The caller closes the file.
    init(_ descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }

    /// The frame at `offset`; nil if there is no complete frame before `limit`.
    mutating func frame(at offset: Int, limit: Int) throws(ReplicationError) -> SpoolFrame.Header? {
        var needed = SpoolFrame.headerByteCount
        while offset + needed <= limit {
            if offset < start || offset + needed > start + count { try load(offset, needed, limit) }
            do throws(SpoolFrame.Failure) {
                return try buffer.span.withUnsafeBytes { (all) throws(SpoolFrame.Failure) in
                    try SpoolFrame.header(of: UnsafeRawBufferPointer(rebasing: all[(offset - start)..<count]))
                }
            } catch {
                guard case .short(let more) = error, more > needed else { return nil }
                needed = more
            }
        }
        return nil
    }

    /// The changes of a frame that `frame` found at `offset`.
    mutating func changes(_ header: SpoolFrame.Header, at offset: Int) throws(ReplicationError) -> RevisionChanges {
        let frame: [UInt8]
        if header.byteCount > Self.byteCount {
            // The buffer has only this frame, and leaves with it.
            frame = exchange(&buffer, with: [])
            count = 0
        } else {
            frame = Array(buffer[(offset - start)...].prefix(header.byteCount))
        }
        do {
            return try SpoolFrame.changes(header, in: frame)
        } catch {
            throw SpoolSegment.damaged(path, "revision \(header.revision) cannot be read (\(error))")
        }
    }

    private mutating func load(_ offset: Int, _ needed: Int, _ limit: Int) throws(ReplicationError) {
        let size: Int = max(needed, Self.byteCount)
        if buffer.count != size {
            // The former buffer is released first, because both can be very large.
            buffer = []
            buffer = [UInt8](repeating: 0, count: size)
        }
        (start, count) = (offset, 0)
        let read: Result<Int, ReplicationError> = buffer.withUnsafeMutableBytes { [descriptor, path] all in
            let part = UnsafeMutableRawBufferPointer(rebasing: all[..<min(size, limit - offset)])
            return Result { () throws(ReplicationError) in
                try SpoolFiles.read(descriptor, path, into: part, at: offset)
            }
        }
        count = try read.get()
        guard count >= needed else { throw SpoolSegment.damaged(path, "it became shorter") }
    }
}
