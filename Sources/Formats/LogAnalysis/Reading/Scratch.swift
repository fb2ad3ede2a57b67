/// Memory for a changed copy of a part of a line; each use overwrites the result of the use before.
final class Scratch {
    /// No copy is longer than its original, and no original is longer than a line.
    private let memory: UnsafeMutablePointer<UInt8> = .allocate(capacity: LineSplitter.longest)

    deinit { memory.deallocate() }

    /// The text without the escapes of JSON, of Go's `%q` and of protobuf's text format.
    func unescaped(_ text: Bytes) -> Bytes {
        var (rest, next) = (text, memory)
        while let escape = rest.find(.backslash) {
            next.update(from: rest.start, count: escape - rest.start)
            next += escape - rest.start
            rest.start = escape + 1
            guard !rest.isEmpty else { break }
            Self.unescape(&rest, to: &next)
        }
        guard rest.start != text.start else { return text }
        next.update(from: rest.start, count: rest.count)
        return Bytes(memory, next + rest.count)
    }

    /// The text without the control sequences of terminals, such as colours.
    func withoutColours(_ text: Bytes) -> Bytes {
        var (rest, next) = (text, memory)
        while let escape = rest.find(0x1B) {
            next.update(from: rest.start, count: escape - rest.start)
            next += escape - rest.start
            rest.start = escape + 1
            guard rest[0].isAscii("[") else { continue }
            rest = rest.dropFirst()
            rest.take { $0 < 0x40 }
            rest = rest.dropFirst()
        }
        guard rest.start != text.start else { return text }
        next.update(from: rest.start, count: rest.count)
        return Bytes(memory, next + rest.count)
    }

    /// Writes the meaning of the escape after a backslash.
    private static func unescape(_ rest: inout Bytes, to next: inout UnsafeMutablePointer<UInt8>) {
        var byte = rest[0]
        if byte == .quote || byte == .backslash {
            rest.start += 1
        } else if byte.isAscii("u"), let code = value(of: rest.dropFirst(), digits: 4, base: 16) {
            // A half of a surrogate pair is no character.
            for unit in UTF8.encode(Unicode.Scalar(code) ?? "\u{FFFD}") ?? UTF8.encodedReplacementCharacter {
                next.pointee = unit
                next += 1
            }
            rest.start += 5
            return
        } else if let code = byte.isAscii("x")
            ? value(of: rest.dropFirst(), digits: 2, base: 16) : value(of: rest, digits: 3, base: 8)
        {
            byte = UInt8(truncatingIfNeeded: code)
            rest.start += 3
        } else {
            byte = byte.isAscii("n") ? 0x0A : byte.isAscii("t") ? 0x09 : byte.isAscii("r") ? 0x0D : byte
            rest.start += 1
        }
        next.pointee = byte
        next += 1
    }

    private static func value(of text: Bytes, digits: Int, base: UInt32) -> UInt32? {
        var value: UInt32 = 0
        for offset in 0..<digits {
            guard let digit = text[offset].hexadecimal, UInt32(digit) < base else { return nil }
            value = value * base + UInt32(digit)
        }
        return value
    }
}
