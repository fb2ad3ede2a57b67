import HTTP2

extension UnsafeRawBufferPointer {
    /// The length in the five bytes that precede a gRPC message; nil if there are fewer.
    var messageLength: Int? {
        count < 5 ? nil : Int(UInt32(bigEndian: loadUnaligned(fromByteOffset: 1, as: UInt32.self)))
    }

    /// Removes and returns up to `limit` bytes from the start.
    mutating func takeFirst(_ limit: Int) -> UnsafeRawBufferPointer {
        let count = Swift.min(limit, count)
        defer { self = UnsafeRawBufferPointer(rebasing: self[count...]) }
        return UnsafeRawBufferPointer(rebasing: self[..<count])
    }
}

extension ByteQueue {
    /// Appends the five bytes that precede a gRPC message.
    mutating func appendPrefix(length: Int) {
        let room = room(5)
        room[0] = 0
        room.storeBytes(of: UInt32(length).bigEndian, toByteOffset: 1, as: UInt32.self)
        commit(5)
    }
}
