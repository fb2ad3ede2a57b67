import Model

/// The emphasis and the width of text on a terminal.
public struct Paint: Sendable {
    public enum Style: String, Sendable {
        /// Important text.
        case bold = "1"
        /// Less important text.
        case dim = "2"
        /// Critical states.
        case red = "1;31"
        /// Good states.
        case green = "32"
        /// States that need attention.
        case yellow = "33"
        /// Unknown states.
        case magenta = "35"
    }

    public let isEnabled: Bool
    /// Marks the escape sequences of this paint.
    ///
    /// Texts from records cannot imitate them, because the digits are secret.
    private let seal: String
    /// The number of columns to which text is fitted; nil if lines have any length.
    package private(set) var columns: Int?

    /// Creates a paint.
    ///
    /// - Parameters:
    ///   - isEnabled: Whether text is emphasised.
    ///   - seal: Secret digits that mark every escape sequence until ``finished(_:)`` removes them; empty for text that
    ///     is shown without this step.
    public init(isEnabled: Bool, seal: String = "") {
        self.isEnabled = isEnabled
        self.seal = seal.isEmpty ? "" : ";\(seal)"
    }

    public func callAsFunction(_ style: Style, _ text: String) -> String {
        isEnabled && !text.isEmpty ? "\u{1B}[\(style.rawValue)\(seal)m\(text)\u{1B}[0\(seal)m" : text
    }

    /// One line for each figure that has a value, with its name in a column of `width`.
    package func figures(_ rows: [(String, String?)], width: Int) -> [String] {
        rows.compactMap { name, value in
            guard let value, !value.isEmpty else { return nil }
            return self(.dim, name.padded(to: width)) + value
        }
    }

    /// The same paint for a number of columns; below 40, a line would have too few words to read.
    package func fitted(to columns: Int?) -> Paint {
        var paint: Paint = self
        paint.columns = columns.map { max($0, 40) }
        return paint
    }

    /// Breaks text for a block that may get an indent of two columns; nil if lines have any length.
    package var blockWrap: LineWrap? { columns.map { LineWrap(width: $0 - 2) } }

    /// Breaks the lines of a page that are still too long.
    package func fitting(_ lines: [String]) -> [String] {
        guard let columns else { return lines }
        return lines.flatMap { $0.split(separator: "\n", omittingEmptySubsequences: false) }
            .flatMap { LineWrap(width: columns).fitting(String($0)) }
    }

    /// Makes a text safe for a terminal.
    ///
    /// The emphasis of this paint, line feeds and tabs stay. A replacement character is shown for every other control
    /// character of C0 and C1.
    package func finished(_ text: String) -> String {
        guard !text.isPrintableASCII(orLayout: true) else { return text }
        var text = text
        let isPlain = text.withUTF8 { bytes in
            // The byte 0xC2 can be the first byte of a C1 control character.
            bytes.allSatisfy { $0 >= 0x20 && $0 != 0x7F && $0 != 0xC2 || $0 == 0x0A || $0 == 0x09 }
        }
        guard !isPlain else { return text }
        var result = String.UnicodeScalarView()
        let scalars = Array(text.unicodeScalars)
        var rest = scalars[...]
        while let scalar = rest.popFirst() {
            if scalar == "\u{1B}", let length = emphasis(at: rest) {
                result.append(scalar)
                result.append(contentsOf: rest.prefix(length))
                result.append("m")
                rest = rest.dropFirst(length + seal.utf8.count + 1)
            } else if scalar.properties.generalCategory == .control, scalar != "\n", scalar != "\t" {
                result.append("\u{FFFD}")
            } else {
                result.append(scalar)
            }
        }
        return String(result)
    }

    /// The number of characters between an escape character and the seal, if this is an emphasis of this paint.
    private func emphasis(at rest: ArraySlice<Unicode.Scalar>) -> Int? {
        guard isEnabled, !seal.isEmpty, let end = rest.prefix(40).firstIndex(of: "m") else { return nil }
        let inside = rest[rest.startIndex..<end]
        guard inside.first == "[", inside.count > seal.utf8.count,
            inside.suffix(seal.utf8.count).elementsEqual(seal.unicodeScalars)
        else { return nil }
        return inside.count - seal.utf8.count
    }
}
