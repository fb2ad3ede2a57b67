/// Finds the end of one JSON object, list or string, whose bytes may arrive in pieces.
///
/// It checks no syntax and allocates nothing, unlike the parser.
package struct JSONScanner {
    /// The number of commas and opening brackets so far, which bounds the number of values.
    package private(set) var valueCount: Int = 0
    /// Whether a zero byte was outside of strings, as in a damaged file.
    private(set) var hasZero: Bool = false
    private var depth: Int = 0
    private var isInString: Bool = false
    /// Whether the last piece ended with the backslash of an escape sequence.
    private var isEscaped: Bool = false

    package init() {}

    /// Reads the next piece, and returns the position in it after the value; nil if the value continues.
    package mutating func end(in bytes: UnsafeRawBufferPointer) -> Int? {
        var position: Int = isEscaped ? 1 : 0
        defer { isEscaped = position > bytes.count }
        while position < bytes.count {
            let byte: UInt8 = bytes[position]
            position += 1
            if isInString {
                if byte == UInt8(ascii: "\\") { position += 1 }
                guard byte == UInt8(ascii: "\"") else { continue }
            }
            switch byte {
            case UInt8(ascii: "\""): isInString.toggle()
            case UInt8(ascii: ","): valueCount += 1
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                depth += 1
                valueCount += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            case 0: hasZero = true
            default: break
            }
            if depth == 0, !isInString { return position }
        }
        return nil
    }
}
