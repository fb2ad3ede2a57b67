/// The percent-encoding of URLs (RFC 3986, 2.1).
///
/// `URLComponents` would leave `+`, which the signature of S3 must encode.
package enum PercentEncoding {
    /// Encodes a path segment or a query part, in upper case; only the unreserved characters stay.
    package static func encode(_ text: String) -> String { CurlText.escaped(ArraySlice(text.utf8)) }

    /// Encodes each segment of a path, which need not be UTF-8.
    package static func encode(path: [UInt8]) -> String {
        path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map(CurlText.escaped)
            .joined(separator: "/")
    }

    /// Decodes one path segment or query part; nil for invalid escapes, zero bytes and invalid UTF-8.
    ///
    /// `+` means a space only in queries. `allowsZero` is for names that never reach C or a file system.
    package static func decode(_ text: String, plusIsSpace: Bool, allowsZero: Bool = false) -> String? {
        let spaced: [UInt8] = text.utf8.map { plusIsSpace && $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
        let bytes: [UInt8] = CurlText.unescaped(String(decoding: spaced, as: UTF8.self))
        // Each valid escape saves two bytes.
        let isValid: Bool = spaced.count - bytes.count == 2 * spaced.count { $0 == UInt8(ascii: "%") }
        return isValid && (allowsZero || !bytes.contains(0)) ? String(validating: bytes, as: UTF8.self) : nil
    }
}
