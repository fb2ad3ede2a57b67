extension StringProtocol {
    /// The text with `\xNN` for each byte of a backtick, a line break or another character that is not shown.
    ///
    /// Such text cannot start a command, a line or a control sequence of a terminal.
    public var inert: String {
        guard !utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "`") }) else { return String(self) }
        return unicodeScalars.map { $0.isActive ? $0.byteEscapes : String($0) }.joined()
    }
}

extension Unicode.Scalar {
    /// Whether the character changes how the text around it is shown.
    var isActive: Bool {
        guard !isASCII else { return value < 0x20 || value == 0x7F || self == "`" }
        switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: return true
        default: return false
        }
    }

    /// `\xNN` for each byte of the character.
    var byteEscapes: String { utf8.map { "\\x" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}

extension String {
    /// Whether the text has only printable ASCII characters, apart from line feeds and tabs if `orLayout` is set.
    ///
    /// Most texts do, so their characters need no further check.
    public func isPrintableASCII(orLayout: Bool = false) -> Bool {
        var text: String = self
        return text.withUTF8 { bytes in
            bytes.allSatisfy { $0 >= 0x20 && $0 < 0x7F || orLayout && ($0 == 0x0A || $0 == 0x09) }
        }
    }
}
