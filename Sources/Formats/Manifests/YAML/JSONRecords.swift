/// Makes JSON readable as YAML: records may follow each other without a mark, as `jq -c` and `cat a.json b.json` write
/// them, and characters may be escaped as surrogate pairs.
///
/// YAML needs a line `---` between two documents, and one escape sequence for each character. kubectl accepts such
/// files too.
///
/// It does not use `JSONScanner`, because it rewrites the text between the brackets and inside strings.
enum JSONRecords {
    private static let blanks = Set(" \t\r\n".utf8)
    /// What JSON has outside texts.
    private static let plain = Set("{}[],:+-.0123456789abcdefghijklmnopqrstuvwxyzE \t\r\n".utf8)

    /// Returns the text with marks between its records and without surrogate pairs, and unchanged if it is not JSON.
    ///
    /// The lines keep their numbers, except for the first one of a record that begins behind the end of another.
    static func separated(_ text: [UInt8]) -> [UInt8] {
        guard text.first(where: { !blanks.contains($0) }) == UInt8(ascii: "{") else { return text }
        var result: [UInt8] = []
        result.reserveCapacity(text.count + 64)
        var (depth, records, addedLines) = (0, 0, 0)
        var (isText, isEscaped, hasPairs) = (false, false, false)
        // Where the last two escape sequences begin in the result.
        var (formerEscape, lastEscape) = (-7, -7)
        var lineStart = 0
        for byte in text {
            if isText {
                if isEscaped {
                    isEscaped = false
                } else if byte == UInt8(ascii: "\\") {
                    isEscaped = true
                    (formerEscape, lastEscape) = (lastEscape, result.count)
                } else {
                    isText = byte != UInt8(ascii: "\"")
                }
                result.append(byte)
                if lastEscape == formerEscape + 6, result.count == lastEscape + 6,
                    let escape = longEscape(of: result[formerEscape...])
                {
                    result.replaceSubrange(formerEscape..., with: escape)
                    hasPairs = true
                }
                continue
            }
            switch byte {
            case UInt8(ascii: "\""): isText = true
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                if depth == 0 {
                    records += 1
                    if records > 1 {
                        if result[lineStart...].contains(where: { !blanks.contains($0) }) {
                            result.append(UInt8(ascii: "\n"))
                            lineStart = result.count
                            addedLines += 1
                        }
                        result.insert(contentsOf: "--- ".utf8, at: lineStart)
                    }
                }
                depth += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            case UInt8(ascii: "\n") where addedLines > 0:
                addedLines -= 1
                result.append(UInt8(ascii: " "))
                continue
            default: guard plain.contains(byte) else { return text }
            }
            result.append(byte)
            if byte == UInt8(ascii: "\n") { lineStart = result.count }
        }
        return records > 1 || hasPairs ? result : text
    }

    /// Returns YAML's escape sequence for a surrogate pair such as `\ud83d\ude80`; nil for other text.
    private static func longEscape(of pair: ArraySlice<UInt8>) -> [UInt8]? {
        let bytes = Array(pair)
        guard bytes.count == 12, bytes[1] == UInt8(ascii: "u"), bytes[7] == UInt8(ascii: "u"),
            let high = UInt32(String(decoding: bytes[2..<6], as: UTF8.self), radix: 16),
            let low = UInt32(String(decoding: bytes[8...], as: UTF8.self), radix: 16),
            (0xD800..<0xDC00).contains(high), (0xDC00..<0xE000).contains(low)
        else { return nil }
        let digits = String(0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00), radix: 16)
        return Array("\\U\(String(repeating: "0", count: 8 - digits.count))\(digits)".utf8)
    }
}
