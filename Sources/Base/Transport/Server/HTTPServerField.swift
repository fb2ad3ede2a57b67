/// A header field or a query item, with its name and value.
public struct HTTPServerField: Sendable, Equatable {
    /// The original name.
    ///
    /// The case of header names is ignored in comparisons.
    public let name: String
    public let value: String

    public init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// Whether this header has the given name.
    ///
    /// The case of ASCII letters is ignored (RFC 9110, 5.1).
    func isNamed(_ other: String) -> Bool {
        name.utf8.elementsEqual(other.utf8) { lowercase($0) == lowercase($1) }
    }

    private func lowercase(_ character: UInt8) -> UInt8 {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(character) ? character | 0x20 : character
    }
}
