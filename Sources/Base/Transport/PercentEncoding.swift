/// The percent-encoding of URLs (RFC 3986, 2.1).
package enum PercentEncoding {
    /// Encodes a path segment or a query part, in upper case; only the unreserved characters stay.
    package static func encode(_ text: String) -> String { encode(Array(text.utf8), keepingSlashes: false) }

    /// Encodes each segment of a path, which need not be UTF-8.
    package static func encode(path: [UInt8]) -> String { encode(path, keepingSlashes: true) }

    private static func encode(_ bytes: [UInt8], keepingSlashes: Bool) -> String {
        let digits = Array("0123456789ABCDEF".utf8)
        var encoded: [UInt8] = []
        encoded.reserveCapacity(bytes.count)
        for byte in bytes {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
                UInt8(ascii: "~"):
                encoded.append(byte)
            case UInt8(ascii: "/") where keepingSlashes: encoded.append(byte)
            default: encoded += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    /// Decodes one path segment or query part; nil for invalid escapes, zero bytes and invalid UTF-8.
    ///
    /// `+` means a space only in queries. `allowsZero` is for names that never reach C or a file system.
    package static func decode(_ text: String, plusIsSpace: Bool, allowsZero: Bool = false) -> String? {
        guard text.utf8.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") || $0 == 0 }) else {
            return text
        }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.utf8.count)
        var rest = text.utf8[...]
        while let character = rest.popFirst() {
            switch character {
            case UInt8(ascii: "%"):
                guard let high = rest.popFirst().flatMap(digit), let low = rest.popFirst().flatMap(digit) else {
                    return nil
                }
                bytes.append(high << 4 | low)
            case UInt8(ascii: "+") where plusIsSpace:
                bytes.append(UInt8(ascii: " "))
            default:
                bytes.append(character)
            }
        }
        return !allowsZero && bytes.contains(0) ? nil : String(validating: bytes, as: UTF8.self)
    }

    /// The value of a hexadecimal digit; nil for other characters.
    static func digit(_ character: UInt8) -> UInt8? {
        Character(UnicodeScalar(character)).hexDigitValue.map { UInt8($0) }
    }
}
