/// Finds the members of a JSON object in its bytes without parsing their values.
///
/// Only for documents that Lodestone wrote itself and passes on unchanged.
public enum JSONOutline {
    /// Whether bytes are one object with all strings and brackets closed; the rest of the syntax is not checked.
    public static func isWhole(_ bytes: [UInt8]) -> Bool {
        guard bytes.first == UInt8(ascii: "{") else { return false }
        return bytes.withUnsafeBytes { end(of: $0, from: 0) } == bytes.count
    }

    /// The range of a member's value in an object; nil if there is no such member.
    public static func member(_ name: String, of bytes: [UInt8]) -> Range<Int>? {
        bytes.withUnsafeBytes { all in
            var position = 1
            while position < all.count, all[position] == UInt8(ascii: "\"") {
                guard let nameEnd = end(of: all, from: position), nameEnd < all.count,
                    all[nameEnd] == UInt8(ascii: ":"), let valueEnd = end(of: all, from: nameEnd + 1)
                else { return nil }
                if all[position + 1..<nameEnd - 1].elementsEqual(name.utf8) { return nameEnd + 1..<valueEnd }
                position = valueEnd + 1
            }
            return nil
        }
    }

    /// The position after the value that starts at a position; nil if the value does not end.
    private static func end(of bytes: UnsafeRawBufferPointer, from start: Int) -> Int? {
        guard start < bytes.count, "\"{[".utf8.contains(bytes[start]) else {
            return bytes[start...].firstIndex { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: "}") }
        }
        var scanner: JSONScanner = JSONScanner()
        let length: Int? = scanner.end(in: UnsafeRawBufferPointer(rebasing: bytes[start...]))
        return scanner.hasZero ? nil : length.map { start + $0 }
    }
}
