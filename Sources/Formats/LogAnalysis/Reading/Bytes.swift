import Model
import Glibc

/// A part of a line, which borrows the memory of a chunk or of a `Scratch`.
///
/// Reading a line allocates nothing, because all its parts are values of this type.
struct Bytes {
    var start: UnsafePointer<UInt8>
    var end: UnsafePointer<UInt8>

    init(_ start: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>) { (self.start, self.end) = (start, end) }

    init?(_ buffer: UnsafeRawBufferPointer) {
        guard let start = buffer.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return nil }
        self.init(start, start + buffer.count)
    }

    var count: Int { end - start }
    var isEmpty: Bool { start == end }
    var buffer: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: start, count: count) }
    /// The last byte; 0 if there is none.
    var last: UInt8 { isEmpty ? 0 : end[-1] }

    /// The byte at an offset; 0 behind the end.
    subscript(offset: Int) -> UInt8 { offset < count ? start[offset] : 0 }

    func prefix(_ length: Int) -> Bytes { Bytes(start, start + min(length, count)) }
    func dropFirst(_ length: Int = 1) -> Bytes { Bytes(start + min(length, count), end) }
    func dropLast(_ length: Int = 1) -> Bytes { Bytes(start, end - min(length, count)) }

    func hasPrefix(_ text: StaticString) -> Bool {
        count >= text.utf8CodeUnitCount && memcmp(start, text.utf8Start, text.utf8CodeUnitCount) == 0
    }

    func hasPrefix(_ other: Bytes) -> Bool { count >= other.count && memcmp(start, other.start, other.count) == 0 }

    func hasSuffix(_ text: StaticString) -> Bool { dropFirst(max(0, count - text.utf8CodeUnitCount)).hasPrefix(text) }

    func equals(_ text: StaticString) -> Bool { count == text.utf8CodeUnitCount && hasPrefix(text) }

    /// Removes a text from the start, if it is there.
    mutating func skip(_ text: StaticString) -> Bool {
        guard hasPrefix(text) else { return false }
        start += text.utf8CodeUnitCount
        return true
    }

    /// Removes the bytes at the start that meet a condition, and returns them.
    @discardableResult
    @inline(__always)
    mutating func take(while isTaken: (UInt8) -> Bool) -> Bytes {
        let first = start
        while start < end, isTaken(start.pointee) { start += 1 }
        return Bytes(first, start)
    }

    /// Removes the next word with the white space around it, and returns the word.
    mutating func takeWord() -> Bytes {
        take { $0.isBlank }
        let word = take { !$0.isBlank }
        take { $0.isBlank }
        return word
    }

    /// Removes a string in double quotes from the start, and returns its content with all escapes.
    ///
    /// - Returns: nil if no complete string is at the start.
    mutating func takeString() -> Bytes? {
        guard self[0] == .quote else { return nil }
        var rest = dropFirst()
        while let quote = rest.find(.quote) {
            // The opening quote ends this loop at the latest.
            var before = quote
            while before[-1] == .backslash { before -= 1 }
            if (quote - before) & 1 == 0 {
                defer { start = quote + 1 }
                return Bytes(start + 1, quote)
            }
            rest.start = quote + 1
        }
        return nil
    }

    /// Removes up to 18 digits from the start, and returns their value; nil if there is no digit.
    mutating func takeNumber() -> Int64? {
        var head = prefix(18)
        let digits = head.take { $0.isDigit }
        start = digits.end
        var number: Int64 = 0
        for offset in 0..<digits.count { number = number &* 10 &+ Int64(digits.start[offset] &- 0x30) }
        return digits.isEmpty ? nil : number
    }

    /// The number at the start; nil if there is none, or if it is negative.
    var number: Int64? {
        var rest = self
        return rest.takeNumber()
    }

    func find(_ byte: UInt8) -> UnsafePointer<UInt8>? {
        memchr(start, Int32(byte), count).map { UnsafePointer($0.assumingMemoryBound(to: UInt8.self)) }
    }

    /// The parts before and after the first occurrence of a text; nil if it does not occur.
    func split(at text: StaticString) -> (before: Bytes, after: Bytes)? {
        var rest = self
        while let found = rest.find(text.utf8Start.pointee) {
            rest.start = found
            if rest.skip(text) { return (Bytes(start, found), rest) }
            rest.start += 1
        }
        return nil
    }

    func after(_ text: StaticString) -> Bytes? { split(at: text)?.after }

    /// The bytes without white space, zero bytes and byte-order marks around them.
    var trimmed: Bytes {
        var rest = self
        repeat { rest.take { $0 <= .space } } while rest.skip("\u{FEFF}")
        while !rest.isEmpty, rest.last <= .space { rest.end -= 1 }
        return rest
    }

    /// The hash (FNV-1a) of the bytes below a limit.
    func hash(ofBytesBelow limit: UInt16 = 256) -> UInt64 {
        var hash: StableHash = StableHash()
        for offset in 0..<count where UInt16(start[offset]) < limit { hash.add(UInt64(start[offset])) }
        return hash.value
    }
}

extension UInt8 {
    static var quote: UInt8 { 0x22 }
    static var backslash: UInt8 { 0x5C }
    static var space: UInt8 { 0x20 }
    static var colon: UInt8 { 0x3A }
    static var slash: UInt8 { 0x2F }

    var isDigit: Bool { self &- 0x30 < 10 }
    var isLetter: Bool { (self | 0x20) &- 0x61 < 26 }
    var isBlank: Bool { self == .space || self == 0x09 }

    /// The value as a hexadecimal digit.
    var hexadecimal: UInt8? { isDigit ? self - 0x30 : (self | 0x20) &- 0x61 < 6 ? (self | 0x20) - 0x57 : nil }

    @inline(__always)
    func isAscii(_ character: Unicode.Scalar) -> Bool { UInt32(self) == character.value }
}
