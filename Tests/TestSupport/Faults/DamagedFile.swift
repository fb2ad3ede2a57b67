import Glibc
import System

/// Changes one bit of every occurrence of a text in a file, as a failing disk would, and returns how many there were.
///
/// A running etcd sees the change at once, because it maps its database into memory.
public func damage(_ path: String, at text: String) throws -> Int {
    try replace(Array(text.utf8), in: path) { [$0[$0.startIndex] ^ 1] }
}

/// Overwrites each occurrence of some bytes with what `change` makes of the file from there on.
private func replace(_ needle: [UInt8], in path: String, _ change: (ArraySlice<UInt8>) -> [UInt8]) throws -> Int {
    let descriptor = try File.open(path, O_WRONLY)
    defer { close(descriptor) }
    let bytes = try readFile(path)
    guard let first = needle.first else { return 0 }
    var found = 0
    for index in places(of: first, in: bytes) where bytes[index...].starts(with: needle) {
        try File.write(change(bytes[index...]), to: descriptor, path, at: index)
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

/// Raises the applied index in the database of a stopped member, so that it skips the next raft entries.
///
/// etcd 3.5.0 to 3.5.2 did that after a crash.
public func skipEntries(_ count: UInt64, in path: String) throws {
    let name = Array("consistent_index".utf8)
    let found = try replace(name, in: path) { bytes in
        let index = bytes.dropFirst(name.count).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        return name + withUnsafeBytes(of: (index &+ count).bigEndian, Array.init)
    }
    guard found > 0 else { throw TestSupportError("\(path) has no applied index.") }
}
