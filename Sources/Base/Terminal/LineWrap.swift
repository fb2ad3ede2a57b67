/// Breaks text into lines at spaces, and never inside a command.
///
/// A word or a command that is longer than the width has a line of its own, so that it can be copied.
package struct LineWrap {
    /// The number of columns.
    package let width: Int

    /// Messages have their commands in plain quotes, like names; the first word shows the difference.
    private static let programs: Set<Substring> = ["lodestone", "etcdctl", "kubectl", "systemctl", "kill"]

    package init(width: Int) { self.width = width }

    /// The lines of a text; the first one begins with `lead`, and the others with as many spaces, or with `indent`.
    package func lines(_ text: String, after lead: String = "", indent: Int? = nil) -> [String] {
        let margin: Int = indent ?? lead.visibleWidth
        var lines: [String] = []
        var line: String = lead
        var hasWord: Bool = false
        for word in Self.words(of: text) {
            if hasWord, line.visibleWidth + 1 + word.visibleWidth > width {
                lines.append(line)
                // A long word moves to the left, if it fits then.
                let room: Int = width - word.visibleWidth
                (line, hasWord) = (String(repeating: " ", count: room < 0 ? min(margin, 4) : min(margin, room)), false)
            }
            line += hasWord ? " \(word)" : word
            hasWord = true
        }
        return lines + [line]
    }

    /// Breaks a finished line if it is too long; it continues under its text, which may follow a label and a gap.
    package func fitting(_ line: String) -> [String] {
        guard line.visibleWidth > width else { return [line] }
        let gap: Range<String.Index>? = line.ranges(of: #/ {2,}/#).last { gap in
            String(line[..<gap.upperBound]).visibleWidth <= width / 3
        }
        let start: String.Index = gap?.upperBound ?? line.startIndex
        let (lead, text): (String, String) = (String(line[..<start]), String(line[start...]))
        // A line without a label may be one of a list, whose entries must stay apart.
        let isEntry: Bool = !lead.isEmpty && lead.allSatisfy { $0 == " " }
        return lines(text, after: lead, indent: isEntry ? lead.count + 2 : nil)
    }

    /// The words of a text; a command with its quotes is one word, and so is a number with what it counts.
    private static func words(of text: String) -> [String] {
        var rest: ArraySlice<Substring> = text.split(separator: " ", omittingEmptySubsequences: false)[...]
        var words: [String] = []
        while !rest.isEmpty {
            let count: Int = lengthOfCommand(atStartOf: rest) ?? 1
            let word: String = rest.prefix(count).joined(separator: " ")
            if let last = words.last, last.last?.isNumber ?? false, Double(last) != nil, word.first?.isLetter ?? false {
                words[words.count - 1] += " \(word)"
            } else {
                words.append(word)
            }
            rest = rest.dropFirst(count)
        }
        return words.filter { !$0.isEmpty }
    }

    /// The number of words of the command with which the words begin; nil if they begin with none.
    private static func lengthOfCommand(atStartOf words: ArraySlice<Substring>) -> Int? {
        guard let first = words.first?.drop(while: { $0 == "(" }), let quote = first.first else { return nil }
        let isQuotedProgram: Bool = (quote == "\"" || quote == "'") && programs.contains(first.dropFirst())
        guard quote == "`" || isQuotedProgram, !first.dropFirst().contains(quote) else { return nil }
        return words.dropFirst().firstIndex { $0.contains(quote) }.map { $0 - words.startIndex + 1 }
    }
}
