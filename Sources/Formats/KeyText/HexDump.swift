/// Bytes as lines of 16, with their position, in hexadecimal and as text.
package enum HexDump {
    /// The lines for some bytes, of which the first is at a position of a larger value.
    package static func lines(of bytes: [UInt8], from position: Int = 0) -> [String] {
        stride(from: 0, to: bytes.count, by: 16).map { start in
            let part = bytes[start..<min(start + 16, bytes.count)]
            let digits = (0..<16).map { index in
                let text = index < part.count ? hexadecimal(Int(bytes[start + index]), 2) : "  "
                return index == 8 ? " \(text)" : text
            }
            let text = part.map { (0x20..<0x7F).contains($0) ? String(UnicodeScalar($0)) : "." }.joined()
            return "\(hexadecimal(position + start, 8))  \(digits.joined(separator: " "))  |\(text)|"
        }
    }

    private static func hexadecimal(_ number: Int, _ width: Int) -> String {
        let digits = String(number, radix: 16)
        return String(repeating: "0", count: max(width - digits.count, 0)) + digits
    }
}
