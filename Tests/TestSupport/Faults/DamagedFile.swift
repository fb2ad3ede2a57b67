import Glibc

/// Changes one bit of every occurrence of a text in a file, as a failing disk would, and returns how many there were.
///
/// A running etcd sees the change at once, because it maps its database into memory.
public func damage(_ path: String, at text: String) throws -> Int {
    let descriptor = open(path, O_RDWR | O_CLOEXEC)
    guard descriptor >= 0 else { throw TestSupportError(call: "open(\(path))", code: errno) }
    defer { close(descriptor) }
    let size = Int(lseek(descriptor, 0, SEEK_END))
    var bytes = [UInt8](repeating: 0, count: size)
    guard pread(descriptor, &bytes, size, 0) == size else { throw TestSupportError(call: "read(\(path))", code: errno) }
    let needle = Array(text.utf8)
    guard let first = needle.first else { return 0 }
    var found = 0
    for index in places(of: first, in: bytes) where bytes[index...].starts(with: needle) {
        var changed = bytes[index] ^ 1
        guard pwrite(descriptor, &changed, 1, off_t(index)) == 1 else {
            throw TestSupportError(call: "write(\(path))", code: errno)
        }
        found += 1
    }
    return found
}

/// The offsets of a byte; a loop in a debug build takes many seconds for the 64 MB of a write-ahead log.
private func places(of byte: UInt8, in bytes: [UInt8]) -> [Int] {
    bytes.withUnsafeBytes { buffer in
        guard let start = buffer.baseAddress else { return [] }
        var (offsets, next) = ([Int](), 0)
        while let place = memchr(start + next, Int32(byte), buffer.count - next) {
            offsets.append(UnsafeRawPointer(place) - start)
            next = UnsafeRawPointer(place) - start + 1
        }
        return offsets
    }
}
