import FoundationEssentials

/// Base64 encoding and decoding (RFC 4648, with padding).
public enum Base64 {
    /// Encodes bytes as text.
    public static func encode(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

    /// Decodes text, which may contain line breaks; nil if it is not base64.
    public static func decode(_ text: String) -> [UInt8]? {
        var digits: [UInt8] = Array(text.utf8)
        for end in [UInt8(ascii: "\n"), UInt8(ascii: "\r")] where digits.position(of: end) != nil {
            digits.removeAll { $0 == end }
        }
        // The library accepts padding in wrong places, and then invents bytes: it reads "====" as one zero byte.
        guard let data = Data(base64Encoded: Data(digits)), digits.count == (data.count + 2) / 3 * 4,
            digits.position(of: UInt8(ascii: "=")) ?? digits.count >= (data.count * 4 + 2) / 3
        else { return nil }
        return Array(data)
    }

    /// Encodes bytes in base64url (section 5), without padding.
    static func encodeURL(_ bytes: [UInt8]) -> String {
        String(decoding: encode(bytes).utf8.prefix { $0 != UInt8(ascii: "=") }.map(otherAlphabet), as: UTF8.self)
    }

    /// Decodes base64url with or without padding; nil for other text.
    static func decodeURL(_ text: String) -> [UInt8]? {
        let padding: String = String(repeating: "=", count: (4 - text.utf8.count % 4) % 4)
        return decode(String(decoding: text.utf8.map(otherAlphabet), as: UTF8.self) + padding)
    }

    /// Swaps the digits in which base64 and base64url differ.
    private static func otherAlphabet(_ digit: UInt8) -> UInt8 {
        switch digit {
        case UInt8(ascii: "+"): UInt8(ascii: "-")
        case UInt8(ascii: "-"): UInt8(ascii: "+")
        case UInt8(ascii: "/"): UInt8(ascii: "_")
        case UInt8(ascii: "_"): UInt8(ascii: "/")
        default: digit
        }
    }
}
