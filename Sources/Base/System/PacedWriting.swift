import CPlatform
import Glibc

/// Sends a large file to the disk in small portions while it is written.
///
/// Otherwise the kernel writes it all at once, and an etcd on the same disk waits that long for its `fsync`: a second
/// behind one gigabyte, against 35 ms with portions.
package enum PacedWriting {
    package static let portion: Int = 8 << 20

    /// Writes all bytes at an offset; returns 0, or the error number.
    package static func write(_ bytes: UnsafeRawBufferPointer, to descriptor: Int32, at offset: Int) -> Int32 {
        let code: Int32 = File.write(bytes, to: descriptor, at: offset)
        return code == 0 ? pace(descriptor, after: offset..<offset + bytes.count) : code
    }

    /// Follows a write; if that has completed a portion, it waits for the portion before.
    ///
    /// - Returns: 0, or the error number, which a later `fsync` does not report again.
    package static func pace(_ descriptor: Int32, after written: Range<Int>) -> Int32 {
        guard written.lowerBound / portion != written.upperBound / portion, lodestone_begin_writing(descriptor) != 0
        else { return 0 }
        let code: Int32 = errno
        // Not every file, and not every sandbox, has this call.
        return [ESPIPE, EINVAL, ENOSYS, EPERM, EOPNOTSUPP].contains(code) ? 0 : code
    }
}
