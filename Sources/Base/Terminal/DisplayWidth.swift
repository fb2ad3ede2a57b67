import Model

extension String {
    /// The number of terminal columns of the text (Unicode Standard Annex 11).
    ///
    /// East Asian characters and emoji take two columns. Combining marks and invisible characters take none.
    package var displayWidth: Int {
        isPrintableASCII() ? utf8.count : reduce(0) { $0 + $1.displayWidth }
    }

    /// The number of terminal columns of a text that may have the emphasis of a ``Paint``.
    package var visibleWidth: Int {
        guard utf8.contains(0x1B) else { return displayWidth }
        let pieces: [Substring] = split(separator: "\u{1B}", omittingEmptySubsequences: false)
        return (pieces.prefix(1) + pieces.dropFirst().map { $0.drop { $0 != "m" }.dropFirst() }).joined().displayWidth
    }

    /// The text with spaces added at its end, up to `width` columns.
    package func padded(to width: Int) -> String {
        self + String(repeating: " ", count: max(0, width - displayWidth))
    }

    /// The text with a replacement character for every control character, so that a terminal only displays it.
    package var printable: String {
        guard !isPrintableASCII() else { return self }
        var text = String.UnicodeScalarView()
        for scalar in unicodeScalars {
            text.append(scalar.properties.generalCategory == .control ? "\u{FFFD}" : scalar)
        }
        return String(text)
    }
}

extension Character {
    fileprivate var displayWidth: Int {
        guard let first = unicodeScalars.first else { return 0 }
        switch first.properties.generalCategory {
        case .nonspacingMark, .enclosingMark, .format, .control: return 0
        default: break
        }
        // A text symbol with the variation selector for emoji is displayed as an emoji.
        let isEmoji = first.properties.isEmojiPresentation || unicodeScalars.contains("\u{FE0F}")
        return isEmoji || Self.wide.contains { $0.contains(first.value) } ? 2 : 1
    }

    /// The Unicode blocks with wide and full-width characters.
    private static let wide: [ClosedRange<UInt32>] = [
        0x1100...0x115F, 0x2E80...0x303E, 0x3041...0x33FF, 0x3400...0x4DBF, 0x4E00...0x9FFF, 0xA000...0xA4CF,
        0xA960...0xA97F, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE6F, 0xFF00...0xFF60, 0xFFE0...0xFFE6,
        0x1F300...0x1F64F, 0x1F680...0x1F6FF, 0x1F900...0x1F9FF, 0x20000...0x2FFFD, 0x30000...0x3FFFD,
    ]
}
