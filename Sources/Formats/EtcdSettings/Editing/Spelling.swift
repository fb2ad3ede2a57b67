/// The ways to write a value; which of them is right depends on the quotes around its place.
enum Spelling {
    /// The spellings for a unit, a file of variables or a shell, the plainest first.
    static func ofWord(_ value: String) -> [String] {
        let isPlain: Bool = value.allSatisfy { $0.isLetter || $0.isNumber || ".-_:/=,[]@+%".contains($0) }
        let forms: [String] = isPlain ? [value, "'\(value)'", "\"\(value)\""] : ["'\(value)'", value, "\"\(value)\""]
        // In a unit, "%" begins a specifier.
        return value.contains("%") ? forms.map { $0.replacing("%", with: "%%") } + forms : forms
    }

    /// The spellings of a text in YAML, beginning with the style of this quote.
    static func ofText(_ value: String, quote: String) -> [String] {
        let single: String = "'\(value.replacing("'", with: "''"))'"
        let double: String = "\"\(value.replacing("\"", with: "\\\""))\""
        guard quote != "\"" else { return [double] }
        return quote.isEmpty && WrittenScalar.meaning(ofPlain: value) == .text ? [value, single] : [single]
    }

    /// The spellings for etcd's configuration file, which rejects a boolean or a number in quotes.
    static func ofEntry(_ value: String, for name: String, quote: String) -> [String] {
        switch EtcdFlags.kind(of: name) {
        case .boolean, .number: [value]
        // The file has nanoseconds, and etcd rejects a unit there.
        case .duration: []
        case .text, nil: ofText(value, quote: quote)
        }
    }
}
