/// Base64 encoding and decoding (RFC 4648, with padding).
public enum Base64 {
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    private static let urlAlphabet: [UInt8] = alphabet.dropLast(2) + "-_".utf8
    private static let values: [UInt8] = values(of: alphabet)
    private static let urlValues: [UInt8] = values(of: urlAlphabet)

    private static func values(of alphabet: [UInt8]) -> [UInt8] {
        var values = [UInt8](repeating: 0xFF, count: 256)
        for (value, byte) in alphabet.enumerated() {
            values[Int(byte)] = UInt8(value)
        }
        return values
    }

    /// Encodes bytes as text.
    public static func encode(_ bytes: [UInt8]) -> String { encode(bytes, alphabet, isPadded: true) }

    /// Encodes bytes in base64url (section 5), without padding.
    static func encodeURL(_ bytes: [UInt8]) -> String { encode(bytes, urlAlphabet, isPadded: false) }

    /// Decodes text, which may contain line breaks; nil if it is not base64.
    public static func decode(_ text: String) -> [UInt8]? { decode(text, values, needsPadding: true) }

    /// Decodes base64url with or without padding; nil for other text.
    static func decodeURL(_ text: String) -> [UInt8]? { decode(text, urlValues, needsPadding: false) }

    private static func encode(_ bytes: [UInt8], _ alphabet: [UInt8], isPadded: Bool) -> String {
        let (count, padding) = (bytes.count, UInt8(ascii: "="))
        return String(unsafeUninitializedCapacity: (count + 2) / 3 * 4) { text in
            var (start, length) = (0, 0)
            while start < count {
                let (hasSecond, hasThird) = (start + 1 < count, start + 2 < count)
                let group =
                    Int(bytes[start]) << 16 | (hasSecond ? Int(bytes[start + 1]) << 8 : 0)
                    | (hasThird ? Int(bytes[start + 2]) : 0)
                text[length] = alphabet[group >> 18]
                text[length + 1] = alphabet[group >> 12 & 63]
                text[length + 2] = hasSecond ? alphabet[group >> 6 & 63] : padding
                text[length + 3] = hasThird ? alphabet[group & 63] : padding
                (start, length) = (start + 3, length + 4)
            }
            return isPadded ? length : (count * 4 + 2) / 3
        }
    }

    private static func decode(_ text: String, _ values: [UInt8], needsPadding: Bool) -> [UInt8]? {
        var (text, isValid): (String, Bool) = (text, false)
        let bytes: [UInt8] = text.withUTF8 { digits in
            [UInt8](unsafeUninitializedCapacity: digits.count * 3 / 4) { bytes, count in
                var (position, group, bits, padding) = (0, 0, 0, 0)
                while position < digits.count {
                    let digit = digits[position]
                    let value = values[Int(digit)]
                    position += 1
                    if value != 0xFF, padding == 0 {
                        (group, bits) = ((group & 0xFF) << 6 | Int(value), bits + 6)
                        guard bits >= 8 else { continue }
                        bits -= 8
                        bytes[count] = UInt8(group >> bits & 0xFF)
                        count += 1
                    } else if digit == UInt8(ascii: "=") {
                        padding += 1
                    } else if digit != UInt8(ascii: "\n"), digit != UInt8(ascii: "\r") {
                        return
                    }
                }
                // Each sign of padding stands for two bits that are left over.
                isValid = bits <= 4 && (bits == 2 * padding || !needsPadding)
            }
        }
        return isValid ? bytes : nil
    }
}
