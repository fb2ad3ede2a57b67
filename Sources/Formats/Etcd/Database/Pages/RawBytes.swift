import Glibc

/// Functions of the database reader for bytes in its buffer.
extension UnsafeRawBufferPointer {
    /// Whether these bytes come before others in the order of bbolt, which compares byte by byte.
    func precedes(_ other: UnsafeRawBufferPointer) -> Bool {
        compare(other) < 0
    }

    /// Negative if these bytes come before others, zero if they are equal, positive if they come after them.
    package func compare(_ other: UnsafeRawBufferPointer) -> Int {
        if let mine = baseAddress, let theirs = other.baseAddress {
            let order = memcmp(mine, theirs, Swift.min(count, other.count))
            if order != 0 { return Int(order) }
        }
        return count - other.count
    }

    /// The eight bytes at an offset as a big-endian number.
    ///
    /// The caller must check the size.
    func bigEndian<Number: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: Number.Type) -> Number {
        Number(bigEndian: loadUnaligned(fromByteOffset: offset, as: type))
    }

    /// The position after the slash that ends the name at a position; nil if the key ends first.
    func end(ofNameAt start: Int) -> Int? {
        var index = start
        while index < count {
            if self[index] == UInt8(ascii: "/") { return index + 1 }
            index += 1
        }
        return nil
    }

    /// Whether the bytes are equal to an ASCII text.
    func equals(_ text: StaticString) -> Bool {
        compare(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)) == 0
    }
}
