/// The bytes of a key in etcd; documents contain them in base64url (RFC 4648, section 5) without padding.
public struct EtcdKey: FieldValue, Hashable, CustomStringConvertible {
    /// The most bytes of a key that a record names; etcd accepts keys of more than a megabyte.
    public static let longestLabel: Int = 600

    public var bytes: [UInt8]

    public init(_ bytes: [UInt8] = []) { self.bytes = bytes }

    /// Decodes the text of a document; nil if it is not base64url.
    public init?(encoded text: String) {
        guard let bytes = Base64.decodeURL(text) else { return nil }
        self.bytes = bytes
    }

    /// The text for documents and addresses.
    public var text: String { Base64.encodeURL(bytes) }

    /// The key for people: printable text as it is, otherwise `\xNN` for each byte that is not printable ASCII.
    public var description: String {
        if bytes.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return String(decoding: bytes, as: UTF8.self) }
        if let text = String(validating: bytes, as: UTF8.self), text.unicodeScalars.allSatisfy(Self.isPrintable) {
            return text
        }
        return bytes.map { byte in
            guard !(0x20..<0x7F).contains(byte) || byte == UInt8(ascii: "\\") else {
                return String(UnicodeScalar(byte))
            }
            return "\\x" + (byte < 16 ? "0" : "") + String(byte, radix: 16)
        }.joined()
    }

    /// The ``description`` for a record or a message; the end of a very long key is missing.
    public var label: String {
        guard bytes.count > Self.longestLabel else { return description }
        return EtcdKey(Array(bytes.prefix(Self.longestLabel))).description + "… (\(bytes.count) bytes)"
    }

    private static func isPrintable(_ scalar: UnicodeScalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator: false
        default: true
        }
    }

    /// Text in base64url.
    public static var schema: Schema { String.schema }

    /// Decodes text in base64url.
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> EtcdKey? {
        guard let text = String.decode(value, &decoding) else { return nil }
        guard let key = EtcdKey(encoded: text) else {
            decoding.problem(.invalid, "\"\(text)\" is not base64url")
            return nil
        }
        return key
    }

    /// The text in base64url.
    public var encoded: Value { .string(text) }
}
