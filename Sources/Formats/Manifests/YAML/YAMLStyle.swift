/// How a text is written, so that readers of YAML 1.1 and 1.2 both get the same text.
///
/// libyaml knows the syntax, and adds quotes where a style cannot hold a text. It knows no types.
enum YAMLStyle {
    case plain
    case quoted
    case block

    /// YAML 1.1, which most other tools use, does not read these words as text.
    private static let keywords: Set<String> = ["null", "true", "false", "yes", "no", "on", "off", "y", "n", "<<", "="]
    /// The characters of numbers, versions, times and dates.
    private static let numeric: Set<UInt8> = Set("0123456789abcdefABCDEF+-._:xXoOtTzZ iInN".utf8)
    /// Only YAML 1.1 ends a line at these characters.
    private static let oldLineEnds: Set<Unicode.Scalar> = ["\u{85}", "\u{2028}", "\u{2029}"]

    init(for text: String) {
        if Self.isLongWord(text) {
            self = .plain
        } else if text.unicodeScalars.contains(where: Self.oldLineEnds.contains) {
            self = .quoted
        } else if text.utf8.contains(UInt8(ascii: "\n")) {
            self = .block
        } else {
            self = Self.isAmbiguous(text) ? .quoted : .plain
        }
    }

    /// Whether the text has only letters, and more than a keyword; most names of fields do, and need no slow search.
    private static func isLongWord(_ text: String) -> Bool {
        let small: ClosedRange<UInt8> = UInt8(ascii: "a")...UInt8(ascii: "z")
        return text.utf8.count > 5 && text.utf8.allSatisfy { small.contains($0 | 0x20) }
    }

    /// Whether the text looks like another type or like syntax; for the latter libyaml would choose single quotes.
    private static func isAmbiguous(_ text: String) -> Bool {
        guard let first = text.utf8.first, let last = text.utf8.last else { return true }
        return keywords.contains(text.lowercased())
            || "+.0123456789".utf8.contains(first) && text.utf8.allSatisfy(numeric.contains)
            || " -?:,[]{}#&*!|>'\"%@`~".utf8.contains(first) || " :".utf8.contains(last)
            || text.contains(": ") || text.contains(" #")
    }
}
