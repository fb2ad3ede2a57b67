import Transport

/// Percent encoding as the signature of S3 requires it: all bytes except the unreserved ones, in upper case.
///
/// Servers decode the request and encode it again by the same rule ("URI encode" in AWS Signature Version 4) before
/// they check the signature. A different encoding therefore makes the request fail.
enum S3Encoding {
    /// Encodes a query value, or a name whose slashes are not separators.
    static func encode(_ text: String) -> String { PercentEncoding.encode(text) }

    /// Encodes a path and keeps its slashes.
    static func encodePath(_ text: String) -> String { PercentEncoding.encode(path: Array(text.utf8)) }

    /// Decodes a name from a listing with `encoding-type=url`; nil for invalid escapes or invalid UTF-8.
    static func decode(_ text: String) -> String? {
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
            // AWS writes a space as a plus sign there, and always escapes a real plus sign.
            case UInt8(ascii: "+"): bytes.append(UInt8(ascii: " "))
            default: bytes.append(character)
            }
        }
        return String(validating: bytes, as: UTF8.self)
    }

    private static func digit(_ character: UInt8) -> UInt8? {
        Character(UnicodeScalar(character)).hexDigitValue.map { UInt8($0) }
    }
}
